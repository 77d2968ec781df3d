#include "host/kubernetes/cluster_record.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/assign_or_return.h"
#include "common/helm_release.h"
#include "common/hex.h"
#include "common/return_if_error.h"

namespace openefs {
namespace {

// Each lost race is another pod's success, and a starting pod changes the record a few times.
constexpr int kMaxRecordRaces = 64;

std::string RecordPath(const KubernetesClient& api, const std::string& name) {
  return api.Namespaced(absl::StrCat("configmaps/", name, "-cluster"));
}

absl::StatusOr<boost::json::value> GetOrMakeConfigMap(KubernetesClient& api,
                                                      const std::string& name) {
  absl::StatusOr<boost::json::value> found = api.Get(RecordPath(api, name));
  if (!absl::IsNotFound(found.status())) return found;
  boost::json::object metadata;
  metadata["name"] = name + "-cluster";
  boost::json::object made;
  made["metadata"] = std::move(metadata);
  return boost::json::value(std::move(made));
}

ClusterRecord RecordIn(const boost::json::value& config_map) {
  ClusterRecord record;
  record.cluster_id = HexToBytes(TextAt(config_map, "/data/cluster-id"));
  record.authority = TextAt(config_map, "/data/ca.pem");
  record.value_problems = TextAt(config_map, absl::StrCat("/data/", kBackupProblemKey));
  boost::json::error_code missing;
  const boost::json::value* const data = config_map.find_pointer("/data", missing);
  if (data == nullptr || !data->is_object()) return record;
  for (const auto& field : data->get_object()) {
    absl::string_view name(field.key().data(), field.key().size());
    const std::string text = TextAt(field.value(), "");
    if (absl::ConsumeSuffix(&name, ".zone")) {
      record.zones[std::string(name)] = text;
    } else if (absl::ConsumeSuffix(&name, ".empty")) {
      record.empty_pods.emplace(name);
    } else if (absl::ConsumeSuffix(&name, ".disks")) {
      record.disks[std::string(name)] = absl::StrSplit(text, ' ', absl::SkipEmpty());
    } else if (absl::ConsumeSuffix(&name, ".path")) {
      record.disk_paths[std::string(name)] = text;
    } else if (absl::ConsumeSuffix(&name, kNodeZoneSuffix)) {
      record.node_zones[std::string(name)] = text;
    }
  }
  return record;
}

boost::json::object DataOfRecord(const ClusterRecord& record) {
  boost::json::object data;
  for (const auto& [pod, zone] : record.zones) data[pod + ".zone"] = zone;
  for (const std::string& pod : record.empty_pods) data[pod + ".empty"] = "true";
  for (const auto& [pod, disks] : record.disks) data[pod + ".disks"] = absl::StrJoin(disks, " ");
  for (const auto& [disk, path] : record.disk_paths) data[disk + ".path"] = path;
  for (const auto& [pod, zone] : record.node_zones) data[pod + kNodeZoneSuffix] = zone;
  if (!record.value_problems.empty()) data[kBackupProblemKey] = record.value_problems;
  if (!record.cluster_id.empty()) data["cluster-id"] = absl::BytesToHexString(record.cluster_id);
  if (!record.authority.empty()) data["ca.pem"] = record.authority;
  return data;
}

}  // namespace

std::string PodName(const std::string& name, size_t ordinal) {
  return absl::StrCat(name, "-", ordinal);
}

absl::StatusOr<ClusterRecord> ReadClusterRecord(KubernetesClient& api, const std::string& name) {
  OPENEFS_ASSIGN_OR_RETURN(const boost::json::value config_map, GetOrMakeConfigMap(api, name));
  return RecordIn(config_map);
}

absl::StatusOr<ClusterRecord> ChangeClusterRecord(
    KubernetesClient& api, const std::string& name,
    const std::function<absl::Status(ClusterRecord&)>& change) {
  absl::Status stored;
  for (int races = 0; races < kMaxRecordRaces; ++races) {
    OPENEFS_ASSIGN_OR_RETURN(boost::json::value config_map, GetOrMakeConfigMap(api, name));
    const ClusterRecord before = RecordIn(config_map);
    ClusterRecord record = before;
    OPENEFS_RETURN_IF_ERROR(change(record));
    if (record == before) return record;
    config_map.as_object()["data"] = DataOfRecord(record);
    stored = TextAt(config_map, "/metadata/resourceVersion").empty()
                 ? api.Create(api.Namespaced("configmaps"), config_map)
                 : api.Replace(RecordPath(api, name), config_map);
    if (stored.ok()) return record;
    if (!absl::IsAborted(stored)) break;
  }
  return stored;
}

}  // namespace openefs
