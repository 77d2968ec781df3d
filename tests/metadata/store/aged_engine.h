// RocksDB as a large, old and sick store has it, at a scale that a test reaches: tiny tables on
// several levels, most of them closed, a cold cache, and reads that fail. Compactions meet failed
// reads too. Everything follows from the seed.
//
// A read that reports its error is repeated, as it would be after the node's restart. A read that
// swallows its error hands wrong rows to the test.
#pragma once

#include <cstdint>
#include <memory>

#include "metadata/kv/kv.h"

namespace openefs::metadata {

struct AgedEngine {
  // What the engine has been through, so that a test can require it.
  struct Coverage {
    int levels = 0;  // the most that had several tables at once
    int cache_misses = 0;
    int failed_reads = 0;
    int failed_compactions = 0;
  };

  // The engine makes no checkpoints, and must not outlive this object.
  std::unique_ptr<KvEngine> Open(uint32_t seed);
  void RequireCoverage() const;

  Coverage coverage;
};

}  // namespace openefs::metadata
