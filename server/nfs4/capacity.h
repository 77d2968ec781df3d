// What `df` shows inside a quota.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "proto/metadata.pb.h"

namespace openefs::nfs4 {

struct Capacity {
  uint64_t total = 0;
  uint64_t free = 0;
  uint64_t available = 0;
};

// That of the innermost quota that limits the dimension. An outer one may leave less available.
inline std::optional<Capacity> QuotaCapacity(const pb::Attributes& attributes,
                                             int64_t (pb::QuotaAmount::*dimension)() const) {
  std::optional<Capacity> capacity;
  for (const pb::QuotaStatus& quota : attributes.quotas()) {
    const auto limit = static_cast<uint64_t>((quota.record().limit().*dimension)());
    const auto used = static_cast<uint64_t>((quota.account().used().*dimension)());
    if (limit == 0) continue;
    const uint64_t left = limit - std::min(used, limit);
    if (!capacity.has_value()) capacity = Capacity{limit, left, left};
    capacity->available = std::min(capacity->available, left);
  }
  return capacity;
}

}  // namespace openefs::nfs4
