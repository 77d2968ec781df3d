#include "metadata/service/limit_uses.h"

#include <string>
#include <utility>

#include "common/limit_use.h"
#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"
#include "metadata/state/limits.h"

namespace openefs::metadata {
namespace {

uint64_t StoredCount(const Transaction& txn, const std::string& key) {
  std::string value;
  return txn.Get(key, &value) ? DecodeU64(value) : 0;
}

}  // namespace

std::vector<pb::LimitUse> LimitsOfGroup(std::unique_ptr<KvSnapshot> state, GroupId group) {
  const Transaction txn(std::move(state));
  if (group != kSystemGroup) return {};
  return {LimitUseOf("data_nodes", AllNodes(txn).size(), kMaxDataNodes),
          LimitUseOf("max_io_ids", StoredCount(txn, keys::ShardedSerial()), kMaxShardedSerial)};
}

}  // namespace openefs::metadata
