// Settings by which a simulation is made to run longer.
#pragma once

#include <cstdint>
#include <cstdlib>

namespace openefs {

inline uint64_t NumberFromEnvironment(const char* name, uint64_t otherwise) {
  const char* value = std::getenv(name);
  return value == nullptr ? otherwise : std::strtoull(value, nullptr, 10);
}

}  // namespace openefs
