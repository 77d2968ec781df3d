#include "metadata/state/cluster_table.h"

#include <utility>

#include "absl/strings/match.h"
#include "common/check.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

template <typename Record>
std::vector<Record> RecordsUnder(const Transaction& txn, KeyTag tag) {
  std::vector<Record> records;
  const std::string prefix = keys::Prefix(keys::kClusterWide, tag);
  for (auto it = txn.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
    const absl::string_view value = it->Value();
    if (!records.emplace_back().ParseFromArray(value.data(), static_cast<int>(value.size()))) {
      CorruptRecord(it->Key());
    }
  }
  return records;
}

// The first use of the index makes it, once, for at most kMaxFileSystems.
uint64_t CountIndexed(Transaction& txn) {
  std::string count;
  if (txn.Get(keys::FileSystemCount(), &count)) return DecodeU64(count);
  const auto all = RecordsUnder<pb::FileSystem>(txn, KeyTag::kFileSystem);
  for (const pb::FileSystem& fs : all)
    txn.Put(keys::FileSystemName(fs.name()), EncodeU64(fs.fs_id()));
  txn.Put(keys::FileSystemCount(), EncodeU64(all.size()));
  return all.size();
}

bool HasIndex(const OperationContext& context) {
  return context.environment.rules >= kRulesFileSystemNames;
}

NamedFileSystem FindByScan(const Transaction& txn, const std::string& name) {
  NamedFileSystem named;
  const std::string prefix = keys::Prefix(keys::kClusterWide, KeyTag::kFileSystem);
  for (auto it = txn.Scan(prefix, PrefixEnd(prefix)); it->Valid(); it->Next()) {
    ++named.count;
    const absl::string_view value = it->Value();
    // Parsing ten thousand rows takes longer than all the rest of an entry.
    if (named.found.has_value() || !absl::StrContains(value, name)) continue;
    pb::FileSystem fs;
    if (!fs.ParseFromArray(value.data(), static_cast<int>(value.size()))) CorruptRecord(it->Key());
    if (fs.name() == name) named.found = std::move(fs);
  }
  return named;
}

}  // namespace

uint64_t ClusterEpoch(const Transaction& txn) {
  pb::ClusterMap head;
  return txn.GetRecord(keys::ClusterMap(), &head) ? head.epoch() : 0;
}

void BumpEpoch(Transaction& txn) {
  pb::ClusterMap head;
  OPENEFS_CHECK(txn.GetRecord(keys::ClusterMap(), &head));
  head.set_epoch(head.epoch() + 1);
  txn.PutRecord(keys::ClusterMap(), head);
}

uint64_t MigrationSteps(const Transaction& txn) {
  pb::ClusterMap head;
  return txn.GetRecord(keys::ClusterMap(), &head) ? head.migration_steps() : 0;
}

uint64_t CountMigrationStep(Transaction& txn) {
  pb::ClusterMap head;
  OPENEFS_CHECK(txn.GetRecord(keys::ClusterMap(), &head));
  head.set_migration_steps(head.migration_steps() + 1);
  txn.PutRecord(keys::ClusterMap(), head);
  return head.migration_steps();
}

std::optional<pb::DataNode> FindNode(const Transaction& txn, uint32_t node_id) {
  pb::DataNode node;
  if (!txn.GetRecord(keys::Node(node_id), &node)) return std::nullopt;
  return node;
}

std::vector<pb::DataNode> AllNodes(const Transaction& txn) {
  return RecordsUnder<pb::DataNode>(txn, KeyTag::kNode);
}

std::vector<pb::PlacementGroup> AllPlacementGroups(const Transaction& txn) {
  return RecordsUnder<pb::PlacementGroup>(txn, KeyTag::kPlacementGroup);
}

std::vector<pb::FileSystem> AllFileSystems(const Transaction& txn) {
  return RecordsUnder<pb::FileSystem>(txn, KeyTag::kFileSystem);
}

std::vector<pb::MetadataGroup> AllMetadataGroups(const Transaction& txn) {
  return RecordsUnder<pb::MetadataGroup>(txn, KeyTag::kMetadataGroup);
}

NamedFileSystem FindFileSystem(OperationContext& context, const std::string& name) {
  Transaction& txn = context.txn;
  if (!HasIndex(context)) return FindByScan(txn, name);
  NamedFileSystem named;
  named.count = CountIndexed(txn);
  if (std::string id; txn.Get(keys::FileSystemName(name), &id)) {
    OPENEFS_CHECK(txn.GetRecord(keys::FileSystem(DecodeU64(id)), &named.found.emplace()));
  }
  return named;
}

void InsertFileSystem(OperationContext& context, const pb::FileSystem& fs) {
  Transaction& txn = context.txn;
  if (HasIndex(context)) {
    txn.Put(keys::FileSystemCount(), EncodeU64(CountIndexed(txn) + 1));
    txn.Put(keys::FileSystemName(fs.name()), EncodeU64(fs.fs_id()));
  }
  txn.PutRecord(keys::FileSystem(fs.fs_id()), fs);
}

void DeleteFileSystem(OperationContext& context, const pb::FileSystem& fs) {
  Transaction& txn = context.txn;
  if (HasIndex(context)) {
    txn.Put(keys::FileSystemCount(), EncodeU64(CountIndexed(txn) - 1));
    txn.Delete(keys::FileSystemName(fs.name()));
  }
  txn.Delete(keys::FileSystem(fs.fs_id()));
}

}  // namespace openefs::metadata
