// The rows of a change stream (proto/changes.proto): their keys, limits and validation.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "common/ids.h"
#include "proto/changes.pb.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

inline constexpr uint32_t kChangeFormat = 1;

// Of one batch. They bound a receiver's memory.
inline constexpr int kMaxChangeRows = 16'384;
inline constexpr size_t kMaxChangeBatchBytes = size_t{64} << 20;
// Of one ApplyRows operation.
inline constexpr int kMaxAppliedRows = 512;

// What a diff can compare besides snapshots.
inline constexpr uint64_t kEmptyState = 0;
inline constexpr uint64_t kLiveState = UINT64_MAX;

enum class ChangeTag : uint8_t {
  kInode = 0x10,
  kDirentByName = 0x11,
  kDirentByCookie = 0x12,
  kExtent = 0x13,
  kXattr = 0x2B,
  kQuota = 0x2C,
};

struct ChangeKey {
  ChangeTag tag = ChangeTag::kInode;
  InodeId inode = 0;
  absl::string_view suffix;  // points into the key
  uint64_t number = 0;       // the suffix as a cookie, or as an extent's end
};

// Without a value: the tag is unknown, or the suffix is not valid for it. Names are file names.
std::optional<ChangeKey> ParseChangeKey(absl::string_view key);
std::string MakeChangeKey(ChangeTag tag, InodeId inode, absl::string_view suffix = "");
// `key` is a valid key with the tag kQuota.
pb::QuotaId QuotaOfChangeKey(absl::string_view key);

// The fields that a stream carries. All others belong to the file system that stores the inode.
pb::InodeRecord PortableInode(InodeId id, const pb::InodeRecord& record);
// A stream narrows the mode of a file with an ACL. This gives it the true one again.
void RestoreMask(pb::InodeRecord* portable);

bool HasValidAcls(const pb::InodeRecord& record);
// Whether it is an inode with an ACL of either kind.
bool BringsAcls(const pb::ChangeRow& row);

// Any bytes can be a cursor, but not more than a key has.
bool IsChangeCursor(absl::string_view cursor);

// The INVALID_ARGUMENT for a row.
absl::Status InvalidChange(absl::string_view key, absl::string_view fault);

// What can be checked without other rows; INVALID_ARGUMENT names the row and the fault. Of `shard`
// only the shard number and count matter. An extent's data has `data_bytes`, wherever it is.
absl::Status CheckChangeRow(FileSystemId shard, const pb::ChangeRow& row, uint64_t data_bytes);
// The same for all rows, with the format, the limits and the order.
absl::Status CheckChangeBatch(FileSystemId shard, const pb::ChangeBatch& batch);

}  // namespace openefs::metadata
