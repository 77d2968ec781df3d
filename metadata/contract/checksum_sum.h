// The sums of metadata/contract/tree_checksum.h are integers modulo a Mersenne prime.
#pragma once

#include <cstddef>
#include <cstdint>

namespace openefs::metadata {

inline constexpr uint64_t kChecksumModulus = (uint64_t{1} << 61) - 1;
inline constexpr size_t kChecksumKeyBytes = 16;

constexpr uint64_t AddChecksums(uint64_t a, uint64_t b) { return (a + b) % kChecksumModulus; }

}  // namespace openefs::metadata
