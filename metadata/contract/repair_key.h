// What the keys of the repair queue (ListRepairs) tell whoever walks through it.
#pragma once

#include <algorithm>
#include <string>

namespace openefs::metadata {

// A key ends with the blob's id, whose first 2 of 16 bytes are the placement group. Before it
// stands which fragments are missing.
inline constexpr size_t kBlobWithinGroupBytes = 14;

// The `after` of ListRepairs that passes over all blobs of the same placement group that miss the
// same fragments as the blob of `key`.
inline std::string BehindAllLike(std::string key) {
  key.resize(key.size() - std::min(key.size(), kBlobWithinGroupBytes));
  return key;
}

}  // namespace openefs::metadata
