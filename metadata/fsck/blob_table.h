// The blobs of a group while its store is checked: what their records say and what refers to them.
#pragma once

#include <vector>

#include "metadata/fsck/reporter.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

class BlobTable {
 public:
  // Reads the records, and the queues against them.
  void Load(const KvSnapshot& snapshot, Reporter* reporter);

  // An extent that refers to a blob. False: there is no such record of that length.
  [[nodiscard]] bool Refer(const pb::BlobExtent& extent);

  // Once every extent was counted.
  void CompareCounts(Reporter* reporter) const;

 private:
  struct Entry {
    BlobId id;
    uint32_t length = 0;
    uint32_t unmatched = 0;  // tracked rows by the record, less those counted, modulo 2^32
    uint64_t said = 0;       // references by the record
    uint64_t counted = 0;
  };
  Entry* Find(BlobId id);
  void CheckCollectQueue(const KvSnapshot& snapshot, Reporter* reporter);
  void CheckRepairQueue(const KvSnapshot& snapshot, Reporter* reporter);
  void CheckRepairOrder(const KvSnapshot& snapshot, Reporter* reporter);
  void CheckBackReferences(const KvSnapshot& snapshot, Reporter* reporter);
  void CheckRelocationQueue(const KvSnapshot& snapshot, Reporter* reporter);

  // By the records.
  uint64_t back_references_ = 0;
  uint64_t relocations_ = 0;
  std::vector<Entry> entries_;  // by id
};

}  // namespace openefs::metadata
