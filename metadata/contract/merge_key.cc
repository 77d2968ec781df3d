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

std::string OldDataFrom(std::string_view key, uint64_t offset) {
  KeyReader ids(absl::string_view(key.data(), key.size()));
  ids.SkipPrefix();
  const FileSystemId fs = ids.U64();
  return keys::Extent(fs, ids.U64(), offset + 1);
}

}  // namespace openefs::metadata
