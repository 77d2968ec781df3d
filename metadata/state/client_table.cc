#include "metadata/state/client_table.h"

#include <algorithm>
#include <bit>
#include <vector>

#include "common/check.h"
#include "metadata/contract/client_id.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/client_instance.h"
#include "metadata/state/delegation_table.h"
#include "metadata/state/doubts.h"
#include "metadata/state/limits.h"
#include "metadata/state/lock_table.h"
#include "metadata/state/replay_key.h"
#include "metadata/state/residence.h"
#include "metadata/state/shard_table.h"
#include "metadata/state/share.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kCounterMask = (uint64_t{1} << kClientCounterBits) - 1;

uint64_t ReadNumber(const Transaction& txn, const std::string& key) {
  std::string value;
  return txn.Get(key, &value) ? DecodeU64(value) : 0;
}

bool NamesFileSystem(const OperationContext& context) {
  return context.environment.rules >= kRulesClientsOfFileSystems;
}

uint32_t PrefixOfNewClients(const OperationContext& context) {
  return NamesFileSystem(context) ? ClientPrefixOf(context.fs_id) : context.environment.group;
}

uint64_t MakeClientId(const OperationContext& context, uint64_t counter) {
  const uint64_t prefix = uint64_t{PrefixOfNewClients(context)} << kClientCounterBits;
  if (!IsSharded(context.fs_id)) return prefix | counter;
  return kShardedClientBit | prefix | (counter << kShardBits & kCounterMask);
}

// The counter begins at a random number in the lower half and so never wraps in practice. By a very
// small chance it meets the ids that a file system has brought from another group, and leaps.
uint64_t NextClientId(OperationContext& context) {
  constexpr uint64_t kLeap = uint64_t{1} << 24;
  uint64_t counter = ReadNumber(context.txn, keys::ClientCounter());
  if (counter == 0) counter = (context.environment.NextRandom() & (kCounterMask >> 1)) + 1;
  while (NamesFileSystem(context) && !IsGone(context.txn, MakeClientId(context, counter)))
    counter += kLeap;
  OPENEFS_CHECK(counter < kCounterMask);
  context.txn.Put(keys::ClientCounter(), EncodeU64(counter + 1));
  return MakeClientId(context, counter);
}

// Makes room among the lapsed. The smallest id goes: all replicas must choose the same one.
bool EvictLapsed(OperationContext& context) {
  const auto* lapsed = context.environment.lapsed_clients;
  if (lapsed == nullptr) return false;
  uint64_t victim = 0;
  for (uint64_t id : *lapsed) {
    const bool better = victim == 0 || id < victim;
    if (better && context.txn.Contains(keys::Client(id))) victim = id;
  }
  if (victim == 0) return false;
  RemoveClient(context, victim);
  return true;
}

uint64_t CountOfKind(const Transaction& txn, const pb::ClientRecord& client) {
  return client.counts_as_guest() ? CountGuests(txn) : CountClients(txn);
}

void SetCountOfKind(Transaction& txn, const pb::ClientRecord& client, uint64_t count) {
  if (!client.counts_as_guest()) return txn.Put(keys::ClientCount(), EncodeU64(count));
  count == 0 ? txn.Delete(keys::GuestCount()) : txn.Put(keys::GuestCount(), EncodeU64(count));
}

void UnlinkFromOwner(Transaction& txn, const pb::ClientRecord& client) {
  pb::ClientOwnerRecord owner = FindOwner(txn, client.owner_id());
  if (owner.confirmed() == client.client_id()) owner.set_confirmed(0);
  if (owner.unconfirmed() == client.client_id()) owner.set_unconfirmed(0);
  PutOwner(txn, client.owner_id(), owner);
}

void RemoveSlots(Transaction& txn, const std::string& session_id) {
  for (std::string& key : KeysUnder(txn, keys::SlotsOfSession(session_id))) {
    txn.Delete(std::move(key));
  }
}

// 0: the client holds nothing.
FileSystemId FileSystemOfHoldings(const Transaction& txn, uint64_t client_id) {
  const std::string opens = keys::StatesOfOwners(client_id, pb::StateRecord::OPEN);
  if (const auto it = txn.Scan(opens, PrefixEnd(opens)); it->Valid()) {
    return KeyReader(it->Key().substr(opens.size())).U64();
  }
  const std::string delegations = keys::DelegationsOfClient(client_id);
  const auto it = txn.Scan(delegations, PrefixEnd(delegations));
  if (!it->Valid()) return 0;
  return LoadDelegation(txn, DecodeU64(it->Key().substr(delegations.size()))).record.file().fs_id();
}

