// The rows that were written and read last, in front of an engine: a write-back cache.
//
// A write waits in memory, because the log has it. So a row that changes with every entry reaches
// the engine seldom, and one that comes and goes never. What reaches the engine is always the state
// after one of the writes.
//
// A snapshot costs two pointers. It writes nothing, does not wait while the engine is written, and
// is not disturbed by a write. The applier, steps and reads all use it.
#pragma once

#include <cstddef>
#include <memory>

#include "metadata/kv/kv.h"

namespace openefs::metadata {

// How much may wait in memory. Beyond it the writer hands all of it to the engine.
struct WriteBackLimits {
  // Writing so many takes the applier a millisecond or two.
  size_t rows = 4096;
  // Of all values that those rows have had; mostly inline data.
  size_t bytes = size_t{4} << 20;
};

// Nobody else may write to `inner`. Snapshots must not outlive the result. Rows that `inner`
// refuses go on waiting, and the writer hears of the error.
std::unique_ptr<KvEngine> WithRowCache(std::unique_ptr<KvEngine> inner,
                                       WriteBackLimits limits = {});

}  // namespace openefs::metadata
