#include "metadata/service/conflict.h"

#include <algorithm>

#include "absl/hash/hash.h"
#include "metadata/ops/table.h"
#include "metadata/service/request_check.h"
#include "metadata/state/client_id.h"
#include "metadata/state/replay_key.h"

namespace openefs::metadata {
namespace {

// Who denies something, or may get a delegation, looks at all opens of the file.
bool LooksAtOthers(const pb::Open& open) {
  return open.share_deny() != 0 || open.delegate_for_ms() != 0;
}

// An operation that is not listed may touch anything.
ScopeKind ReachOf(const pb::Operation& operation) {
  switch (operation.kind_case()) {
    case pb::Operation::kWriteCommit:
    case pb::Operation::kSetAttr:
    case pb::Operation::kCreate:
    case pb::Operation::kLink:
    case pb::Operation::kCommitMerge:
    case pb::Operation::kRaiseRules:
    case pb::Operation::kDelegReturn:
    case pb::Operation::kRecordIo:
    case pb::Operation::kNoteAccess:
    case pb::Operation::kApplyLifecycle:
    // No step changes the rows of clients that they touch (metadata/migration/changed_rows.h).
    case pb::Operation::kSendRows:
    case pb::Operation::kTakeRows:
    case pb::Operation::kDropRows:
      return ScopeKind::kSlot;
    // CLOSE looks at others' opens only if the file is unlinked, and no step opens or closes those.
    case pb::Operation::kClose:
    case pb::Operation::kOpenConfirm:
    case pb::Operation::kOpenDowngrade:
    case pb::Operation::kLock:
    case pb::Operation::kUnlock:
    case pb::Operation::kFreeStateid:
    case pb::Operation::kReleaseLockOwner:
    case pb::Operation::kRefuseWrite:
      return ScopeKind::kClient;
    case pb::Operation::kOpen:
      return LooksAtOthers(operation.open()) ? ScopeKind::kFileSystem : ScopeKind::kClient;
    // Which file loses a name is known only when they are applied.
    case pb::Operation::kRemove:
    case pb::Operation::kRename:
      return ScopeKind::kFileSystem;
    default:
      return IsMutating(operation) ? ScopeKind::kGroup : ScopeKind::kSlot;
  }
}

ScopeKind ReachOf(const pb::SegmentRequest& request) {
  ScopeKind reach = ScopeKind::kSlot;
  for (const pb::Operation& operation : request.operations()) {
    reach = std::max(reach, ReachOf(operation));
  }
  return reach;
}

// Nothing: the request names several, or none.
std::optional<Scope> FileSystemScopeOf(const pb::SegmentRequest& request) {
  absl::InlinedVector<uint64_t, 4> named;
  const pb::Registers& registers = request.registers();
  if (registers.has_current()) named.push_back(registers.current().fs_id());
  if (registers.has_saved()) named.push_back(registers.saved().fs_id());
  for (const pb::Operation& operation : request.operations()) {
    if (operation.has_put_file()) named.push_back(operation.put_file().file().fs_id());
    if (operation.has_put_root()) named.push_back(operation.put_root().fs_id());
  }
  if (named.empty() || std::ranges::min(named) != std::ranges::max(named)) return std::nullopt;
  return Scope{ScopeKind::kFileSystem, named.front()};
}

Scope SlotScopeOf(const pb::SlotRef& slot) {
  return {ScopeKind::kSlot, absl::HashOf(slot.session_id(), slot.slot())};
}

Scopes ScopesOf(const pb::SegmentRequest& request, ScopeKind reach) {
  if (reach == ScopeKind::kSlot) {
    // Steps of NFSv4.0 have a row of their own in a slot (metadata/ops/slot_row.h).
    if (!request.has_slot() || IsReplayKey(request.slot())) return {};
    return {SlotScopeOf(request.slot())};
  }
  if (reach == ScopeKind::kGroup || !request.has_slot()) return {kWholeGroup};
  if (reach == ScopeKind::kClient) return {ClientScopeOf(request)};
  return {ClientScopeOf(request), FileSystemScopeOf(request).value_or(kWholeGroup)};
}

}  // namespace

Conflict ConflictOf(const pb::SegmentRequest& request, uint32_t rules) {
  // A step by the old rules would be applied under the new ones.
  const auto raises = [rules](const pb::Operation& one) {
    return one.raise_rules().version() > rules;
  };
  if (std::ranges::any_of(request.operations(), raises)) return {{kWholeGroup}};
  return {ScopesOf(request, ReachOf(request)), MayStayUnlogged(request, rules)};
}

Conflict ConflictOfLapsed(const pb::MetadataEntry& entry) {
  Conflict conflict;
  for (const uint64_t client : entry.lapsed_clients()) {
    conflict.scopes.emplace_back(ScopeKind::kClient, client);
  }
  // Some of them may be of NFSv4.0, whose own requests have that scope already.
  const auto may_end_them = [](const pb::SegmentRequest& request) {
    return !IsReplayKey(request.slot()) && MindsLapsed(request) &&
           ReachOf(request) != ScopeKind::kSlot;
  };
  if (!conflict.scopes.empty() && std::ranges::any_of(entry.segments(), may_end_them)) {
    conflict.scopes.push_back(kMinorZeroClients);
  }
  return conflict;
}

Scope ClientScopeOf(const pb::SegmentRequest& request) {
  if (IsReplayKey(request.slot())) return kMinorZeroClients;
  return {ScopeKind::kClient, ClientOfSession(request.slot().session_id())};
}

std::optional<Scopes> ScopesOfStep(const pb::SegmentRequest& request) {
  const std::optional<Scope> file_system = FileSystemScopeOf(request);
  if (!file_system.has_value()) return std::nullopt;
  return Scopes{SlotScopeOf(request.slot()), ClientScopeOf(request), *file_system, kWholeGroup};
}

}  // namespace openefs::metadata