// By the slots under `prefix`, whose number is bounded. 0: none of their requests was about a file.
FileSystemId FileSystemOfResults(const Transaction& txn, const std::string& prefix) {
  pb::SlotRecord slot;
  for (auto it = txn.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
    if (!ParseRecord(it->Value(), &slot)) CorruptRecord(it->Key());
    for (const pb::SlotRecord::Done& done : slot.done()) {
      if (done.registers().has_current()) return done.registers().current().fs_id();
    }
  }
  return 0;
}

}  // namespace

// With one of these verifiers Linux gives its state away before it makes itself known again: all
// ones, or no second and one nanosecond too many, in either byte order in old kernels.
bool IsToPurge(uint64_t verifier) {
  constexpr uint64_t kTooManyNs = 1'000'000'001;
  return verifier == ~uint64_t{0} || verifier == kTooManyNs ||
         verifier == std::byteswap(uint32_t{kTooManyNs});
}

// A host gets a new verifier whenever it starts, so one that comes back after another belongs to a
// second host with the same name. Each of them ends the other's state for ever.
std::optional<pb::NameClash> LookForClash(const pb::ClientRecord& before,
                                          pb::ClientRecord* client) {
  client->set_replaced_verifier(before.verifier());
  const bool came_back =
      before.has_replaced_verifier() && client->verifier() == before.replaced_verifier();
  if (!came_back || IsToPurge(before.verifier()) || IsToPurge(client->verifier())) return {};
  pb::NameClash clash;
  clash.set_owner(std::string(HostOwnerOf(*client)));
  clash.set_address(client->address());
  clash.set_other_address(before.address());
  return clash;
}

std::optional<pb::ClientRecord> FindClient(const Transaction& txn, uint64_t client_id) {
  pb::ClientRecord client;
  if (!txn.GetRecord(keys::Client(client_id), &client)) return std::nullopt;
  return client;
}

std::optional<pb::ClientRecord> FindSessionsClient(const Transaction& txn, uint64_t client_id) {
  std::optional<pb::ClientRecord> client = FindClient(txn, client_id);
  return client.has_value() && client->replay_address().empty() ? client : std::nullopt;
}

std::optional<pb::ClientRecord> FindMinorZeroClient(const Transaction& txn, uint64_t client_id) {
  std::optional<pb::ClientRecord> client = FindClient(txn, client_id);
  return client.has_value() && !client->replay_address().empty() ? client : std::nullopt;
}

uint64_t CountClients(const Transaction& txn) { return ReadNumber(txn, keys::ClientCount()); }

uint64_t CountGuests(const Transaction& txn) { return ReadNumber(txn, keys::GuestCount()); }

void NoteEnd(Transaction& txn, const pb::ClientRecord& client, const std::string& id) {
  const bool may_have_guests = IsSharded(client.fs_id()) && !IsGuest(client.client_id());
  if (may_have_guests && IsShardInUse(txn, client.fs_id()))
    txn.Put(keys::Ended(client.fs_id(), id), "");
}

void PutClient(Transaction& txn, const pb::ClientRecord& client) {
  txn.PutRecord(keys::Client(client.client_id()), client);
}

pb::ClientOwnerRecord FindOwner(const Transaction& txn, const std::string& owner_id) {
  pb::ClientOwnerRecord owner;
  (void)txn.GetRecord(keys::ClientByOwner(owner_id), &owner);  // none yet: all zero
  return owner;
}

void PutOwner(Transaction& txn, const std::string& owner_id, const pb::ClientOwnerRecord& owner) {
  if (owner.confirmed() == 0 && owner.unconfirmed() == 0) {
    txn.Delete(keys::ClientByOwner(owner_id));
  } else {
    txn.PutRecord(keys::ClientByOwner(owner_id), owner);
  }
}

pb::FsError InsertClient(OperationContext& context, pb::ClientRecord* client) {
  if (CountClients(context.txn) >= kMaxClients && !EvictLapsed(context)) {
    return pb::FS_DELAY;
  }
  const uint64_t count = CountClients(context.txn);
  context.txn.Put(keys::ClientCount(), EncodeU64(count + 1));
  client->set_client_id(NextClientId(context));
  if (context.environment.rules >= kRulesMigration) client->set_fs_id(context.fs_id);
  PutClient(context.txn, *client);
  return pb::FS_OK;
}

pb::FsError InsertIncarnation(OperationContext& context, pb::ClientRecord* client) {
  RemoveClient(context, FindOwner(context.txn, client->owner_id()).unconfirmed());
  pb::FsError error = InsertClient(context, client);
  if (error != pb::FS_OK) return error;
  pb::ClientOwnerRecord owner = FindOwner(context.txn, client->owner_id());
  owner.set_unconfirmed(client->client_id());
  PutOwner(context.txn, client->owner_id(), owner);
  return pb::FS_OK;
}

