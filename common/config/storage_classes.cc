#include "common/config/storage_classes.h"

#include <iterator>
#include "absl/algorithm/container.h"
#include "common/pool.h"

namespace openefs {

uint32_t StorageClassBits(const std::vector<std::string>& names) {
  uint32_t bits = 0;
  for (size_t i = 0; i < std::size(kStorageClassNames); ++i) {
    if (absl::c_linear_search(names, kStorageClassNames[i])) bits |= 1u << i;
  }
  return bits;
}

std::vector<std::string> StorageClassNames(uint32_t bits) {
  std::vector<std::string> names;
  for (size_t i = 0; i < std::size(kStorageClassNames); ++i) {
    if (bits == 0 || (bits >> i & 1) != 0) names.emplace_back(kStorageClassNames[i]);
  }
  return names;
}

}  // namespace openefs
