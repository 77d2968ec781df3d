// The blobs of a group while its store is checked: what their records say and what refers to them.
#pragma once

#include <compare>
#include <cstdint>

#include "metadata/fsck/reporter.h"
#include "metadata/fsck/sorter.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

class BlobTable {
 public:
  // What refers to a blob.
  enum class Holder : uint16_t {
    kExtent,      // `place` is its offset
    kVersion,     // `place` is its snapshot
    kUnreported,  // it counts, but its tree is known not to fit together
  };

  explicit BlobTable(Reporter* reporter) : references_(reporter) {}

  // Reads the records, and the queues against them.
  void Load(const KvSnapshot& snapshot, Reporter* reporter);

  void Refer(const pb::BlobExtent& extent, Holder holder, FileSystemId fs, InodeId inode,
             uint64_t place);

  // Once every extent was counted.
  void CompareCounts(const KvSnapshot& snapshot, Reporter* reporter);

 private:
  struct Reference {
    uint64_t high = 0;  // of the blob's id
    uint64_t low = 0;
    FileSystemId fs = 0;
    InodeId inode = 0;
    uint64_t place = 0;
    uint32_t length = 0;  // of the blob
    Holder holder = Holder::kExtent;
    uint16_t tracked = 0;

    BlobId blob() const { return {high, low}; }
    auto operator<=>(const Reference&) const = default;
  };
  static void ReportMisfit(const Reference& reference, Reporter* reporter);
  void CompareCount(BlobId id, const pb::BlobRecord& record, Reporter* reporter);
  void CheckCollectQueue(const KvSnapshot& snapshot, Reporter* reporter);
  void CheckRepairQueue(const KvSnapshot& snapshot, Reporter* reporter);
  void CheckRepairOrder(const KvSnapshot& snapshot, Reporter* reporter);
  void CheckBackReferences(const KvSnapshot& snapshot, Reporter* reporter);
  void CheckRelocationQueue(const KvSnapshot& snapshot, Reporter* reporter);

  // By the records.
  uint64_t back_references_ = 0;
  uint64_t relocations_ = 0;
  Sorter<Reference> references_;
};

}  // namespace openefs::metadata
