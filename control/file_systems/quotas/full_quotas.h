// Keeps the record of a file system's quotas that are filling, for status and notices.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "control/core/scheduler/job.h"
#include "metadata/client/shards/quota_admin.h"
#include "proto/efs.pb.h"
#include "proto/home_directories.pb.h"

namespace openefs::control {

inline constexpr int kAlmostFullQuotaPercent = 90;  // as the alert

// One title for each of the quotas.
using QuotaTitles =
    absl::FunctionRef<std::vector<std::string>(const std::vector<metadata::QuotaSummary>&)>;

// The record that follows `before`, without a name. A quota that hovers around a level reaches it
// only once. `titles` is asked only about quotas that become examples.
pb::FullQuotas SurveyFullQuotas(const pb::FullQuotas& before,
                                const std::vector<metadata::QuotaSummary>& quotas, uint64_t now_ms,
                                QuotaTitles titles);

// For one file system. Blocking; one thread at a time.
class FullQuotaReporter {
 public:
  // `quotas` are all of the file system.
  absl::Status Report(JobContext& context, const pb::EfsFileSystem& file_system,
                      const std::vector<metadata::QuotaSummary>& quotas);

 private:
  bool may_have_record_ = true;
};

}  // namespace openefs::control
