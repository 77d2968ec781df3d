#include "control/core/pipeline/transfer_memory.h"

#include <algorithm>
#include <utility>

#include "common/mutex.h"
#include "common/resource_limits.h"

namespace openefs::control {
namespace {

struct TransferMemory {
  static TransferMemory& Get() {
    static auto& memory = *new TransferMemory;
    return memory;
  }

  const uint64_t limit = TransferMemoryBytes();
  Mutex mu;
  uint64_t claimed ABSL_GUARDED_BY(mu) = 0;
  uint64_t refused_claims ABSL_GUARDED_BY(mu) = 0;
};

}  // namespace

uint64_t TransferMemoryBytes() {
  static const uint64_t bytes = FitToMemoryLimit(uint64_t{256} << 20, 4);
  return bytes;
}

MemoryClaim::~MemoryClaim() {
  TransferMemory& memory = TransferMemory::Get();
  MutexLock lock(memory.mu);
  memory.claimed -= bytes_;
  if (was_refused_) --memory.refused_claims;
}

bool MemoryClaim::TryGrow(uint64_t bytes) {
  TransferMemory& memory = TransferMemory::Get();
  MutexLock lock(memory.mu);
  const uint64_t share = memory.limit / std::max<uint64_t>(memory.refused_claims, 1);
  if (bytes_ > 0 && (memory.claimed + bytes > memory.limit || bytes_ + bytes > share)) {
    if (!std::exchange(was_refused_, true)) ++memory.refused_claims;
    return false;
  }
  memory.claimed += bytes;
  bytes_ += bytes;
  return true;
}

void MemoryClaim::Grow(uint64_t bytes) {
  TransferMemory& memory = TransferMemory::Get();
  MutexLock lock(memory.mu);
  memory.claimed += bytes;
  bytes_ += bytes;
}

void MemoryClaim::Shrink(uint64_t bytes) {
  TransferMemory& memory = TransferMemory::Get();
  MutexLock lock(memory.mu);
  memory.claimed -= bytes;
  bytes_ -= bytes;
}

}  // namespace openefs::control
