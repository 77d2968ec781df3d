#include "control/cluster/membership/upgrade.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "control/core/records/system_client.h"
#include "metadata/client/refusal.h"
#include "metadata/contract/features.h"

namespace openefs::control {
namespace {

// What every replica of the group can apply. One that does not answer may run any build.
absl::StatusOr<uint32_t> CommonRules(const MetadataNodes& nodes,
                                     const pb::MetadataNodeStatus::Group& group) {
  uint32_t common = UINT32_MAX;
  for (const NodeId member : MembersOf(group)) {
    const auto status = nodes.nodes().find(member);
    if (status == nodes.nodes().end()) {
      return absl::UnavailableError(absl::StrCat(
          "metadata node ", member,
          " does not answer: start it, or remove it (cluster remove-replica), and try again"));
    }
    common = std::min(common, std::max(1u, status->second.max_rules()));
  }
  return common;
}

// An older one would fail the requests for a file system that is in a placed group, or migrates.
absl::Status CheckFrontEnds(metadata::MetadataClient& client, uint32_t rules) {
  pb::Operation list;
  list.mutable_list_front_ends();
  const auto listed = Execute(client, kSystemGroup, std::move(list));
  if (!listed.ok()) return listed.status();
  for (const pb::FrontEnd& front_end : listed->front_ends().front_ends()) {
    if (metadata::FindsFileSystems(front_end.known_rules(), rules)) continue;
    return absl::FailedPreconditionError(absl::StrCat("the front-end on ", front_end.host(), " in ",
                                                      front_end.az(),
                                                      " runs an older build: upgrade it first"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status RaiseRules(metadata::MetadataClient& client, GroupId group, uint32_t version) {
  pb::Operation operation;
  operation.mutable_raise_rules()->set_version(version);
  const auto raised = Execute(client, group, std::move(operation));
  return metadata::ExplainRefusal(raised.status(), [](pb::FsError error) {
    if (error == pb::FS_EXIST) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("setting the feature version: ", pb::FsError_Name(error)));
  });
}

absl::Status UpgradeRules(metadata::MetadataClient& client, const MetadataNodes& nodes,
                          absl::FunctionRef<void(GroupId, uint32_t, uint32_t)> tell) {
  const auto views = nodes.LeadersViews();
  for (const GroupId id : nodes.Groups()) {
    if (!views.contains(id)) {
      return absl::UnavailableError(absl::StrCat("group ", id, " has no leader: try again"));
    }
    // A placed group may move to any node, and the system group has them all.
    const auto common = CommonRules(nodes, views.at(IsPlacedGroup(id) ? kSystemGroup : id));
    if (!common.ok()) return common.status();
    const uint32_t before = views.at(id).rules();
    if (*common > before) {
      if (absl::Status are_new = CheckFrontEnds(client, *common); !are_new.ok()) return are_new;
      if (absl::Status raised = RaiseRules(client, id, *common); !raised.ok()) return raised;
    }
    tell(id, before, std::max(before, *common));
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
