#include "metadata/service/conflict.h"

#include <algorithm>

#include "absl/hash/hash.h"
#include "metadata/contract/client_id.h"
#include "metadata/contract/operation_properties.h"
#include "metadata/contract/replay_slots.h"
#include "metadata/ops/driver/table.h"
#include "metadata/service/request_check.h"

namespace openefs::metadata {
namespace {

constexpr Scope kWholeGroup = {ScopeKind::kGroup, 0};
constexpr Scope kMinorZeroClients = {ScopeKind::kClient, 0};

// Who denies something, or may get a delegation, looks at all opens of the file.
bool LooksAtOthers(const pb::Open& open) {
  return open.share_deny() != 0 || open.delegate_for_ms() != 0;
}

ScopeKind ReachOf(const pb::Operation& operation) {
  using Reach = OperationProperties::Reach;
  switch (PropertiesOf(operation).reach) {
    case Reach::kSlot:
      return ScopeKind::kSlot;
    case Reach::kClient:
      return ScopeKind::kClient;
    case Reach::kByOpen:
      return LooksAtOthers(operation.open()) ? ScopeKind::kFileSystem : ScopeKind::kClient;
    case Reach::kFs:
      return ScopeKind::kFileSystem;
    case Reach::kGroup:
      break;
  }
  return ScopeKind::kGroup;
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
  if (IsSharded(request.fs_id())) return Scope{ScopeKind::kFileSystem, request.fs_id()};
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

Scope ClientScopeOf(const pb::SegmentRequest& request) {
  if (IsReplayKey(request.slot())) return kMinorZeroClients;
  return {ScopeKind::kClient, ClientOfSession(request.slot().session_id())};
}

Scope SlotScopeOf(const pb::SlotRef& slot) {
  return {ScopeKind::kSlot, absl::HashOf(slot.session_id(), slot.slot())};
}

bool TransfersRows(const pb::Operation& operation) {
  return operation.has_apply_rows() || operation.has_revert_rows();
}

// It adds opens of some clients and lists those of others. No step changes a leased inode.
Scopes ScopesOfLeaseChange(const pb::ChangeLeases& change) {
  Scopes scopes;
  for (const pb::LeasedOpen& open : change.opens()) {
    scopes.emplace_back(ScopeKind::kClient, open.client_id());
  }
  for (const pb::ClientClaim& claim : change.wanted_clients()) {
    scopes.emplace_back(ScopeKind::kClient, claim.client_id());
  }
  return scopes;
}

Scopes ScopesOf(const pb::SegmentRequest& request, ScopeKind reach) {
  if (!request.has_slot() && request.operations_size() == 1 &&
      request.operations(0).has_change_leases()) {
    return ScopesOfLeaseChange(request.operations(0).change_leases());
  }
  if (reach == ScopeKind::kSlot) {
    // Steps of NFSv4.0 have a row of their own in a slot (metadata/ops/driver/slot_row.h).
    if (!request.has_slot() || IsReplayKey(request.slot())) return {};
    return {SlotScopeOf(request.slot())};
  }
  if (reach == ScopeKind::kFileSystem && IsSharded(request.fs_id()))
    return {*FileSystemScopeOf(request)};
  if (reach == ScopeKind::kFileSystem && std::ranges::all_of(request.operations(), TransfersRows))
    return {Scope{ScopeKind::kFileSystem, request.fs_id()}};
  if (reach == ScopeKind::kGroup || !request.has_slot()) return {kWholeGroup};
  if (reach == ScopeKind::kClient) return {ClientScopeOf(request)};
  return {ClientScopeOf(request), FileSystemScopeOf(request).value_or(kWholeGroup)};
}

bool RaisesRules(const pb::SegmentRequest& request, uint32_t rules) {
  return std::ranges::any_of(request.operations(), [rules](const pb::Operation& operation) {
    return operation.raise_rules().version() > rules;
  });
}

bool MayEndLapsed(const pb::SegmentRequest& request) {
  return MindsLapsed(request) && ReachOf(request) != ScopeKind::kSlot;
}

// An entry may end the state of the clients that it names as lapsed. Some may be of NFSv4.0.
void AddLapsed(absl::Span<const uint64_t> lapsed, bool may_end_them, Scopes* scopes) {
  for (const uint64_t id : lapsed) scopes->emplace_back(ScopeKind::kClient, id);
  if (may_end_them) scopes->push_back(kMinorZeroClients);
}

}  // namespace

Scopes ScopesOfEntry(const pb::MetadataEntry& entry, uint32_t rules) {
  Scopes all;
  for (const pb::SegmentRequest& request : entry.segments()) {
    // A step by the old rules would be applied under the new ones.
    if (RaisesRules(request, rules)) return {kWholeGroup};
    const Scopes scopes = ScopesOf(request, ReachOf(request));
    all.insert(all.end(), scopes.begin(), scopes.end());
  }
  if (!entry.lapsed_clients().empty())
    AddLapsed(entry.lapsed_clients(), std::ranges::any_of(entry.segments(), MayEndLapsed), &all);
  return all;
}

Scopes ScopesOfMutation(const pb::SegmentRequest& request, absl::Span<const uint64_t> lapsed,
                        uint32_t rules) {
  if (RaisesRules(request, rules)) return {kWholeGroup};
  Scopes scopes = ScopesOf(request, ReachOf(request));
  if (!lapsed.empty() && MindsLapsed(request)) AddLapsed(lapsed, MayEndLapsed(request), &scopes);
  return scopes;
}

std::optional<Scopes> ScopesOfStep(const pb::SegmentRequest& request) {
  const std::optional<Scope> file_system = FileSystemScopeOf(request);
  if (!file_system.has_value()) return std::nullopt;
  return Scopes{SlotScopeOf(request.slot()), ClientScopeOf(request), *file_system, kWholeGroup};
}

void ScopeCounts::Add(const Scopes& scopes) {
  for (const Scope& scope : scopes) ++counts_[scope];
}

void ScopeCounts::Remove(const Scopes& scopes) {
  for (const Scope& scope : scopes) {
    if (--counts_.at(scope) == 0) counts_.erase(scope);
  }
}

bool ScopeCounts::Meets(const Scopes& scopes) const {
  return std::ranges::any_of(scopes, [this](const Scope& each) { return counts_.contains(each); });
}

}  // namespace openefs::metadata
