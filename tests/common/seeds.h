// Which seeds a simulation runs.
#pragma once

#include <numeric>
#include <vector>

#include "tests/common/environment.h"

namespace openefs {

// OPENEFS_FROM replaces the first seed, and OPENEFS_SEEDS their number.
inline int FirstSeed(int usual) {
  return static_cast<int>(NumberFromEnvironment("OPENEFS_FROM", usual));
}

inline std::vector<int> SeedsToRun(int first, int count) {
  std::vector<int> seeds(NumberFromEnvironment("OPENEFS_SEEDS", count));
  std::iota(seeds.begin(), seeds.end(), FirstSeed(first));
  return seeds;
}

}  // namespace openefs