std::optional<pb::NameClash> ConfirmIncarnation(OperationContext& context,
                                                pb::ClientRecord* client) {
  pb::ClientOwnerRecord owner = FindOwner(context.txn, client->owner_id());
  const uint32_t since =
      client->replay_address().empty() ? kRulesNameClashes : kRulesMinorZeroClashes;
  std::optional<pb::NameClash> clash;
  if (context.environment.rules >= since && owner.confirmed() != 0) {
    clash = LookForClash(*FindClient(context.txn, owner.confirmed()), client);
  }
  RemoveClient(context, owner.confirmed());
  owner.set_confirmed(client->client_id());
  owner.set_unconfirmed(0);
  PutOwner(context.txn, client->owner_id(), owner);
  client->set_confirmed(true);
  return clash;
}

bool MayBeTaken(const OperationContext& context, const pb::ClientRecord& client) {
  // Shard 0 does not know what the client's guests hold.
  const bool may_hold_elsewhere = IsShardedClient(client.client_id()) && client.sessions() > 0;
  const bool holds = may_hold_elsewhere || HoldsState(context, client.client_id());
  return !holds || IsLapsed(context, client.client_id());
}

bool HoldsState(const OperationContext& context, uint64_t client_id) {
  pb::ClientUsageRecord usage;
  const Transaction& txn = context.txn;
  if (txn.GetRecord(keys::ClientUsage(client_id), &usage) && usage.states() > 0) return true;
  return context.environment.rules >= kRulesDelegations &&
         CountDelegations(txn, client_id).held() > 0;
}

FileSystemId FileSystemOfClient(const Transaction& txn, const pb::ClientRecord& client) {
  if (client.fs_id() != 0) return client.fs_id();
  if (const FileSystemId fs = FileSystemOfHoldings(txn, client.client_id())) return fs;
  // Session ids begin with their client's id.
  return FileSystemOfResults(txn, client.replay_address().empty()
                                      ? keys::SlotsOfSession(EncodeU64(client.client_id()))
                                      : keys::ReplaysOfAddress(client.replay_address()));
}

void LabelClient(Transaction& txn, FileSystemId fs, uint64_t client_id) {
  std::optional<pb::ClientRecord> client = FindClient(txn, client_id);
  if (!client.has_value() || client->fs_id() != 0) return;
  client->set_fs_id(fs);
  PutClient(txn, *client);
}

pb::FsError AdoptClient(OperationContext& context, const pb::ClientRecord& client) {
  Transaction& txn = context.txn;
  const auto rival = [&](const pb::ClientOwnerRecord& owner) {
    return client.confirmed() ? owner.confirmed() : owner.unconfirmed();
  };
  // An old client that had nothing stayed behind when the file system left this group.
  RemoveClient(context, rival(FindOwner(txn, client.owner_id())));
  pb::ClientOwnerRecord owner = FindOwner(txn, client.owner_id());
  if (rival(owner) != 0 || txn.Contains(keys::Client(client.client_id()))) return pb::FS_EXIST;
  const uint64_t count = CountOfKind(txn, client);
  if (count >= (client.counts_as_guest() ? kMaxGuests : kMaxClients)) return pb::FS_DQUOT;
  SetCountOfKind(txn, client, count + 1);
  if (client.confirmed()) {
    owner.set_confirmed(client.client_id());
    AddClientOfAddress(txn, client.replay_address());
  } else {
    owner.set_unconfirmed(client.client_id());
  }
  PutOwner(txn, client.owner_id(), owner);
  PutClient(txn, client);
  return pb::FS_OK;
}

void ForgetClient(OperationContext& context, const pb::ClientRecord& client) {
  Transaction& txn = context.txn;
  UnlinkFromOwner(txn, client);
  if (client.confirmed())
    DropClientOfAddress(txn, client.replay_address(), context.environment.rules);
  txn.Delete(keys::Client(client.client_id()));
  context.environment.removed_clients.push_back(client.client_id());
  const uint64_t count = CountOfKind(txn, client);
  OPENEFS_CHECK(count > 0);
  SetCountOfKind(txn, client, count - 1);
}

void RemoveClient(OperationContext& context, uint64_t client_id) {
  RangeRemover ranges(&context);
  RemoveClient(context, client_id, &ranges);
}

