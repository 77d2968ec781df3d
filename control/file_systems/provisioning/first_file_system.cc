#include "control/file_systems/provisioning/first_file_system.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "control/cluster/placement/placement_view.h"
#include "control/cluster/repair/define_groups.h"
#include "control/core/records/draft.h"
#include "control/core/resources/action.h"
#include "control/core/resources/network.h"
#include "control/file_systems/provisioning/bootstrap.h"
#include "control/file_systems/provisioning/namespaces.h"
#include "metadata/client/source_ports.h"
#include "metadata/secrets/root_key_claim.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// By the API's own action: it has an entry there, and a data key, as every other one.
absl::StatusOr<std::string> CreateFirst(const ApiServices& services, bool any_source_port) {
  const auto& actions = EfsActions();
  const auto create = std::find_if(actions.begin(), actions.end(), [](const ApiAction& action) {
    return std::string("CreateFileSystem") == action.name;
  });
  ApiRequest request{services, {efs_keys::kUsualAccount, "admin", ""}, {}, {}, {}};
  request.body["CreationToken"] = efs_keys::kFirstFileSystemToken;  // so it is made only once
  request.body["Encrypted"] = services.root_key != nullptr;
  request.body["BackupByDefault"] = true;
  request.body["Acls"] = true;
  request.body["SourcePorts"] = any_source_port ? metadata::kAnyPort : metadata::kPrivilegedPorts;
  const ApiResult result = create->run(request);
  if (const auto* reply = std::get_if<ApiReply>(&result)) {
    return std::string(reply->body->at("FileSystemId").as_string());
  }
  const ApiError& error = std::get<ApiError>(result);
  const auto there = error.fields.find("FileSystemId");
  if (there != error.fields.end()) return there->second;
  return absl::UnavailableError(
      absl::StrCat("cannot create the first file system: ", error.message));
}

// The first file system cannot be deleted, so it must not be in clear by mistake.
absl::Status CheckKeys(metadata::RecordStore& records, const KeySource& keys) {
  if (keys.root_key != nullptr) return absl::OkStatus();
  const absl::StatusOr<std::string> in_use = metadata::RootKeysInUse(records);
  if (!in_use.ok() || in_use->empty()) return in_use.status();
  return absl::FailedPreconditionError(
      "the cluster has a root key, but this configuration has no `root_key_file`");
}

}  // namespace

absl::Status AwaitHosts(metadata::RecordStore& records, uint32_t hosts) {
  return Decide(records, [&](Draft& draft) {
    const bool waits = !draft.FindText(efs_keys::AwaitedHosts()).empty();
    const bool begun = !draft.FindText(efs_keys::FirstFileSystem()).empty();
    if (begun || (waits && hosts != 1)) return false;
    draft.PutText(efs_keys::AwaitedHosts(), absl::StrCat(hosts));
    return true;
  });
}

absl::StatusOr<uint32_t> AwaitedHosts(metadata::RecordStore& records) {
  const auto record = records.Read(efs_keys::AwaitedHosts());
  if (!record.ok()) return record.status();
  uint32_t hosts = 0;
  if (record->revision == 0) return hosts;
  if (absl::SimpleAtoi(record->value, &hosts)) return hosts;
  return absl::DataLossError("the record of awaited hosts is malformed");
}

std::string MissingHosts(const pb::ClusterMap& map, uint32_t awaited) {
  std::set<std::string> hosts;
  std::set<std::string> zones;
  for (const pb::DataNode& node : map.data_nodes()) {
    if (node.status() != pb::NODE_UP) continue;
    hosts.insert(HostOf(node));
    zones.insert(node.az());
  }
  const size_t wanted_zones = awaited == 1 ? 1 : kFewestHosts;
  const size_t new_zones = wanted_zones - std::min(zones.size(), wanted_zones);
  const size_t more = std::max(new_zones, awaited - std::min<size_t>(hosts.size(), awaited));
  if (more == 0) return "";
  const std::string text = absl::StrCat(more, more == 1 ? " more host" : " more hosts");
  if (new_zones == 0) return text;
  return absl::StrCat(text, ", in ", new_zones, new_zones == 1 ? " new zone" : " new zones");
}

absl::StatusOr<pb::FileSystem> BeginFileSystems(metadata::MetadataClient& client,
                                                const pb::ClusterState& state,
                                                const KeySource& keys, const Clock& clock,
                                                RandomSource& random,
                                                const std::shared_ptr<StopSignal>& signal,
                                                bool any_source_port) {
  if (absl::Status made = DefinePlacementGroups(client, state, {}, signal); !made.ok()) return made;
  metadata::RecordStore records(&client, signal);
  if (absl::Status checked = CheckKeys(records, keys); !checked.ok()) return checked;
  const ApiLimits limits;
  const Network network;
  const absl::StatusOr<std::string> id = CreateFirst(
      {records, network, limits, clock, random, client, nullptr, keys.root_key, keys.outside_kms},
      any_source_port);
  if (!id.ok()) return id.status();
  const absl::Status noted = Decide(records, [&](Draft& draft) {
    draft.PutText(efs_keys::FirstFileSystem(), *id);
    draft.Remove(efs_keys::AwaitedHosts());
    return true;
  });
  if (!noted.ok()) return noted;
  return Namespaces(&client, signal)
      .Complete(efs_keys::FileSystem(efs_keys::kUsualAccount, *id), *id);
}

}  // namespace openefs::control
