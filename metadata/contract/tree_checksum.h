// Verifies that an untrusted stream turns a consistent tree into another one, in constant space and
// across shards. It is an incremental multiset hash: a sum of keyed hashes.
//
// Every fact that one row states about others is added once and subtracted once. For example, each
// name adds hash(inode, generation, type), and the inode subtracts it `nlink` times. A row that
// goes takes its terms back. So the sum over all shards is zero if the new tree is consistent.
// Otherwise it is zero with a probability of 2^-61, because the sender does not know the key.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>

#include "metadata/contract/change_rows.h"

namespace openefs::metadata {

// `sign` is 1 for a row that comes, and -1 for one that goes.
class TreeChecksum {
 public:
  // Without a key it does nothing.
  TreeChecksum(FileSystemId fs, std::string key, uint64_t sum)
      : fs_(fs), key_(std::move(key)), sum_(sum) {}

  void CountInode(InodeId id, const pb::InodeRecord& record, int64_t sign);
  void CountEntry(const ChangeKey& key, const pb::DirentRecord& entry, int64_t sign);
  void CountXattr(const ChangeKey& key, size_t value_bytes, int64_t sign);
  // Positive for extents that come, and negative for what their inode announces.
  void CountData(InodeId id, int64_t bytes);

  uint64_t sum() const { return sum_; }

 private:
  enum class Fact : char { kEntry, kLink, kPlace, kContents, kStripe, kXattrs, kData };

  // Each of up to four amounts gets its own word of the fact's hash.
  void Add(Fact fact, std::initializer_list<uint64_t> numbers, absl::string_view name,
           std::initializer_list<uint64_t> amounts, int64_t sign);

  const FileSystemId fs_;
  const std::string key_;
  uint64_t sum_;
};

}  // namespace openefs::metadata
