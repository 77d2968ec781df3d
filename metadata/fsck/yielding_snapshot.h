// A snapshot for a check that takes hours. An open iterator of RocksDB keeps every table and write
// buffer of its moment, although compactions have replaced them; the snapshot alone keeps only the
// rows that have changed since. So the iterators of this one let go from time to time.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "metadata/kv/kv.h"

namespace openefs::metadata {

// One thread.
class YieldingSnapshot final : public KvSnapshot {
 public:
  explicit YieldingSnapshot(const KvSnapshot* snapshot) : snapshot_(*snapshot) {}

  bool Get(absl::string_view key, std::string* value) const override {
    return snapshot_.Get(key, value);
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override;

  // Closes the iterators below all scans. Each scan keeps its row, and seeks at its next step.
  void Yield();

 private:
  class Iterator;

  const KvSnapshot& snapshot_;
  mutable std::set<Iterator*> iterators_;
};

}  // namespace openefs::metadata
