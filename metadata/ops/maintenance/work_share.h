// How control nodes divide the rewrites of a group: files by hash, large files also by stripe, and
// shared blobs by id. Commits are safe under any overlap, so the nodes need not agree at all times.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/ids.h"
#include "common/limits.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

class WorkShare {
 public:
  // A multiple of every code's k, so that no wide blob is cut at a border.
  static constexpr uint64_t kStripeBytes = uint64_t{420} * kMaxIoBytes;

  // Without a share, the caller gets all the work.
  explicit WorkShare(const pb::WorkShare& share)
      : divided_(share.index() < share.count()),
        index_(divided_ ? share.index() : 0),
        count_(divided_ ? share.count() : 1),
        max_bytes_(divided_ ? std::clamp<uint64_t>(share.max_bytes(), 1, kMostShareBytes)
                            : kUndividedBytes) {}

  bool divided() const { return divided_; }
  uint64_t max_bytes() const { return max_bytes_; }

  bool Has(BlobId blob) const { return Spread(blob.high ^ blob.low) % count_ == index_; }
  bool Has(InodeId inode, uint64_t offset) const { return Next(inode, offset) == offset; }

  // The first offset of the share that is not below `offset`.
  uint64_t Next(InodeId inode, uint64_t offset) const {
    const uint64_t stripe = offset / kStripeBytes;
    const uint64_t ahead = (index_ + count_ - (Spread(inode) + stripe) % count_) % count_;
    return ahead == 0 ? offset : (stripe + ahead) * kStripeBytes;
  }
  static uint64_t EndOfStripe(uint64_t offset) {
    return (offset / kStripeBytes + 1) * kStripeBytes;
  }

 private:
  static constexpr uint64_t kUndividedBytes = 4 << 20;
  static constexpr uint64_t kMostShareBytes = 64 << 20;

  // Fibonacci hashing, which is the same in every process.
  static uint64_t Spread(uint64_t id) { return id * 0x9E37'79B9'7F4A'7C15 >> 32; }

  const bool divided_;
  const uint64_t index_;
  const uint64_t count_;
  const uint64_t max_bytes_;
};

}  // namespace openefs::metadata
