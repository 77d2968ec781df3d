#include "metadata/ops/cluster/create_shards.h"

#include "absl/strings/str_cat.h"
#include "common/shards.h"
#include "metadata/ops/cluster/create_file_system.h"
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

std::string NameOf(const pb::CreateShards& request, uint32_t shard) {
  return shard == 0 ? request.name() : absl::StrCat(request.name(), "/", shard);
}

uint64_t NextSerial(Transaction& txn) {
  std::string last;
  const uint64_t serial = txn.Get(keys::ShardedSerial(), &last) ? DecodeU64(last) + 1 : 1;
  txn.Put(keys::ShardedSerial(), EncodeU64(serial));
  return serial;
}

}  // namespace

pb::FsError CreateShardsOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult* result) {
  const auto shards = static_cast<uint32_t>(request.groups_size());
  if (!IsShardCount(shards)) return pb::FS_INVAL;
  if (request.name().empty() || NameOf(request, kMaxShards).size() > kMaxFsNameBytes)
    return pb::FS_BADNAME;
  pb::CreateFileSystem whole;
  whole.set_name(request.name());
  *whole.mutable_groups() = request.groups();
  if (pb::FsError error = CheckNewFileSystem(context, whole, shards, result); error != pb::FS_OK)
    return error;
  const uint64_t serial = NextSerial(context.txn);
  if (serial > kMaxShardedSerial) return pb::FS_DQUOT;
  for (uint32_t number = 0; number < shards; ++number) {
    pb::FileSystem shard;
    shard.set_fs_id(ShardId(MakeShardedId(serial, shards), number));
    shard.set_name(NameOf(request, number));
    shard.add_groups(request.groups(static_cast<int>(number)));
    shard.set_created_ms(static_cast<int64_t>(context.environment.WallMs()));
    InsertFileSystem(context, shard);
    if (number == 0) *result->mutable_file_system() = shard;
  }
  BumpEpoch(context.txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
