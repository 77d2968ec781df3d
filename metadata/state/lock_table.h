// Byte-range locks of files with POSIX semantics: the ranges of one lock state never overlap or
// touch with the same type; taking a range replaces what the state held there (fcntl(2)).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/types/span.h"
#include "metadata/state/context.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {

struct ByteRange {
  uint64_t start = 0;
  uint64_t end = 0;  // inclusive; all ones: to the end of the file, however it grows
};

// FS_INVAL: length 0, or past 2^64 - 1 (RFC 8881 18.10.3).
pb::FsError MakeByteRange(const pb::LockRange& range, ByteRange* result);
pb::LockRange ToLockRange(ByteRange range);

// One range as it stands in the table.
struct HeldRange {
  ByteRange range;
  bool exclusive = false;
  uint64_t client_id = 0;
  std::string owner;   // see RangesNear
  uint64_t state = 0;  // of the lock state
};

// What one lock adds to a file at most: it lies within one of the other type.
inline constexpr size_t kMostNewRanges = 2;

// The ranges of the current file that overlap or touch `wanted`, and perhaps others, by start. Of a
// file that one more lock could bring over kMaxLockRangesPerFile they are all. Only those that
// overlap `wanted` say who owns them.
std::vector<HeldRange> RangesNear(const OperationContext& context, ByteRange wanted);
// The same for a mutation. If it has met many ranges, it counts them, so that the next one need not
// look at all of them (metadata/schema/range_counts.h).
std::vector<HeldRange> RangesToChange(OperationContext& context, ByteRange wanted);

// The first range that overlaps, belongs to another owner and excludes the request. What is `left`
// is behind it then. Null: there is none.
const HeldRange* NextConflict(absl::Span<const HeldRange>* left, ByteRange range, bool exclusive,
                              uint64_t client_id, const std::string& owner);

// For the answer of LOCK and LOCKT.
void DescribeConflict(const HeldRange& held, pb::LockConflict* conflict);

// What a state holds after `exclusive`, or nothing where it is unset, took the place of all it
// held within `range`: split, cut and merged. `own` are its ranges by start; pure.
std::vector<HeldRange> ReplaceRange(const std::vector<HeldRange>& own, ByteRange range,
                                    std::optional<bool> exclusive);

// Sets (or, unset, clears) `range` of `lock`, and updates its lock_count, but does not write the
// state back. `ranges` are from RangesToChange. FS_DQUOT: kMaxLockRangesPerFile or
// kMaxLockRangesPerClient would be passed; nothing has changed then.
pb::FsError ApplyRange(OperationContext& context, const std::vector<HeldRange>& ranges,
                       ByteRange range, std::optional<bool> exclusive, HeldState* lock);

// Gives back the ranges of one lock state after the other, of any clients. The rows of a file are
// looked at once for all of them: nobody else may change them meanwhile.
class RangeRemover {
 public:
  explicit RangeRemover(OperationContext* context) : context_(*context) {}
  // All that `lock` holds.
  void Remove(const HeldState& lock);

 private:
  using KeysOfStates = absl::flat_hash_map<uint64_t, std::vector<std::string>>;
  KeysOfStates& RangesOf(const pb::FileRef& file);

  OperationContext& context_;
  absl::flat_hash_map<std::string, KeysOfStates> files_;  // by the prefix of their rows
};

}  // namespace openefs::metadata
