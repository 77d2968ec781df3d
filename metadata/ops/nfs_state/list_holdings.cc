#include "metadata/ops/nfs_state/list_holdings.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/snapshots.h"
#include "metadata/state/client_table.h"
#include "metadata/state/delegation_table.h"
#include "metadata/state/orphans.h"
#include "metadata/state/shard_table.h"

namespace openefs::metadata {
namespace {

// A reply has at most about 400 KiB.
constexpr uint32_t kMaxListedHoldings = 1'000;
// Linux sends 20 to 24 bytes.
constexpr size_t kListedOwnerBytes = 64;

// The prefix of the index rows to examine. `client` is 0, or has the shard's number.
std::string IndexOfHoldings(FileSystemId fs, const pb::ListHoldings& request, uint64_t client) {
  KeyTag tag = KeyTag::kStateByFile;
  if (request.kind() == pb::Holding::LOCK) tag = KeyTag::kLockRange;
  if (request.kind() == pb::Holding::DELEGATION) tag = KeyTag::kDelegationByFile;
  if (request.kind() == pb::Holding::KEPT) tag = KeyTag::kOrphan;
  if (request.file_id() != 0) return KeyBuilder(fs, tag).U64(request.file_id());
  if (client != 0 && tag == KeyTag::kStateByFile) return keys::StatesOfClient(client);
  return keys::Prefix(fs, tag);
}

// Each index of opens and locks ends with the id of a state. False: that is of the other kind.
bool ReadHeldState(const Transaction& txn, absl::string_view key, pb::StateRecord::Kind kind,
                   pb::Holding* holding) {
  const uint64_t id = DecodeU64(key.substr(key.size() - sizeof(uint64_t)));
  pb::StateRecord state;
  if (!txn.GetRecord(keys::State(id), &state)) CorruptRecord(key);
  holding->set_client_id(state.client_id());
  *holding->mutable_file() = state.file();
  holding->set_owner(state.owner().substr(0, kListedOwnerBytes));
  holding->set_share_access(state.share_access());
  holding->set_share_deny(state.share_deny());
  return state.kind() == kind;
}

void ReadHeldRange(const KvIterator& row, pb::Holding* holding) {
  pb::LockRecord range;
  if (!ParseRecord(row.Value(), &range)) CorruptRecord(row.Key());
  holding->set_start(KeyReader(row.Key().substr(kKeyPrefixBytes + sizeof(InodeId))).U64());
  holding->set_end(range.end());
  holding->set_exclusive(range.exclusive());
}

bool ReadKeptFile(const Transaction& txn, absl::string_view key, pb::Holding* holding) {
  const InodeId id = DecodeU64(key.substr(kKeyPrefixBytes));
  Inode file;
  if (!FindInode(txn, KeyReader(key).U64(), id, &file)) return false;
  holding->set_client_id(file.record.remover().client_id());
  *holding->mutable_file() = file.Ref();
  holding->set_kept_until_ms(OrphanKeptUntilMs(txn, file));
  return holding->kept_until_ms() != 0;
}

bool ReadHolding(const Transaction& txn, const KvIterator& row, pb::Holding* holding) {
  if (holding->kind() == pb::Holding::KEPT) return ReadKeptFile(txn, row.Key(), holding);
  if (holding->kind() == pb::Holding::LOCK) {
    ReadHeldRange(row, holding);
    return ReadHeldState(txn, row.Key(), pb::StateRecord::LOCK, holding);
  }
  if (holding->kind() != pb::Holding::DELEGATION) {
    return ReadHeldState(txn, row.Key(), pb::StateRecord::OPEN, holding);
  }
  const pb::DelegationRecord delegation = LoadDelegation(txn, DecodeU64(row.Value())).record;
  holding->set_client_id(delegation.client_id());
  *holding->mutable_file() = delegation.file();
  holding->set_recalled(delegation.recall_until_ms() != 0);
  return true;
}

// A client may have opens in other file systems too. The rows of a removed client have no effect.
bool IsListedHolding(const OperationContext& context, const pb::Holding& holding, uint64_t client) {
  return holding.file().fs_id() == context.fs_id &&
         (client == 0 || holding.client_id() == client) &&
         (holding.kind() == pb::Holding::KEPT || !IsGone(context.txn, holding.client_id()));
}

void NameSnapshotOfHolding(const Transaction& txn, pb::Holding* holding) {
  const pb::FileRef& file = holding->file();
  if (file.snapshot() == 0) return;
  const std::optional<pb::SnapshotRecord> snapshot =
      FindSnapshot(txn, file.fs_id(), file.snapshot());
  if (snapshot.has_value()) holding->set_snapshot_name(snapshot->name());
}

}  // namespace

pb::FsError ListHoldingsOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult* result) {
  if (!IsFormatted(context.txn, context.fs_id)) return pb::FS_STALE;
  const uint64_t client =
      request.client_id() == 0 ? 0 : ClientInShard(request.client_id(), ShardNumber(context.fs_id));
  const int limit = static_cast<int>(std::clamp(request.limit(), 1u, kMaxListedHoldings));
  const std::string prefix = IndexOfHoldings(context.fs_id, request, client);
  const auto it = context.txn.Scan(prefix + request.after() + '\0', PrefixEnd(prefix));
  pb::HoldingsResult* list = result->mutable_holdings();
  std::string position;
  for (int examined = 0; it->Valid(); ++examined, it->Next()) {
    if (examined == kMaxExamined || list->holdings_size() == limit) {
      list->set_next(position);
      break;
    }
    position = std::string(it->Key().substr(prefix.size()));
    pb::Holding holding;
    holding.set_kind(request.kind());
    if (!ReadHolding(context.txn, *it, &holding) || !IsListedHolding(context, holding, client))
      continue;
    holding.set_position(position);
    holding.set_client_id(ClientInShard(holding.client_id(), 0));
    NameSnapshotOfHolding(context.txn, &holding);
    *list->add_holdings() = std::move(holding);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
