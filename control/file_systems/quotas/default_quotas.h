// Gives the directories in the path of each default quota, or their owners, an ordinary quota.
// A quota that a user or a tag has set stays as it is. New directories get theirs from the shards,
// which are told the defaults.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control/core/scheduler/job.h"
#include "control/file_systems/quotas/home_listing.h"
#include "metadata/client/shards/quota_admin.h"
#include "proto/efs.pb.h"
#include "proto/home_directories.pb.h"

namespace openefs::control {

// For one version of a file system's record. Blocking; one thread at a time.
class DefaultQuotaKeeper {
 public:
  explicit DefaultQuotaKeeper(pb::EfsFileSystem file_system)
      : file_system_(std::move(file_system)) {}

  // False: there is no rule, or the rules rest because the file system is a replica.
  bool IsActive() const;

  // Whether directories have come or gone since the last call of this or of Apply. An unchanged
  // path costs one read.
  absl::StatusOr<bool> HaveHomesChanged(JobContext& context) { return List(context, false); }
  // Between two calls of that. It grows with the entries that a change makes it read.
  int64_t PauseMs() const;

  // Puts and deletes quotas for a few seconds at most, and records what stays without one for
  // `cluster status`. `quotas` are all of the file system. True: something has changed.
  absl::StatusOr<bool> Apply(JobContext& context,
                             const std::vector<metadata::QuotaSummary>& quotas);

 private:
  struct Plan;

  absl::StatusOr<bool> List(JobContext& context, bool with_owners);
  Plan MakePlan(const std::vector<metadata::QuotaSummary>& quotas) const;
  absl::Status TellShards(JobContext& context);
  bool IsAbandoned(const metadata::QuotaSummary& quota) const;
  absl::Status Report(JobContext& context, const pb::DefaultQuotaGaps& gaps);

  pb::EfsFileSystem file_system_;
  std::map<std::string, HomeListing> listings_;  // by the rule's path
  std::optional<std::string> reported_;          // serialized
  std::optional<std::string> told_to_shards_;    // serialized
};

}  // namespace openefs::control
