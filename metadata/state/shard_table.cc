#include "metadata/state/shard_table.h"

#include <algorithm>

#include "common/shards.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {
namespace {

// A transaction is stopped when so many later ones of its first shard and lane have ended here.
constexpr int kFencedOneByOne = 64;

pb::FenceRecord LoadFence(const Transaction& txn, FileSystemId shard, uint64_t transaction) {
  pb::FenceRecord fence;
  (void)txn.GetRecord(keys::Fence(shard, ShardOf(transaction)), &fence);  // none: it stops nobody
  return fence;
}

bool Stops(const pb::FenceRecord& fence, uint64_t transaction) {
  return transaction <= fence.floor() ||
         std::binary_search(fence.above().begin(), fence.above().end(), transaction);
}

}  // namespace

pb::ShardRecord LoadShard(const Transaction& txn, FileSystemId shard) {
  pb::ShardRecord record;
  (void)txn.GetRecord(keys::Shard(shard), &record);
  return record;
}

void StoreShard(Transaction& txn, FileSystemId shard, const pb::ShardRecord& record) {
  txn.PutRecord(keys::Shard(shard), record);
}

bool IsFormatted(const Transaction& txn, FileSystemId fs) {
  return txn.Contains(IsSharded(fs) ? keys::Shard(fs) : keys::Inode(fs, kRootInode));
}

bool IsShardInUse(const Transaction& txn, FileSystemId shard) {
  pb::ShardRecord record;
  return txn.GetRecord(keys::Shard(shard), &record) && !record.purging();
}

std::optional<pb::Leg> FindLeg(const Transaction& txn, FileSystemId shard, const pb::LegId& id) {
  pb::Leg leg;
  if (!txn.GetRecord(keys::Leg(shard, id.transaction(), id.number()), &leg)) return std::nullopt;
  return leg;
}

void StoreLeg(Transaction& txn, FileSystemId shard, const pb::Leg& leg) {
  const auto number = static_cast<uint32_t>(leg.route_size() - 1);
  txn.PutRecord(keys::Leg(shard, leg.transaction(), number), leg);
}

void Fence(Transaction& txn, FileSystemId shard, uint64_t transaction) {
  pb::FenceRecord fence = LoadFence(txn, shard, transaction);
  if (Stops(fence, transaction)) return;
  auto& above = *fence.mutable_above();
  above.Add(transaction);
  std::sort(above.begin(), above.end());
  if (above.size() > kFencedOneByOne) {
    fence.set_floor(above[0]);
    above.erase(above.begin());
  }
  txn.PutRecord(keys::Fence(shard, ShardOf(transaction)), fence);
}

bool IsFenced(const Transaction& txn, FileSystemId shard, uint64_t transaction) {
  return Stops(LoadFence(txn, shard, transaction), transaction);
}

}  // namespace openefs::metadata
