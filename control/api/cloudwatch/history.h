// The metrics of the caller's file systems between the StartTime and the EndTime of one request.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include "absl/status/statusor.h"
#include "control/api/cloudwatch/metrics.h"
#include "control/api/efs/call.h"
#include "proto/efs.pb.h"

namespace openefs::control::cloudwatch {

// The value of one of the Dimensions of `name`. Empty: there is none.
std::string DimensionOf(const efs::Input& name, const char* dimension);

// The file system of the caller that a value of the dimension FileSystemId names.
std::optional<pb::EfsFileSystem> FindByDimension(const efs::Call& call, const std::string& value);

// Finds the metric with exactly this Namespace, MetricName and Dimensions. Null: there is none.
const Metric* FindMetric(const efs::Input& name);

class History {
 public:
  explicit History(const efs::Call& call);

  // `name` is as for FindMetric, and `options` have Period and perhaps Unit. As in CloudWatch, a
  // metric that does not exist has no samples. INVALID_ARGUMENT says what is wrong with the
  // request. Blocks.
  absl::StatusOr<Periods> Read(const efs::Input& name, const efs::Input& options);
  // The same for a metric that is known. Null stands for one that does not exist.
  absl::StatusOr<Periods> Read(const Metric* metric, const std::string& file_system,
                               int64_t period_s);

  // INVALID_ARGUMENT: the period or the request's times are wrong.
  absl::Status Check(int64_t period_s) const;

  MinuteRange range() const { return range_; }
  int64_t rows_read() const { return rows_read_; }

 private:
  absl::Status Load(const std::string& file_system);
  absl::Status LoadPage(FileSystemId fs_id, uint64_t from_minute);

  const efs::Call& call_;
  const MinuteRange range_;
  // Only the rows of the last file system are kept, since they may take megabytes.
  std::string file_system_;
  pb::MeterResult meter_;
  int64_t rows_read_ = 0;
};

}  // namespace openefs::control::cloudwatch
