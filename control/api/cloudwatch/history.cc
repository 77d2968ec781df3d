#include "control/api/cloudwatch/history.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include "control/api/cloudwatch/sync_metric.h"
#include "control/api/efs/resources.h"
#include "control/core/records/system_client.h"
#include "metadata/client/routing.h"

namespace openefs::control::cloudwatch {
namespace {

// A meter keeps 15 days and answers with a day's rows at a time.
constexpr int kMaxPages = 16;
// Going through so many rows that are in memory counts as reading one.
constexpr int kKeptRowsPerRow = 8;
constexpr size_t kMaxIdBytes = 43;  // "fs-" and 40 digits

absl::Status CheckTimes(const efs::Input& request, int64_t period_s) {
  if (request.Real("StartTime") >= request.Real("EndTime")) {
    return absl::InvalidArgumentError("StartTime must be before EndTime.");
  }
  for (const int64_t short_period_s : {1, 5, 10, 20, 30}) {
    if (period_s == short_period_s) return absl::OkStatus();
  }
  if (period_s % 60 == 0) return absl::OkStatus();
  return absl::InvalidArgumentError("Period must be 1, 5, 10, 20, 30 or a multiple of 60.");
}

// The number of samples may also be asked for as a Count, as EFS's guide has it.
bool HasUnit(const Metric& metric, const efs::Input& options) {
  if (!options.Has("Unit") || options.Text("Unit") == metric.unit) return true;
  const bool only_counts = options.Text("Stat") == "SampleCount" ||
                           options.Texts("Statistics") == std::vector<std::string>{"SampleCount"};
  return only_counts && options.Text("Unit") == "Count";
}

}  // namespace

std::string DimensionOf(const efs::Input& name, const char* dimension) {
  for (const efs::Input& one : name.Parts("Dimensions")) {
    if (one.Text("Name") == dimension) return one.Text("Value");
  }
  return "";
}

const Metric* FindMetric(const efs::Input& name) {
  const std::string storage_class = DimensionOf(name, "StorageClass");
  const size_t dimensions = storage_class.empty() ? 1 : 2;
  if (name.Text("Namespace") != kNamespace) return nullptr;
  if (name.Text("MetricName") == TimeSinceLastSync().name) {
    const size_t expected = DimensionOf(name, kDestinationDimension).empty() ? 1 : 2;
    return name.Parts("Dimensions").size() == expected ? &TimeSinceLastSync() : nullptr;
  }
  if (name.Parts("Dimensions").size() != dimensions) return nullptr;
  const std::string wanted = name.Text("MetricName");
  for (const Metric& metric : AllMetrics()) {
    if (metric.name == wanted && metric.storage_class == storage_class) return &metric;
  }
  return nullptr;
}

std::optional<pb::EfsFileSystem> FindByDimension(const efs::Call& call, const std::string& value) {
  if (!value.starts_with("fs-") || value.size() > kMaxIdBytes) return std::nullopt;
  return efs::FindFileSystem(call, value);
}

History::History(const efs::Call& call)
    : call_(call),
      range_{call.input.Number("StartTime") / 60,
             std::lround(std::ceil(call.input.Real("EndTime") / 60))} {}

absl::StatusOr<Periods> History::Read(const efs::Input& name, const efs::Input& options) {
  const Metric* metric = FindMetric(name);
  if (metric != nullptr && !HasUnit(*metric, options)) metric = nullptr;
  const std::string destination = DimensionOf(name, kDestinationDimension);
  if (!destination.empty() &&
      destination != DestinationDimensionOf(call_, DimensionOf(name, "FileSystemId")))
    metric = nullptr;
  return Read(metric, DimensionOf(name, "FileSystemId"), options.Number("Period"));
}

absl::StatusOr<Periods> History::Read(const Metric* metric, const std::string& file_system,
                                      int64_t period_s) {
  if (absl::Status checked = Check(period_s); !checked.ok()) return checked;
  if (metric == nullptr) return Periods();
  if (metric == &TimeSinceLastSync())
    return ReadTimeSinceLastSync(call_, file_system, range_, period_s, &rows_read_);
  if (absl::Status loaded = Load(file_system); !loaded.ok()) return loaded;
  rows_read_ += meter_.minutes_size() / kKeptRowsPerRow;
  return Aggregate(meter_, *metric, range_, period_s);
}

absl::Status History::Check(int64_t period_s) const { return CheckTimes(call_.input, period_s); }

absl::Status History::Load(const std::string& file_system) {
  if (std::exchange(file_system_, file_system) == file_system) return absl::OkStatus();
  meter_.Clear();
  const auto record = FindByDimension(call_, file_system);
  if (!record || record->fs_id() == 0) return call_.records.status();
  absl::Status status =
      LoadPage(record->fs_id(), std::max<int64_t>(range_.from - kCarryMinutes, 0));
  for (int page = 1; page < kMaxPages && status.ok() && meter_.more(); ++page) {
    status = LoadPage(record->fs_id(), meter_.minutes().rbegin()->minute() + 1);
  }
  const bool was_deleted = metadata::RefusalOf(status) == pb::FS_STALE;
  return was_deleted ? absl::OkStatus() : status;
}

absl::Status History::LoadPage(FileSystemId fs_id, uint64_t from_minute) {
  pb::SegmentRequest request;
  metadata::RouteToFileSystem(fs_id, &request);
  pb::Operation& read = *request.add_operations();
  read.mutable_read_meter()->set_fs_id(fs_id);
  read.mutable_read_meter()->set_from_minute(from_minute);
  read.mutable_read_meter()->set_to_minute(range_.to);
  const auto result =
      std::move(ExecuteEach(call_.services.metadata, {request}, {.timeout_ms = kApiPatienceMs})[0]);
  if (!result.ok()) return result.status();
  const pb::MeterResult& page = result->meter();
  meter_.MergeFrom(page);
  meter_.set_more(page.more() && !page.minutes().empty());
  rows_read_ += page.minutes_size();
  return absl::OkStatus();
}

}  // namespace openefs::control::cloudwatch
