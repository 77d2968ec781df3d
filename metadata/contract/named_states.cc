#include "metadata/contract/named_states.h"

#include <algorithm>

#include "absl/functional/function_ref.h"
#include "common/crc64.h"
#include "metadata/contract/client_id.h"
#include "metadata/contract/inode_leases.h"
#include "metadata/contract/replay_slots.h"
#include "metadata/contract/stateid.h"

namespace openefs::metadata {
namespace {

// Those arguments that may name an open.
void VisitStateids(const pb::Operation& operation,
                   absl::FunctionRef<void(const pb::Stateid&)> visit) {
  const auto visit_both = [visit](const pb::SharedRange& range) {
    visit(range.source_stateid());
    visit(range.target_stateid());
  };
  switch (operation.kind_case()) {
    case pb::Operation::kReadPlan:
      return visit(operation.read_plan().stateid());
    case pb::Operation::kWriteCommit:
      return visit(operation.write_commit().stateid());
    case pb::Operation::kSetAttr:
      return visit(operation.set_attr().stateid());
    case pb::Operation::kSeek:
      return visit(operation.seek().stateid());
    case pb::Operation::kAllocate:
      return visit(operation.allocate().stateid());
    case pb::Operation::kDeallocate:
      return visit(operation.deallocate().stateid());
    case pb::Operation::kCopyRange:
      return visit_both(operation.copy_range().range());
    case pb::Operation::kCloneRange:
      return visit_both(operation.clone_range().range());
    case pb::Operation::kOpenDowngrade:
      return visit(operation.open_downgrade().stateid());
    case pb::Operation::kClose:
      return visit(operation.close().stateid());
    case pb::Operation::kLock:
      return visit(operation.lock().open_stateid());
    case pb::Operation::kFreeStateid:
      return visit(operation.free_stateid().stateid());
    case pb::Operation::kTestStateid:
      for (const pb::Stateid& stateid : operation.test_stateid().stateids()) visit(stateid);
      return;
    default:
      return;
  }
}

}  // namespace

uint64_t SessionClientOf(const pb::SegmentRequest& request) {
  return IsReplayKey(request.slot()) ? 0 : ClientOfSession(request.slot().session_id());
}

uint64_t DigestOfSlot(const pb::SegmentRequest& request) {
  const pb::SlotRef& slot = request.slot();
  const uint64_t place = uint64_t{slot.slot()} << 32 | request.first_operation_index();
  return Crc64(slot.session_id(), Crc64(place, Crc64(uint64_t{slot.sequence_id()}))) | 1;
}

uint64_t OpenNamedBy(const pb::Stateid& stateid) {
  const ParsedStateid parsed = ParseStateid(stateid);
  const bool is_open = parsed.kind == StateidClass::kOrdinary &&
                       parsed.state_kind == pb::StateRecord::OPEN && parsed.shard == kOnlyShardTag;
  return is_open ? parsed.state : 0;
}

absl::InlinedVector<uint64_t, 2> LeasedOpensNamedBy(const pb::SegmentRequest& request) {
  absl::InlinedVector<uint64_t, 2> opens;
  const auto add = [&opens](const pb::Stateid& stateid) {
    if (const uint64_t open = OpenNamedBy(stateid); IsLeasedState(open)) opens.push_back(open);
  };
  add(request.registers().current_stateid());
  add(request.registers().saved_stateid());
  for (const pb::Operation& operation : request.operations()) VisitStateids(operation, add);
  return opens;
}

bool TakesLock(const pb::SegmentRequest& request) {
  return std::ranges::any_of(request.operations(), &pb::Operation::has_lock);
}

bool DependsOnClaim(const pb::SegmentRequest& request) {
  const auto changes_open = [](const pb::Operation& operation) {
    return operation.has_open() || operation.has_close() || operation.has_open_downgrade();
  };
  return SessionClientOf(request) != 0 &&
         (std::ranges::any_of(request.operations(), changes_open) ||
          !LeasedOpensNamedBy(request).empty());
}

}  // namespace openefs::metadata
