// Changed rows in memory, with every value that they have had. One thread at a time adds versions,
// while any number read the rows as they were at an earlier number. Nothing is ever removed: the
// owner begins a new table instead, and the old one goes with its last reader.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <vector>

#include "absl/strings/string_view.h"
#include "common/mutex.h"
#include "metadata/kv/kv.h"

namespace openefs::metadata {

class VersionedRows {
 public:
  // Readers must not look at `unused_before` and `is_newest`, which the writer may change.
  struct Version : ChangedRow {
    Version(ChangedRow row, uint64_t number) : ChangedRow(std::move(row)), number(number) {}

    bool is_newest = true;  // of its row
    const uint64_t number;
    const Version* older = nullptr;
  };

  // Beyond so many rows it takes longer and longer to find one.
  explicit VersionedRows(size_t capacity);

  // ---- the writer

  // Numbers never fall. A reader may ask for a number once all its versions are added.
  Version& Add(ChangedRow change, uint64_t number);
  // In the order in which they were added.
  std::deque<Version>& versions() { return versions_; }
  size_t rows() const { return rows_.size(); }
  size_t capacity() const { return buckets_.size() / 2; }

  // ---- any thread

  // The row's newest version that is not beyond `number`, or null. It takes no lock.
  const Version* Find(absl::string_view key, uint64_t number) const;
  // The same of all rows in [begin, end), or of all there are. The elements are Versions.
  OrderedChanges Within(absl::string_view begin, absl::string_view end, uint64_t number) const;
  OrderedChanges All(uint64_t number) const;

 private:
  struct Row {
    const Version* At(uint64_t number) const;

    absl::string_view key;  // of its first version
    size_t hash = 0;
    std::atomic<Version*> newest = nullptr;
    Row* next_in_bucket = nullptr;
    const Row* added_before = nullptr;
  };

  Row* FindRow(absl::string_view key, size_t hash) const;
  void AddRow(Version* first, size_t hash);
  bool MayHaveAny(absl::string_view begin, absl::string_view end) const;
  void Order() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(order_mu_);

  // The writer alone uses the containers. Readers reach their elements by pointers.
  std::deque<Version> versions_;
  std::deque<Row> rows_;

  std::vector<std::atomic<Row*>> buckets_;  // a power of two
  std::atomic<const Row*> last_added_ = nullptr;
  std::array<std::atomic<bool>, 256> has_tag_{};

  // Most rows are never scanned, so they are put in order only when somebody asks.
  mutable Mutex order_mu_;
  mutable std::vector<const Row*> ordered_ ABSL_GUARDED_BY(order_mu_);
  mutable const Row* last_ordered_ ABSL_GUARDED_BY(order_mu_) = nullptr;
};

}  // namespace openefs::metadata
