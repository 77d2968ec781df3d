#include "control/api/cloudwatch/search.h"

#include <algorithm>
#include "control/api/cloudwatch/search_term.h"
#include "control/api/cloudwatch/sync_metric.h"
#include "control/api/efs/listing.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control::cloudwatch {
namespace {

constexpr uint32_t kPage = 100;
// Trying so much of a term on one metric counts as computing one point.
constexpr size_t kCharactersOfPoint = 16;

void AddMatches(const Sought& sought, const std::string& file_system,
                std::vector<FoundMetric>* found) {
  for (const Metric& metric : AllMetrics()) {
    Properties properties = {
        {"Namespace", kNamespace}, {"MetricName", metric.name}, {"FileSystemId", file_system}};
    if (!metric.storage_class.empty()) properties["StorageClass"] = metric.storage_class;
    if (found->size() < sought.most && sought.matches(properties))
      found->push_back({&metric, file_system});
  }
}

void AddSyncMatch(const efs::Call& call, const Sought& sought, const pb::EfsFileSystem& file_system,
                  std::vector<FoundMetric>* found) {
  if (!file_system.replication_source() && !file_system.replication_destination()) return;
  const Properties properties = {
      {"Namespace", kNamespace},
      {"MetricName", TimeSinceLastSync().name},
      {"FileSystemId", file_system.id()},
      {kDestinationDimension, DestinationDimensionOf(call, file_system.id())}};
  if (found->size() < sought.most && sought.matches(properties))
    found->push_back({&TimeSinceLastSync(), file_system.id()});
}

void Label(std::vector<FoundMetric>& all) {
  const bool names_differ = std::ranges::any_of(
      all, [&](const FoundMetric& one) { return one.metric->name != all[0].metric->name; });
  for (FoundMetric& one : all) {
    one.label = one.file_system;
    if (!one.metric->storage_class.empty()) one.label += " " + one.metric->storage_class;
    if (names_differ) one.label += " " + one.metric->name;
  }
}

}  // namespace

absl::StatusOr<std::vector<FoundMetric>> SearchMetrics(const efs::Call& call, const Sought& sought,
                                                       MathSource& source) {
  std::vector<FoundMetric> found;
  efs::Listing page;
  do {
    page = efs::ListRecords(call, efs_keys::FileSystems(call.caller.account), {page.next, kPage});
    if (!call.records.status().ok()) return call.records.status();
    const absl::Status spent = source.Spend(
        page.records.size() * (AllMetrics().size() * (1 + sought.length / kCharactersOfPoint)));
    if (!spent.ok()) return spent;
    for (const auto& record : efs::ParseAll<pb::EfsFileSystem>(call, page)) {
      AddMatches(sought, record.id(), &found);
      AddSyncMatch(call, sought, record, &found);
    }
  } while (!page.next.empty() && found.size() < sought.most);
  Label(found);
  return found;
}

}  // namespace openefs::control::cloudwatch
