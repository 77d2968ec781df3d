#include "metadata/migration/row_walk.h"

#include <array>
#include <optional>
#include <utility>

#include "common/blob_ids.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/versions.h"
#include "metadata/state/budget.h"
#include "metadata/state/client_scan.h"
#include "metadata/state/client_table.h"
#include "metadata/state/guest_table.h"

namespace openefs::metadata {
namespace {

// Parts of the walk over clients. In between lie the ranges of one client.
constexpr uint32_t kNextClient = 0;
constexpr uint32_t kFirstOfClient = 1;
constexpr uint32_t kIndicesByFile = 100;

// Parts of the walk over states.
constexpr uint32_t kAllStatesFound = 1;

// No row has this tag, and every other one is lower.
constexpr auto kBehindAllTags = static_cast<KeyTag>(0xFF);

bool IsIndexOfStates(KeyTag tag) {
  return tag == KeyTag::kStateByClient || tag == KeyTag::kStateByOwner ||
         tag == KeyTag::kStateOfOwner || tag == KeyTag::kStateByFile;
}

uint64_t LastNumberOf(absl::string_view key) {
  return DecodeU64(key.substr(key.size() - sizeof(uint64_t)));
}

}  // namespace

RowGatherer::Range RowGatherer::Under(std::string prefix) {
  std::string end = PrefixEnd(prefix);
  return {std::move(prefix), std::move(end)};
}

bool RowGatherer::IsFull(int parts) const {
  return batch_.rows_size() >= BatchRows(context_.environment) / parts ||
         bytes_ >= kBatchBytes / parts || MustPause(context_);
}

void RowGatherer::Put(absl::string_view key, absl::string_view value) {
  MovedRow* row = batch_.add_rows();
  row->set_key(key.data(), key.size());
  row->set_value(value.data(), value.size());
  bytes_ += key.size() + value.size();
}

void RowGatherer::AddAlone(absl::string_view key) {
  std::string value;
  const bool exists = txn_.Get(key, &value);
  Put(key, exists ? value : "");
  batch_.mutable_rows()->rbegin()->set_removed(!exists);
}

void RowGatherer::Add(absl::string_view key) {
  AddAlone(key);
  const MovedRow& row = *batch_.rows().rbegin();
  if (!row.removed()) AddDependents(key, row.value());
}

void RowGatherer::AddIfThere(const std::string& key) {
  std::string value;
  if (txn_.Get(key, &value)) Put(key, value);
}

void RowGatherer::AddState(uint64_t id) {
  AddAlone(keys::State(id));
  const MovedRow& row = *batch_.rows().rbegin();
  const auto state = ParseStored<pb::StateRecord>(row.key(), row.value());
  if (state.kind() == pb::StateRecord::LOCK) Put(keys::LockStateByOpen(state.open_state(), id), "");
}

void RowGatherer::AddDelegation(uint64_t id) {
  AddAlone(keys::Delegation(id));
  const MovedRow& row = *batch_.rows().rbegin();
  const uint64_t until_ms =
      ParseStored<pb::DelegationRecord>(row.key(), row.value()).recall_until_ms();
  if (until_ms != 0) AddIfThere(keys::Recall(until_ms, id));
}

void RowGatherer::AddDependents(absl::string_view key, absl::string_view value) {
  switch (TagOf(key)) {
    case KeyTag::kExtent:
    case KeyTag::kVersion:
      if (const auto blob = BlobInRow(key, value)) {
        AddIfThere(keys::Repair(FromProto(blob->id())));
      }
      return;
    case KeyTag::kStateByClient:
      return AddState(LastNumberOf(key));
    case KeyTag::kDelegationByClient:
      return AddDelegation(LastNumberOf(key));
    case KeyTag::kStateOwner:
      if (const uint64_t closed = ParseStored<pb::StateOwnerRecord>(key, value).closed_state()) {
        AddIfThere(keys::ClosedState(closed));
      }
      return;
    default:
      return;
  }
}

bool RowGatherer::WalkRanges(absl::Span<const Range> ranges, uint32_t first_part,
                             pb::WalkPosition* position) {
  for (size_t i = position->part() - first_part; i < ranges.size(); ++i) {
    const std::string begin =
        position->after().empty() ? ranges[i].begin : position->after() + '\0';
    for (auto it = txn_.Scan(begin, std::max(begin, ranges[i].end)); it->Valid(); it->Next()) {
      if (IsFull()) return false;
      Put(it->Key(), it->Value());
      AddDependents(it->Key(), it->Value());
      position->set_after(it->Key().data(), it->Key().size());
    }
    position->set_part(position->part() + 1);
    position->clear_after();
  }
  return true;
}

// Whatever begins with the file system is taken, so that a new kind of row is not forgotten.
bool RowGatherer::WalkFiles(pb::WalkPosition* position) {
  const Range opens = Under(keys::Prefix(fs_, KeyTag::kStateByFile));
  const Range delegations = Under(keys::Prefix(fs_, KeyTag::kDelegationByFile));
  const std::array<Range, 5> ranges = {{
      {keys::Prefix(fs_, KeyTag{}), opens.begin},
      {opens.end, delegations.begin},
      {delegations.end, keys::Prefix(fs_, kBehindAllTags)},
      Under(keys::QueueOf(KeyTag::kPurgeQueue, fs_)),
      Under(keys::QueueOf(KeyTag::kMergeQueue, fs_)),
  }};
  return WalkRanges(ranges, 0, position);
}

// No index has the lock states of a file system, so the walk looks at all states of the group.
bool RowGatherer::WalkStates(pb::WalkPosition* position) {
  if (position->part() == kAllStatesFound) return true;
  const Range states = Under(keys::Prefix(keys::kClusterWide, KeyTag::kState));
  const std::string begin = std::max(states.begin, position->after() + '\0');
  for (auto it = txn_.Scan(begin, states.end); it->Valid(); it->Next()) {
    if (IsFull()) return false;
    const auto state = ParseStored<pb::StateRecord>(it->Key(), it->Value());
    if (state.file().fs_id() == fs_) Put(it->Key(), it->Value());
    position->set_after(it->Key().data(), it->Key().size());
  }
  position->set_part(kAllStatesFound);
  return true;
}

// False: the batch is full. Clients wait for this walk, so it passes over other shards' guests.
bool RowGatherer::BeginNextClient(pb::WalkPosition* position) {
  if (context_.environment.rules < kRulesManyGuests) return BeginNextOfAllClients(position);
  if (ShardNumber(fs_) != 0) return BeginNextGuest(position);
  for (ClientScan clients(&txn_, position->client_id()); clients.Valid(); clients.Next()) {
    if (IsFull()) return false;
    position->set_client_id(clients.id());
    if (!clients.IsAtGuest() && BeginIfOurs(clients.Record(), position)) return true;
  }
  position->set_part(kIndicesByFile);
  return true;
}

bool RowGatherer::BeginNextGuest(pb::WalkPosition* position) {
  const std::string index = GuestIndexOf(fs_);
  const std::string begin = index + EncodeU64(position->client_id()) + '\0';
  for (auto it = txn_.Scan(begin, PrefixEnd(index)); it->Valid(); it->Next()) {
    if (IsFull()) return false;
    const std::optional<pb::ClientRecord> guest = FindClient(txn_, LastNumberOf(it->Key()));
    if (guest.has_value() && BeginIfOurs(*guest, position)) return true;
  }
  position->set_part(kIndicesByFile);
  return true;
}

bool RowGatherer::BeginNextOfAllClients(pb::WalkPosition* position) {
  const std::string end = PrefixEnd(keys::Prefix(keys::kClusterWide, KeyTag::kClient));
  for (auto it = txn_.Scan(keys::Client(position->client_id()) + '\0', end); it->Valid();
       it->Next()) {
    if (IsFull()) return false;
    if (BeginIfOurs(ParseStored<pb::ClientRecord>(it->Key(), it->Value()), position)) return true;
  }
  position->set_part(kIndicesByFile);
  return true;
}

bool RowGatherer::BeginIfOurs(pb::ClientRecord client, pb::WalkPosition* position) {
  position->set_client_id(client.client_id());
  if (FileSystemOfClient(txn_, client) != fs_) return false;
  client.set_fs_id(fs_);
  Put(keys::Client(client.client_id()), client.SerializeAsString());
  position->set_replay_address(client.confirmed() ? client.replay_address() : "");
  position->set_part(kFirstOfClient);
  return true;
}

bool RowGatherer::WalkClients(States states, pb::WalkPosition* position) {
  // A range that is left out keeps its place, because the position counts the ranges.
  const auto range = [states](std::string prefix) {
    const bool is_left_out = states == States::kLeftOut && IsIndexOfStates(TagOf(prefix));
    return is_left_out ? Range{prefix, prefix} : Under(std::move(prefix));
  };
  // Session ids begin with their client's id, so its sessions and slots are ranges too.
  constexpr KeyTag kByClient[] = {
      KeyTag::kSession,          KeyTag::kSessionByClient, KeyTag::kSlot,
      KeyTag::kClientUsage,      KeyTag::kStateByClient,   KeyTag::kStateByOwner,
      KeyTag::kStateOwner,       KeyTag::kStateOfOwner,    KeyTag::kDelegationByClient,
      KeyTag::kClientDelegations};
  while (position->part() < kIndicesByFile) {
    if (position->part() == kNextClient) {
      if (!BeginNextClient(position)) return false;
      continue;
    }
    std::vector<Range> ranges;
    for (const KeyTag tag : kByClient) {
      ranges.push_back(range(KeyBuilder(keys::kClusterWide, tag).U64(position->client_id())));
    }
    const std::string& address = position->replay_address();
    if (!address.empty()) ranges.push_back(Under(keys::ReplaysOfAddress(address)));
    if (!WalkRanges(ranges, kFirstOfClient, position)) return false;
    position->set_part(kNextClient);
  }
  const std::array<Range, 2> indices = {range(keys::Prefix(fs_, KeyTag::kStateByFile)),
                                        range(keys::Prefix(fs_, KeyTag::kDelegationByFile))};
  return WalkRanges(indices, kIndicesByFile, position);
}

}  // namespace openefs::metadata
