// Sums by key, for comparing them with counters that are stored in the order of those keys. It
// takes the memory of two sorters, however many keys there are.
#pragma once

#include <compare>
#include <cstdint>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "metadata/fsck/reporter.h"
#include "metadata/fsck/sorter.h"

namespace openefs::metadata {

// Add everything, then take the keys in ascending order.
class Tally {
 public:
  struct Key {
    uint64_t id = 0;
    uint64_t minor = 0;
    auto operator<=>(const Key&) const = default;
  };
  // Modulo 2^64.
  struct Sums {
    uint64_t first = 0;
    uint64_t second = 0;
    auto operator<=>(const Sums&) const = default;
  };
  using Visitor = absl::FunctionRef<void(Key, Sums)>;

  explicit Tally(Reporter* reporter);

  void Add(Key key, Sums sums);

  // Zero if nothing was added. Smaller keys that were not taken go to `passed`.
  Sums Take(Key key, Visitor passed);
  Sums Take(Key key);
  // One of these comes last: only then is all that was read from a disk verified.
  void TakeRest(Visitor passed);
  void Finish();

 private:
  struct Addend {
    Key key;
    Sums sums;
    auto operator<=>(const Addend&) const = default;
  };

  void Flush();
  void EndAdding();
  Sums TakeFront(Key key);

  const size_t most_recent_;
  // Keys repeat, so most additions end here.
  absl::flat_hash_map<std::pair<uint64_t, uint64_t>, Sums> recent_;
  Sorter<Addend> addends_;
  bool is_sorted_ = false;
};

}  // namespace openefs::metadata
