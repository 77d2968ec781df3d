#include "metadata/schema/quotas.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/quota_amount.h"
#include "common/violations.h"
#include "metadata/schema/invariants.h"
#include "metadata/schema/versions.h"

namespace openefs::metadata {
namespace {

// The account of the whole file system exists only while its quota does.
void SetFileSystemAccount(Transaction& txn, FileSystemId fs, bool exists) {
  pb::QuotaAccount account;
  pb::UsageRecord usage;
  if (exists && txn.GetRecord(keys::Usage(fs), &usage))
    *account.mutable_used() = MakeAmount(usage.bytes(), usage.inodes());
  StoreAccount(txn, fs, MakeQuotaId(pb::QuotaId::FILE_SYSTEM), std::move(account));
}

std::string AccountFault(const pb::QuotaId& id, absl::string_view fault) {
  return absl::StrCat("the account of quota ", pb::QuotaId::Kind_Name(id.kind()), " ", id.number(),
                      " ", fault);
}

bool HasAccount(const QuotaIds& ids, const pb::QuotaId& id) {
  return std::ranges::any_of(ids, [&](const pb::QuotaId& each) {
    return each.kind() == id.kind() && each.number() == id.number();
  });
}

}  // namespace

std::string QuotaKey(FileSystemId fs, KeyTag tag, const pb::QuotaId& id) {
  return KeyBuilder(fs, tag)
      .U64(MakeInodeId(ShardNumber(fs), 0))
      .U8(static_cast<uint8_t>(id.kind()))
      .U64(id.number());
}

std::string UnlabelledPrefix(FileSystemId fs, std::optional<InodeId> tree) {
  return keys::Prefix(fs, KeyTag::kUnlabelled) + (tree.has_value() ? EncodeU64(*tree) : "");
}

pb::QuotaHead LoadQuotaHead(const Transaction& txn, FileSystemId fs) {
  const std::string key = keys::Prefix(fs, KeyTag::kQuotaHead);
  const std::string* stored = txn.Peek(key);
  return stored == nullptr ? pb::QuotaHead() : ParseStored<pb::QuotaHead>(key, *stored);
}

void StoreQuotaHead(Transaction& txn, FileSystemId fs, const pb::QuotaHead& head) {
  txn.PutRecord(keys::Prefix(fs, KeyTag::kQuotaHead), head);
}

pb::QuotaRecord LoadQuota(const Transaction& txn, FileSystemId fs, const pb::QuotaId& id) {
  pb::QuotaRecord record;
  (void)txn.GetRecord(QuotaKey(fs, KeyTag::kQuota, id), &record);
  return record;
}

void StoreQuota(Transaction& txn, FileSystemId fs, const pb::QuotaId& id,
                const pb::QuotaRecord& record) {
  const bool exists = record.version() != 0;
  const bool existed = txn.Contains(QuotaKey(fs, KeyTag::kQuota, id));
  if (exists) {
    PutVersioned(txn, QuotaKey(fs, KeyTag::kQuota, id), record.SerializeAsString());
  } else {
    DeleteVersioned(txn, QuotaKey(fs, KeyTag::kQuota, id));
    txn.Delete(QuotaKey(fs, KeyTag::kQuotaLedger, id));
    StoreAccount(txn, fs, id, LoadAccount(txn, fs, id, record));
  }
  pb::QuotaHead head = LoadQuotaHead(txn, fs);
  head.set_revision(std::max(head.revision(), record.version()));
  if (existed && !exists && head.quotas() == 0 && ChecksInvariants(txn))
    ThrowViolation(fs, "it has more quotas than it counts");
  if (exists != existed) head.set_quotas(exists ? head.quotas() + 1 : head.quotas() - 1);
  if (exists != existed && id.kind() == pb::QuotaId::FILE_SYSTEM) {
    head.set_has_file_system_quota(exists);
    SetFileSystemAccount(txn, fs, exists);
  }
  StoreQuotaHead(txn, fs, head);
}

void StoreNewVersion(Transaction& txn, FileSystemId fs, const pb::QuotaId& id,
                     pb::QuotaRecord* record) {
  record->set_version(LoadQuotaHead(txn, fs).revision() + 1);
  StoreQuota(txn, fs, id, *record);
}

pb::QuotaAccount LoadAccount(const Transaction& txn, FileSystemId fs, const pb::QuotaId& id,
                             const pb::QuotaRecord& record) {
  pb::QuotaAccount account;
  (void)txn.GetRecord(QuotaKey(fs, KeyTag::kQuotaUsage, id), &account);  // none: all zero
  if (!IsSharded(fs)) return account;
  if (account.version() != record.version()) {
    account.set_version(record.version());
    *account.mutable_granted() = account.used();
    account.clear_returned();
  }
  account.set_expired(record.version() <= LoadQuotaHead(txn, fs).expired_version());
  return account;
}

void StoreAccount(Transaction& txn, FileSystemId fs, const pb::QuotaId& id,
                  pb::QuotaAccount account) {
  std::string key = QuotaKey(fs, KeyTag::kQuotaUsage, id);
  if (account.version() == 0 && !AnyPositive(account.used())) return txn.Delete(std::move(key));
  account.clear_expired();
  txn.PutRecord(std::move(key), account);
}

void ChargeAccount(Transaction& txn, FileSystemId fs, const pb::QuotaId& id,
                   const pb::QuotaAmount& change) {
  if (change.bytes() == 0 && change.files() == 0) return;
  pb::QuotaAccount account =
      LoadAccount(txn, fs, id, IsSharded(fs) ? LoadQuota(txn, fs, id) : pb::QuotaRecord());
  *account.mutable_used() = Plus(account.used(), change);
  // No data depends on an account, so a wrong one must not keep users from removing files.
  if (account.used().bytes() < 0 || account.used().files() < 0)
    ReportViolation(DescribeViolation(fs, AccountFault(id, "is below zero")));
  // What is freed goes back to shard 0, because the quota as a whole may still be over its limit.
  if (account.version() != 0)
    *account.mutable_returned() = MaxAmount(account.returned(), Minus(account.returned(), change));
  StoreAccount(txn, fs, id, std::move(account));
}

QuotaShare QuotaShareOf(const pb::InodeRecord& record) {
  if (record.kept()) return {};  // nobody could remove it
  return {.bytes = static_cast<int64_t>(record.space_used()),
          .files = 1,
          .uid = record.uid(),
          .gid = record.gid(),
          .tree = record.tree(),
          .is_queued = record.unlabelled_from() != 0};
}

QuotaIds AccountsOf(const pb::QuotaHead& head, InodeId inode, const QuotaShare& share) {
  QuotaIds ids;
  if (share.files == 0) return ids;
  if (share.tree != 0) ids.push_back(MakeQuotaId(pb::QuotaId::DIRECTORY, share.tree));
  if (head.has_file_system_quota()) ids.push_back(MakeQuotaId(pb::QuotaId::FILE_SYSTEM));
  if (inode < head.owners_counted_below()) {
    ids.push_back(MakeQuotaId(pb::QuotaId::USER, share.uid));
    ids.push_back(MakeQuotaId(pb::QuotaId::GROUP, share.gid));
  }
  return ids;
}

void ChargeQuotas(Transaction& txn, FileSystemId fs, InodeId inode, const QuotaShare& before,
                  const QuotaShare& after) {
  if (before == after) return;
  const Transaction::Exemption exemption(txn);
  if (before.is_queued) txn.Delete(UnlabelledKey(fs, before.tree, inode));
  if (after.is_queued) txn.Put(UnlabelledKey(fs, after.tree, inode), "");
  const pb::QuotaHead head = LoadQuotaHead(txn, fs);
  const QuotaIds old_ids = AccountsOf(head, inode, before);
  const QuotaIds new_ids = AccountsOf(head, inode, after);
  for (const pb::QuotaId& id : old_ids) {
    if (!HasAccount(new_ids, id)) ChargeAccount(txn, fs, id, MakeAmount(-before.bytes, -1));
  }
  for (const pb::QuotaId& id : new_ids) {
    const QuotaShare had = HasAccount(old_ids, id) ? before : QuotaShare();
    ChargeAccount(txn, fs, id, MakeAmount(after.bytes - had.bytes, after.files - had.files));
  }
}

void RequireChargedToTree(const Transaction& txn, FileSystemId fs, const QuotaShare& share) {
  if (share.tree == 0) return;
  const pb::QuotaId id = MakeQuotaId(pb::QuotaId::DIRECTORY, share.tree);
  const std::string key = QuotaKey(fs, KeyTag::kQuotaUsage, id);
  const std::string* stored = txn.Peek(key);
  const pb::QuotaAmount used =
      stored == nullptr ? pb::QuotaAmount() : ParseStored<pb::QuotaAccount>(key, *stored).used();
  if (AnyPositive(Minus(MakeAmount(share.bytes, share.files), used)) && ChecksInvariants(txn))
    ThrowViolation(fs, AccountFault(id, "lacks one of its files"));
}

bool ApplyQuotaRow(Transaction& txn, absl::string_view key,
                   std::optional<absl::string_view> value) {
  if (!IsValidQuotaRow(key, value)) return false;
  StoreQuota(txn, KeyReader(key).U64(), ReadQuotaId(KeyReader(key.substr(kKeyPrefixBytes))),
             ParseStored<pb::QuotaRecord>(key, value.value_or("")));
  return true;
}

void ExpireQuotaGrants(Transaction& txn, FileSystemId fs) {
  pb::QuotaHead head = LoadQuotaHead(txn, fs);
  if (head.revision() == 0) return;
  head.set_expired_version(head.revision());
  if (ShardNumber(fs) == 0) {  // changes that were decided by the old rows must fail
    head.set_revision(head.revision() + 1);
    head.set_oldest_revision(head.revision());
  }
  StoreQuotaHead(txn, fs, head);
}

}  // namespace openefs::metadata
