#include "metadata/state/delegation_table.h"

#include <utility>

#include "common/check.h"
#include "metadata/contract/stateid.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

template <typename Record, typename Change>
void ChangeRecord(Transaction& txn, std::string key, Change change) {
  Record record;
  (void)txn.GetRecord(key, &record);  // none yet: all zero
  change(record);
  txn.PutRecord(std::move(key), record);
}

template <typename Change>
void ChangeTotals(Transaction& txn, Change change) {
  ChangeRecord<pb::DelegationTotalsRecord>(txn, keys::DelegationTotals(), change);
}

void CountHeld(Transaction& txn, uint64_t client_id, int change) {
  AddToHeldDelegations(txn, change);
  ChangeRecord<pb::ClientDelegationsRecord>(
      txn, keys::ClientDelegations(client_id), [change](auto& client) {
        OPENEFS_CHECK(change > 0 || client.held() > 0);
        client.set_held(client.held() + static_cast<uint32_t>(change));
      });
}

void CountRevoked(Transaction& txn, uint64_t client_id, int change) {
  ChangeRecord<pb::ClientDelegationsRecord>(
      txn, keys::ClientDelegations(client_id), [change](auto& client) {
        OPENEFS_CHECK(change > 0 || client.revoked() > 0);
        client.set_revoked(client.revoked() + static_cast<uint32_t>(change));
      });
}

void DropEmptyCount(Transaction& txn, uint64_t client_id) {
  const pb::ClientDelegationsRecord left = CountDelegations(txn, client_id);
  if (left.held() == 0 && left.revoked() == 0) txn.Delete(keys::ClientDelegations(client_id));
}

// What is there of one that is held, and not of one that was revoked.
void Detach(Transaction& txn, const Delegation& delegation) {
  const pb::DelegationRecord& record = delegation.record;
  const pb::FileRef& file = record.file();
  txn.Delete(keys::DelegationByFile(file.fs_id(), file.inode(), record.client_id()));
  if (record.recall_until_ms() != 0) {
    txn.Delete(keys::Recall(record.recall_until_ms(), delegation.id));
  }
  CountHeld(txn, record.client_id(), -1);
}

}  // namespace

void AddToHeldDelegations(Transaction& txn, int64_t change) {
  ChangeTotals(txn, [change](auto& totals) {
    OPENEFS_CHECK(static_cast<int64_t>(totals.held()) + change >= 0);
    totals.set_held(totals.held() + static_cast<uint64_t>(change));
  });
}

Delegation LoadDelegation(const Transaction& txn, uint64_t id) {
  Delegation delegation;
  delegation.id = id;
  OPENEFS_CHECK(txn.GetRecord(keys::Delegation(id), &delegation.record));
  return delegation;
}

pb::FsError FindDelegation(const OperationContext& context, const pb::Stateid& stateid,
                           Delegation* delegation) {
  if (context.environment.rules < kRulesDelegations) return pb::FS_BAD_STATEID;
  delegation->id = ParseDelegationStateid(stateid, kOnlyShardTag);
  const bool found = delegation->id != 0 &&
                     context.txn.GetRecord(keys::Delegation(delegation->id), &delegation->record) &&
                     delegation->record.client_id() == context.client_id;
  if (!found) return pb::FS_BAD_STATEID;
  return delegation->record.revoked() ? pb::FS_DELEG_REVOKED : pb::FS_OK;
}

bool HoldsDelegation(const Transaction& txn, uint64_t client_id, const pb::FileRef& file) {
  return txn.Contains(keys::DelegationByFile(file.fs_id(), file.inode(), client_id));
}

std::optional<Delegation> FindHeldDelegation(const Transaction& txn, uint64_t client_id,
                                             const pb::FileRef& file) {
  std::string id;
  if (file.snapshot() != 0 ||
      !txn.Get(keys::DelegationByFile(file.fs_id(), file.inode(), client_id), &id)) {
    return std::nullopt;
  }
  return LoadDelegation(txn, DecodeU64(id));
}

std::vector<Delegation> DelegationsOfFile(const Transaction& txn, const pb::FileRef& file) {
  const std::string prefix = keys::DelegationsOfFile(file.fs_id(), file.inode());
  std::vector<Delegation> found;
  for (auto it = txn.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
    found.push_back(LoadDelegation(txn, DecodeU64(it->Value())));
  }
  return found;
}

std::vector<uint64_t> DelegationsOfClient(const Transaction& txn, uint64_t client_id) {
  const std::string prefix = keys::DelegationsOfClient(client_id);
  std::vector<uint64_t> found;
  for (auto it = txn.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
    found.push_back(DecodeU64(it->Key().substr(prefix.size())));
  }
  return found;
}

pb::ClientDelegationsRecord CountDelegations(const Transaction& txn, uint64_t client_id) {
  pb::ClientDelegationsRecord client;
  (void)txn.GetRecord(keys::ClientDelegations(client_id), &client);  // none yet: all zero
  return client;
}

void InsertDelegation(OperationContext& context, Delegation* delegation) {
  Transaction& txn = context.txn;
  const pb::DelegationRecord& record = delegation->record;
  const pb::FileRef& file = record.file();
  delegation->id = NextStateId(context);
  txn.PutRecord(keys::Delegation(delegation->id), record);
  txn.Put(keys::DelegationByFile(file.fs_id(), file.inode(), record.client_id()),
          EncodeU64(delegation->id));
  txn.Put(keys::DelegationByClient(record.client_id(), delegation->id), "");
  CountHeld(txn, record.client_id(), 1);
}

void NoteRecall(Transaction& txn, uint64_t until_ms, Delegation delegation) {
  if (const uint64_t before_ms = delegation.record.recall_until_ms()) {
    txn.Delete(keys::Recall(before_ms, delegation.id));
  }
  delegation.record.set_recall_until_ms(until_ms);
  txn.PutRecord(keys::Delegation(delegation.id), delegation.record);
  txn.Put(keys::Recall(until_ms, delegation.id), "");
  ChangeTotals(txn, [](auto& totals) { totals.set_recalls(totals.recalls() + 1); });
}

void RevokeDelegation(Transaction& txn, Delegation delegation) {
  Detach(txn, delegation);
  delegation.record.set_revoked(true);
  txn.PutRecord(keys::Delegation(delegation.id), delegation.record);
  CountRevoked(txn, delegation.record.client_id(), 1);
  ChangeTotals(txn, [](auto& totals) { totals.set_revocations(totals.revocations() + 1); });
}

void RemoveDelegation(Transaction& txn, const Delegation& delegation) {
  const uint64_t client_id = delegation.record.client_id();
  if (delegation.record.revoked()) {
    CountRevoked(txn, client_id, -1);
  } else {
    Detach(txn, delegation);
  }
  txn.Delete(keys::Delegation(delegation.id));
  txn.Delete(keys::DelegationByClient(client_id, delegation.id));
  DropEmptyCount(txn, client_id);
}

}  // namespace openefs::metadata
