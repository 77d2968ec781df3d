#include "metadata/schema/range_counts.h"

#include <bit>
#include <numeric>

#include "common/check.h"
#include "metadata/schema/keys.h"

namespace openefs::metadata {

std::optional<RangeCounts> RangeCounts::Decode(absl::string_view value) {
  RangeCounts counts;
  const size_t widths = value.size() / sizeof(uint64_t);
  if (value.size() % sizeof(uint64_t) != 0 || widths > counts.by_width_.size()) return std::nullopt;
  KeyReader reader(value);
  for (size_t width = 0; width < widths; ++width) counts.by_width_[width] = reader.U64();
  return counts;
}

std::string RangeCounts::Encode() const {
  std::string value;
  const size_t widths = WidthsInUse();
  for (size_t width = 0; width < widths; ++width) value += EncodeU64(by_width_[width]);
  return value;
}

void RangeCounts::Add(uint64_t span) { ++by_width_[std::bit_width(span)]; }

void RangeCounts::Remove(uint64_t span) {
  uint64_t& count = by_width_[std::bit_width(span)];
  OPENEFS_CHECK(count > 0);
  --count;
}

uint64_t RangeCounts::Total() const {
  return std::accumulate(by_width_.begin(), by_width_.end(), uint64_t{0});
}

uint64_t RangeCounts::MostSpan() const {
  const size_t widths = WidthsInUse();
  return widths <= 1 ? 0 : UINT64_MAX >> (by_width_.size() - widths);
}

size_t RangeCounts::WidthsInUse() const {
  size_t widths = by_width_.size();
  while (widths > 0 && by_width_[widths - 1] == 0) --widths;
  return widths;
}

}  // namespace openefs::metadata
