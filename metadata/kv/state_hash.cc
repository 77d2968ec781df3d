#include "metadata/kv/state_hash.h"

#include "common/crc64.h"

namespace openefs::metadata {
namespace {

// Every bit of the result depends on all of them: sums of what a CRC gives would let two changes
// that are exchanged for each other pass.
uint64_t Mix(uint64_t z) {
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
  z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
  return z ^ (z >> 31);
}

uint64_t HashOfChange(absl::string_view key, const std::optional<std::string>& value) {
  // Both lengths in front, so that no two changes read the same. A deletion differs from every
  // value by its length.
  const uint64_t value_bytes = value.has_value() ? value->size() + 1 : 0;
  uint64_t hash = Crc64(static_cast<uint64_t>(key.size()) << 32 | value_bytes);
  hash = Crc64(key, hash);
  if (value.has_value()) hash = Crc64(*value, hash);
  return Mix(hash);
}

}  // namespace

uint64_t ExtendStateHash(uint64_t hash, uint64_t index, const Transaction& txn, size_t mark) {
  uint64_t sum = 0;  // whatever the order of the changes
  txn.VisitChangesSince(
      mark, [&sum](absl::string_view key, const auto& value) { sum += HashOfChange(key, value); });
  return Crc64(sum, Crc64(index, hash));
}

}  // namespace openefs::metadata
