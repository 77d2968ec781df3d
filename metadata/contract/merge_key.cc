#include "metadata/contract/merge_key.h"

#include "common/shards.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {

absl::StatusOr<FileSystemId> FileSystemOfMerge(std::string_view key) {
  const size_t at = keys::Prefix(keys::kClusterWide, KeyTag::kMergeQueue).size();
  if (key.size() < at + sizeof(FileSystemId)) return absl::DataLossError("not a key of a merge");
  return DecodeU64({key.data() + at, sizeof(FileSystemId)});
}

std::string BehindMergesOf(FileSystemId fs) {
  return keys::Merge(ShardId(fs, ShardCount(fs) - 1), UINT64_MAX);
}

}  // namespace openefs::metadata
