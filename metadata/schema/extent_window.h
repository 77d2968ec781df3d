// The extents in a short range of a file, and who else uses their data. A job that copies shared
// data for one file stores it twice, so such data is relocated for all at once (relocation.h).
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "metadata/schema/extents.h"

namespace openefs::metadata {

// In doubt, data counts as shared. The rows that are read, a few times kMaxExtentsPerEntry, do not
// count against the operation's limit.
class ExtentWindow {
 public:
  ExtentWindow(const Transaction& txn, FileSystemId fs, InodeId inode, const pb::InodeRecord& file,
               uint64_t begin, uint64_t end);

  // Whole extents that overlap the range and are not dead.
  const std::vector<Extent>& extents() const { return extents_; }
  // Earlier than asked if the range has more than kMaxExtentsPerEntry.
  uint64_t end() const { return end_; }

  // Whether replacing the extents would leave any of their bytes, or a pack, in use.
  bool HasOtherUsers() const;

  // These take one of `extents`.

  bool HasOtherUsers(const Extent& extent) const;
  // Another file, a version or another range of this file refers to its blob. Never of a pack:
  // like inline data, a packed extent is merged and changes its class alone.
  bool SharesBlob(const Extent& extent) const;
  // The file uses less than kLeastLivePercent of its blob.
  bool UsesLittleOfBlob(const Extent& extent) const;

 private:
  struct BlobUse {
    uint64_t references = 0;  // by anybody
    uint64_t rows = 0;        // of this file, in and near the range
    uint64_t bytes = 0;
    std::map<uint64_t, uint64_t> ranges;  // of the blob: begin by end
    bool is_repeated = false;             // two rows have the same bytes
  };
  void Count(const Extent& extent, const pb::InodeRecord& file);

  const Transaction& txn_;
  const FileSystemId fs_;
  const InodeId inode_;
  const uint64_t snapshot_;  // the newest one; 0: none has the file
  const bool is_transferring_;
  uint64_t end_;
  std::vector<Extent> extents_;
  std::map<BlobId, BlobUse> uses_;
};

}  // namespace openefs::metadata
