#include <utility>
#include <vector>
#include "absl/algorithm/container.h"
#include "control/api/cloudwatch/actions.h"
#include "control/api/cloudwatch/history.h"
#include "control/api/cloudwatch/sync_metric.h"
#include "control/api/efs/listing.h"
#include "control/api/protocol/page_marker.h"
#include "proto/efs_keys.h"

namespace openefs::control::cloudwatch {
namespace {

namespace json = boost::json;

constexpr size_t kMetricsPerPage = 500;  // as in CloudWatch

bool Passes(const efs::Input& filter, const Metric& metric, const std::string& file_system) {
  const std::string name = filter.Text("Name");
  const std::string value = filter.Text("Value");
  if (name == "FileSystemId") return value.empty() || value == file_system;
  if (name == kDestinationDimension) return &metric == &TimeSinceLastSync();
  if (name != "StorageClass" || metric.storage_class.empty()) return false;
  return value.empty() || value == metric.storage_class;
}

// Every file system is sampled, so RecentlyActive leaves nothing out.
bool IsWanted(const efs::Input& input, const Metric& metric) {
  if (input.Has("Namespace") && input.Text("Namespace") != kNamespace) return false;
  if (input.Has("MetricName") && input.Text("MetricName") != metric.name) return false;
  const std::string file_system = DimensionOf(input, "FileSystemId");
  return absl::c_all_of(input.Parts("Dimensions"), [&](const efs::Input& filter) {
    return Passes(filter, metric, file_system);
  });
}

json::object Describe(const Metric& metric, const std::string& file_system) {
  json::array dimensions;
  dimensions.push_back({{"Name", "FileSystemId"}, {"Value", file_system}});
  if (!metric.storage_class.empty()) {
    dimensions.push_back({{"Name", "StorageClass"}, {"Value", metric.storage_class}});
  }
  return {{"Namespace", kNamespace},
          {"MetricName", metric.name},
          {"Dimensions", std::move(dimensions)}};
}

void AddSyncMetric(const efs::Call& call, const pb::EfsFileSystem& file_system,
                   json::array& listed) {
  const bool replicates = file_system.replication_source() || file_system.replication_destination();
  if (!replicates || !IsWanted(call.input, TimeSinceLastSync())) return;
  const std::string destination = DestinationDimensionOf(call, file_system.id());
  const std::string wanted = DimensionOf(call.input, kDestinationDimension);
  if (!wanted.empty() && wanted != destination) return;
  json::object metric = Describe(TimeSinceLastSync(), file_system.id());
  metric["Dimensions"].as_array().push_back(
      {{"Name", kDestinationDimension}, {"Value", destination}});
  listed.push_back(std::move(metric));
}

ApiReply ReplyWith(const efs::Call& call, const std::vector<Metric>& metrics,
                   const std::vector<pb::EfsFileSystem>& file_systems,
                   const std::string& next = "") {
  json::object body;
  if (!next.empty()) body["NextToken"] = next;
  json::array& listed = body["Metrics"].emplace_array();
  for (const pb::EfsFileSystem& file_system : file_systems) {
    for (const Metric& metric : metrics) listed.push_back(Describe(metric, file_system.id()));
    AddSyncMetric(call, file_system, listed);
  }
  return efs::Reply(200, std::move(body));
}

}  // namespace

ApiResult ListMetrics(const efs::Call& call) {
  const std::string token = call.input.Text("NextToken");
  if (!IsIdMarker(token, "fs-")) return InvalidValue("NextToken is not valid.");
  std::vector<Metric> metrics(AllMetrics().begin(), AllMetrics().end());
  std::erase_if(metrics, [&](const Metric& metric) { return !IsWanted(call.input, metric); });
  const size_t most = metrics.size() + (IsWanted(call.input, TimeSinceLastSync()) ? 1 : 0);
  if (most == 0) return ReplyWith(call, {}, {});
  if (const std::string id = DimensionOf(call.input, "FileSystemId"); !id.empty()) {
    const auto file_system = FindByDimension(call, id);
    return file_system ? ReplyWith(call, metrics, {*file_system}) : ReplyWith(call, {}, {});
  }
  const efs::PageWanted page = {token, static_cast<uint32_t>(kMetricsPerPage / most)};
  const efs::Listing listing =
      efs::ListRecords(call, efs_keys::FileSystems(call.caller.account), page);
  return ReplyWith(call, metrics, efs::ParseAll<pb::EfsFileSystem>(call, listing), listing.next);
}

}  // namespace openefs::control::cloudwatch
