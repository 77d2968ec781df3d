// `openefs cluster upgrade`: all metadata hosts run a newer build, and its rules may take effect.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <memory>
#include <set>

#include "absl/strings/str_cat.h"
#include "cli/command.h"
#include "cli/roles/cluster_connection.h"
#include "cli/roles/report.h"
#include "control/bootstrap.h"
#include "control/system_client.h"
#include "metadata/client/features.h"

namespace openefs::cli {
namespace {

// What every replica of the group can apply. One that does not answer may run any build.
absl::StatusOr<uint32_t> CommonRules(const control::ReplicaAdmin& admin,
                                     const pb::MetadataNodeStatus::Group& group) {
  uint32_t common = UINT32_MAX;
  for (const NodeId member : control::MembersOf(group)) {
    const auto status = admin.nodes().find(member);
    if (status == admin.nodes().end()) {
      return absl::UnavailableError(absl::StrCat(
          "metadata node ", member,
          " does not answer: start it, or replace it (cluster replace-replica), and try again"));
    }
    common = std::min(common, std::max(1u, status->second.max_rules()));
  }
  return common;
}

// An older one would fail the requests for a file system that is in a placed group, or migrates.
absl::Status CheckFrontEnds(metadata::MetadataClient& client) {
  pb::Operation list;
  list.mutable_list_front_ends();
  const auto listed = control::ExecuteOne(client, kSystemGroup, std::move(list));
  if (!listed.ok()) return listed.status();
  for (const pb::FrontEnd& front_end : listed->front_ends().front_ends()) {
    if (metadata::FindsFileSystems(front_end.known_rules(), metadata::kKnownRules)) continue;
    return absl::FailedPreconditionError(absl::StrCat("the front-end on ", front_end.host(), " in ",
                                                      front_end.az(),
                                                      " runs an older build: upgrade it first"));
  }
  return absl::OkStatus();
}

absl::Status Upgrade(const ClusterLocation& location) {
  absl::StatusOr<ClusterConnection> cluster = ConnectToCluster(location);
  if (!cluster.ok()) return cluster.status();
  const absl::StatusOr<control::ReplicaAdmin> admin = ConnectToReplicas(location);
  if (!admin.ok()) return admin.status();
  if (absl::Status are_new = CheckFrontEnds(*cluster->client); !are_new.ok()) return are_new;
  const auto views = admin->LeadersViews();
  for (const GroupId id : admin->Groups()) {
    const auto view = views.find(id);
    if (view == views.end()) {
      return absl::UnavailableError(absl::StrCat("group ", id, " has no leader: try again"));
    }
    // A placed group may move to any node, and the system group has them all.
    const auto common =
        CommonRules(*admin, IsPlacedGroup(id) ? views.at(kSystemGroup) : view->second);
    if (!common.ok()) return common.status();
    const uint32_t now = view->second.rules();
    if (*common <= now) {
      std::printf("group %u: rules %u, the newest that all its replicas know\n", id, now);
      continue;
    }
    if (auto status = control::RaiseRules(*cluster->client, id, *common); !status.ok())
      return status;
    std::printf("group %u: rules %u, before %u\n", id, *common, now);
  }
  return absl::OkStatus();
}

}  // namespace

void AddClusterUpgradeCommand(CLI::App& cluster, int* exit_code) {
  auto location = std::make_shared<ClusterLocation>();
  CLI::App* upgrade = cluster.add_subcommand(
      "upgrade", "Lets the newest rules that all metadata nodes know take effect");
  AddClusterLocationOptions(*upgrade, location.get());
  upgrade->callback([location, exit_code] {
    const absl::Status status = Upgrade(*location);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
