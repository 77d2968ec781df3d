// How many lock ranges a file has, and how long they are. Ranges stand in the order of their
// starts, so the longest one says how far before an offset a search for overlaps has to begin.
//
// Only files with many ranges have this row. If it is there, it is exact.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace openefs::metadata {

// A range's span is its last offset less its first.
class RangeCounts {
 public:
  // Nothing: Encode cannot have made `value`.
  static std::optional<RangeCounts> Decode(absl::string_view value);
  std::string Encode() const;

  void Add(uint64_t span);
  // Of a range that was added.
  void Remove(uint64_t span);

  uint64_t Total() const;
  // No range has a greater span. The greatest one is more than half of this.
  uint64_t MostSpan() const;

  bool operator==(const RangeCounts&) const = default;

 private:
  size_t WidthsInUse() const;

  std::array<uint64_t, 65> by_width_{};  // of the span, in bits
};

}  // namespace openefs::metadata
