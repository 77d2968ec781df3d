// The rows of quotas (docs/internals/quotas.md). Limits and the labels in inodes are versioned.
// Accounts and the queue of unlabelled directories are derived from the inodes.
#pragma once

#include <optional>
#include <string>

#include "absl/container/inlined_vector.h"
#include "common/shards.h"
#include "metadata/contract/quota_rows.h"
#include "metadata/kv/transaction.h"
#include "metadata/schema/keys.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// ---- keys

// Of kQuota, kQuotaUsage and kQuotaLedger. A versioned key must begin with an inode of its shard,
// so these begin with counter 0, which no file has and every snapshot covers.
std::string QuotaKey(FileSystemId fs, KeyTag tag, const pb::QuotaId& id);

inline std::string UnlabelledKey(FileSystemId fs, InodeId tree, InodeId directory) {
  return KeyBuilder(fs, KeyTag::kUnlabelled).U64(tree).U64(directory);
}
// Without `tree`: of all labels.
std::string UnlabelledPrefix(FileSystemId fs, std::optional<InodeId> tree);

// ---- limits

inline constexpr InodeId kAllOwnersCounted = UINT64_MAX;

// Empty if the shard never had a quota. It counts as no row, so callers need no feature version.
pb::QuotaHead LoadQuotaHead(const Transaction& txn, FileSystemId fs);
void StoreQuotaHead(Transaction& txn, FileSystemId fs, const pb::QuotaHead& head);

// With version 0 and no limits if there is none.
pb::QuotaRecord LoadQuota(const Transaction& txn, FileSystemId fs, const pb::QuotaId& id);
// Version 0 removes the quota.
void StoreQuota(Transaction& txn, FileSystemId fs, const pb::QuotaId& id,
                const pb::QuotaRecord& record);
// Shard 0 only.
void StoreNewVersion(Transaction& txn, FileSystemId fs, const pb::QuotaId& id,
                     pb::QuotaRecord* record);

// ---- usage

// As it stands under `record`: grants of other versions are gone.
pb::QuotaAccount LoadAccount(const Transaction& txn, FileSystemId fs, const pb::QuotaId& id,
                             const pb::QuotaRecord& record);
void StoreAccount(Transaction& txn, FileSystemId fs, const pb::QuotaId& id,
                  pb::QuotaAccount account);
void ChargeAccount(Transaction& txn, FileSystemId fs, const pb::QuotaId& id,
                   const pb::QuotaAmount& change);

// What the derived rows depend on in an inode. Default: there is no inode.
struct QuotaShare {
  int64_t bytes = 0;
  int64_t files = 0;
  uint32_t uid = 0;
  uint32_t gid = 0;
  InodeId tree = 0;
  bool is_queued = false;
  bool operator==(const QuotaShare&) const = default;
};
QuotaShare QuotaShareOf(const pb::InodeRecord& record);

// The accounts that an inode is charged to.
using QuotaIds = absl::InlinedVector<pb::QuotaId, 4>;
QuotaIds AccountsOf(const pb::QuotaHead& head, InodeId inode, const QuotaShare& share);

// Updates the derived rows. It never refuses, and is exempt from the operation's limit on rows.
void ChargeQuotas(Transaction& txn, FileSystemId fs, InodeId inode, const QuotaShare& before,
                  const QuotaShare& after);

// Before a job moves an inode to another tree's account (invariants.h).
void RequireChargedToTree(const Transaction& txn, FileSystemId fs, const QuotaShare& share);

// ---- restores and replication

// Puts a kQuota row, or deletes it if there is no `value`. False: the row is malformed.
[[nodiscard]] bool ApplyQuotaRow(Transaction& txn, absl::string_view key,
                                 std::optional<absl::string_view> value);
// Voids all grants. Call it in every shard before clients write to restored rows.
void ExpireQuotaGrants(Transaction& txn, FileSystemId fs);

}  // namespace openefs::metadata
