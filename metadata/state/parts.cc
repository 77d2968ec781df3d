#include "metadata/state/parts.h"

#include "common/crc64.h"
#include "common/shards.h"
#include "metadata/state/shard_visit.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kNamesInLap = 1'000;
constexpr uint64_t kBusyLapMs = 1'000;

pb::FileRef WithInode(pb::FileRef file, InodeId inode) {
  file.set_fs_id(ShardIdOfInode(file.fs_id(), inode));
  file.set_inode(inode);
  return file;
}

}  // namespace

// On disk: never change it. A CRC is linear, so the product evens out names that differ little.
uint16_t ShardOfName(FileSystemId fs, absl::string_view name) {
  constexpr uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;
  return (Crc64(name) * kGoldenRatio >> (64 - kShardBits)) % ShardCount(fs);
}

pb::FileRef PartRef(pb::FileRef directory, uint16_t shard) {
  return WithInode(directory, PartOf(directory.inode(), shard));
}

pb::FileRef WholeRef(pb::FileRef file) { return WithInode(file, WholeDirectory(file.inode())); }

void WatchGrowth(OperationContext& context, Inode* directory) {
  pb::InodeRecord& record = directory->record;
  if (record.entries() < kEntriesToSpread || record.next_cookie() % kNamesInLap != 0) return;
  const uint64_t now_ms = context.environment.WallMs();
  if (now_ms < record.lap_ms() + kBusyLapMs && MayHaveParts(directory->id)) {
    *context.visit->response.mutable_busy_directory() = directory->Ref();
  }
  record.set_lap_ms(now_ms);
}

Inode NewPart(const OperationContext& context, const Inode& directory) {
  Inode part;
  part.fs = context.fs_id;
  part.id = PartOf(directory.id, ShardNumber(part.fs));
  part.record.set_type(pb::DIRECTORY);
  part.record.set_generation(directory.record.generation());
  part.record.set_nlink(2);
  part.record.set_parent(directory.id);
  part.record.set_depth(directory.record.depth());
  part.record.set_next_cookie(CookieOfPart(ShardNumber(part.fs)) + 1);
  *part.record.mutable_mtime() = directory.record.mtime();
  return part;
}

}  // namespace openefs::metadata
