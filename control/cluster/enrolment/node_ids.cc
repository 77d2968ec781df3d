#include "control/cluster/enrolment/node_ids.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "control/core/records/counter_mark.h"
#include "proto/enrolment.pb.h"
#include "proto/enrolment_keys.h"

namespace openefs::control {
namespace {

// As often as others may come first: a handful of hosts join at the same time.
constexpr int kMaxTries = 100;
// How many ids a host may pass over: one that was mistyped must not leave none for those that come
// later.
constexpr NodeId kMaxGap = 1'000;

NodeId& LastOf(Role role, HighestIds& highest) {
  if (role == Role::kMetadata) return highest.metadata;
  if (role == Role::kDataNode) return highest.datanode;
  return role == Role::kFrontend ? highest.frontend : highest.control;
}

absl::StatusOr<NodeId> Take(const RoleRequest& wanted, HighestIds& highest) {
  NodeId& last = LastOf(wanted.role, highest);
  if (wanted.node_id != 0 && wanted.node_id <= last) {
    return absl::AlreadyExistsError(absl::StrCat("the id ", wanted.node_id, " of a ",
                                                 RoleName(wanted.role),
                                                 " was given before; the next is ", last + 1));
  }
  if (last == UINT32_MAX) return absl::FailedPreconditionError("no node id is left");
  const NodeId next = wanted.node_id == 0 ? last + 1 : wanted.node_id;
  if (next - last > kMaxGap) {
    return absl::InvalidArgumentError(absl::StrCat("the id ", next, " of a ", RoleName(wanted.role),
                                                   " is too high; the next is ", last + 1));
  }
  return last = next;
}

}  // namespace

absl::StatusOr<std::vector<NodeId>> TakeNodeIds(metadata::RecordStore& records, HighestIds highest,
                                                const std::vector<RoleRequest>& wanted) {
  for (int i = 0; i < kMaxTries; ++i) {
    const absl::StatusOr<metadata::Record> before = records.Read(enrolment_keys::TakenNodeIds());
    if (!before.ok()) return before.status();
    pb::TakenNodeIds taken;
    if (!taken.ParseFromString(before->value)) {
      return absl::DataLossError("the record of taken node ids does not parse");
    }
    HighestIds now{
        std::max(highest.metadata, taken.metadata()), std::max(highest.datanode, taken.datanode()),
        std::max(highest.frontend, taken.frontend()), std::max(highest.control, taken.control())};
    std::vector<NodeId> ids;
    for (const RoleRequest& one : wanted) {
      const absl::StatusOr<NodeId> id = Take(one, now);
      if (!id.ok()) return id.status();
      ids.push_back(*id);
    }
    taken.set_metadata(now.metadata);
    taken.set_datanode(now.datanode);
    taken.set_frontend(now.frontend);
    taken.set_control(now.control);
    const absl::StatusOr<bool> first = records.Change(WithCounterMark(
        metadata::RecordChange().Replace(*before, taken.SerializeAsString()), before->key));
    if (!first.ok()) return first.status();
    if (*first) return ids;
  }
  return absl::UnavailableError("too many hosts join at once; try again");
}

}  // namespace openefs::control