void RemoveClient(OperationContext& context, uint64_t client_id, RangeRemover* ranges) {
  Transaction& txn = context.txn;
  std::optional<pb::ClientRecord> client = FindClient(txn, client_id);
  if (!client.has_value()) return;
  const bool may_migrate = context.environment.rules >= kRulesMigration;
  if (may_migrate && !Serves(context, FileSystemOfClient(txn, *client))) return;
  RemoveSessions(txn, client_id);
  EndDoubt(txn, &*client);
  ForgetClient(context, *client);
  if (client->confirmed()) NoteEnd(txn, *client, EncodeU64(client_id));
  if (RemoveStatesOfClient(context, client_id, ranges)) {
    txn.Delete(keys::ClientUsage(client_id));
  } else {
    txn.Put(keys::GoneClient(client_id), "");
  }
}

bool WasClient(const OperationContext& context, uint64_t client_id) {
  // More than were ever made.
  constexpr uint64_t kMostClients = uint64_t{1} << 32;
  const uint64_t next = ReadNumber(context.txn, keys::ClientCounter());
  const uint64_t counter = client_id & kCounterMask;
  const uint32_t prefix = PrefixOfClient(client_id);
  const bool is_of_here =
      prefix == PrefixOfNewClients(context) || prefix == context.environment.group;
  return is_of_here && counter < next && next - counter < kMostClients &&
         !context.txn.Contains(keys::Client(client_id));
}

bool WasClientOfTag(const OperationContext& context, uint32_t tag) {
  const uint64_t next = ReadNumber(context.txn, keys::ClientCounter());
  if (next == 0) return false;
  const uint64_t last = next - 1;
  const uint64_t counter = last - ((last - tag) & UINT16_MAX);
  const auto was_with = [&](uint64_t prefix) {
    return WasClient(context, prefix << kClientCounterBits | counter);
  };
  if (!was_with(context.environment.group)) return false;
  return !NamesFileSystem(context) || was_with(PrefixOfNewClients(context));
}

bool IsGone(const Transaction& txn, uint64_t client_id) {
  return !txn.Contains(keys::Client(client_id));
}

bool PurgeClients(OperationContext& context) {
  const std::string queue = keys::Prefix(keys::kClusterWide, KeyTag::kGoneClient);
  RangeRemover ranges(&context);
  while (true) {  // ends: every turn removes a row of the queue
    std::string key;
    if (auto it = context.txn.Scan(queue, PrefixEnd(queue)); it->Valid())
      key = std::string(it->Key());
    if (key.empty()) return true;
    const uint64_t client_id = DecodeU64(absl::string_view(key).substr(queue.size()));
    if (!RemoveStatesOfClient(context, client_id, &ranges)) return false;
    context.txn.Delete(keys::ClientUsage(client_id));
    context.txn.Delete(std::move(key));
  }
}

void EndReclaim(Transaction& txn, uint64_t client_id) {
  const std::string prefix = keys::SessionsOfClient(client_id);
  for (const std::string& row : KeysUnder(txn, prefix)) {
    std::string key = keys::Session(absl::string_view(row).substr(prefix.size()));
    pb::SessionRecord session;
    OPENEFS_CHECK(txn.GetRecord(key, &session));
    if (session.reclaim_until_ms() == 0) continue;
    session.clear_reclaim_until_ms();
    txn.PutRecord(std::move(key), session);
  }
}

std::optional<uint32_t> TakeCallbackSlot(Transaction& txn, const std::string& session_id) {
  pb::SessionRecord session;
  if (!txn.GetRecord(keys::Session(session_id), &session)) return std::nullopt;
  session.set_callback_slots(session.callback_slots() + 1);
  txn.PutRecord(keys::Session(session_id), session);
  return session.callback_slots();
}

bool ShareSession(Transaction& txn, const std::string& session_id) {
  pb::SessionRecord session;
  if (!txn.GetRecord(keys::Session(session_id), &session)) return false;
  if (session.shared()) return true;
  session.set_shared(true);
  txn.PutRecord(keys::Session(session_id), session);
  return true;
}

void RemoveSession(Transaction& txn, const std::string& session_id) {
  const uint64_t client_id = ClientOfSession(session_id);
  RemoveSlots(txn, session_id);
  txn.Delete(keys::Session(session_id));
  txn.Delete(keys::SessionByClient(client_id, session_id));
  std::optional<pb::ClientRecord> client = FindClient(txn, client_id);
  OPENEFS_CHECK(client.has_value() && client->sessions() > 0);
  client->set_sessions(client->sessions() - 1);
  PutClient(txn, *client);
}

void RemoveSessions(Transaction& txn, uint64_t client_id) {
  const std::string prefix = keys::SessionsOfClient(client_id);
  for (const std::string& key : KeysUnder(txn, prefix)) {
    RemoveSession(txn, key.substr(prefix.size()));
  }
}

}  // namespace openefs::metadata
