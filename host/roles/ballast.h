// A preallocated file in a node's directory, which holds a part of its reserve. Another program
// cannot take that space, and the node gives it up once the disk is full, so it can start and free
// more.
#pragma once

#include <cstdint>
#include <string>

#include "common/periodic_worker.h"

namespace openefs {

class Ballast {
 public:
  // Before the node opens its directory. It takes a quarter of the reserve, but at most
  // `max_bytes`.
  Ballast(std::string directory, uint64_t reserve_bytes, uint64_t max_bytes);

  // What the node still has to keep free.
  uint64_t remaining_reserve() const { return reserve_bytes_ - bytes_; }

 private:
  void Tend() const;

  const std::string directory_;
  const uint64_t reserve_bytes_;
  const uint64_t bytes_;
  PeriodicWorker worker_;
};

}  // namespace openefs
