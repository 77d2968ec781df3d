// Rows changed in memory over those of an engine: found by their keys at once, and in key order for
// those who scan them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "metadata/kv/kv.h"

namespace openefs::metadata {

// The rows of `base` as `changes` leave them, which must stay as they are meanwhile.
std::unique_ptr<KvIterator> ScanBoth(std::unique_ptr<KvIterator> base, OrderedChanges changes);

// As KvSnapshot::Get.
inline bool CopyValue(const Change& row, std::string* value) {
  if (row.second.has_value()) *value = *row.second;
  return row.second.has_value();
}

// Puts `rows` in order, of which the first `sorted` are in order already.
template <typename Row, typename Less>
void SortTail(std::vector<Row>& rows, size_t sorted, Less less) {
  // So few are put into their places one by one; more are sorted and merged with the others.
  constexpr size_t kFew = 32;
  const auto tail = rows.begin() + static_cast<std::ptrdiff_t>(sorted);
  if (rows.size() - sorted > kFew) {
    std::sort(tail, rows.end(), less);
    return std::inplace_merge(rows.begin(), tail, rows.end(), less);
  }
  for (auto row = tail; row != rows.end(); ++row) {
    std::rotate(std::lower_bound(rows.begin(), row, *row, less), row, row + 1);
  }
}

// A row that came and went: whoever did not meet it need not hear of it.
inline bool NeverWas(const ChangedRow& row) { return row.unused_before && !row.second.has_value(); }

// A hash table of rows. Most are never scanned, and keeping all of them in order with each that is
// added costs several times as much as the look into the table; so the order is made when somebody
// asks for it, from what came since. Rows are named by their places, from 0 on.
class ChangeTable {
 public:
  static constexpr size_t kNone = SIZE_MAX;

  ChangeTable() = default;
  ChangeTable(const ChangeTable&) = delete;
  ChangeTable& operator=(const ChangeTable&) = delete;

  size_t size() const { return rows_.size(); }
  ChangedRow& at(size_t place) { return rows_[place]; }
  const ChangedRow& at(size_t place) const { return rows_[place]; }

  // kNone: there is no such row.
  size_t Find(absl::string_view key) const {
    if (index_.empty()) return kNone;  // a read has no changes, and need not hash its keys
    const auto found = index_.find(key);
    return found == index_.end() ? kNone : found->second;
  }

  // The row's place; it was added, without a value, if there was none.
  std::pair<size_t, bool> Add(std::string key);

  // Makes room to find so many rows in all.
  void Reserve(size_t rows) { index_.reserve(rows); }

  // The one added last goes.
  void RemoveLast();

  // Those in [begin, end).
  OrderedChanges Within(absl::string_view begin, absl::string_view end) const;

  // Everything; none is left.
  Changes Take();

 private:
  Changes rows_;
  absl::flat_hash_map<absl::string_view, size_t> index_;  // keys are those of `rows_`
  mutable OrderedChanges ordered_;                        // of the rows at the first so many places
};

}  // namespace openefs::metadata
