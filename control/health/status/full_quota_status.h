// What status and notices say about quotas that are filling.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "metadata/client/record_store.h"

namespace openefs::control {

inline constexpr char kAlmostFullQuotasTopic[] = "quotas/almost-full";
inline constexpr char kFullQuotasTopic[] = "quotas/full";

// The quotas of all file systems at one level.
struct FillingQuotas {
  uint64_t count = 0;
  uint64_t grown_ms = 0;  // when another last reached the level; 0: all have had room since
  // Of the file systems that have grown last: "/users/ann and 3 others in home".
  std::vector<std::string> examples;
  std::string list_command;  // for the first of those
};

struct FullQuotaStatus {
  FillingQuotas almost_full;
  FillingQuotas full;
};

// Blocks.
absl::StatusOr<FullQuotaStatus> ReadFullQuotaStatus(metadata::RecordStore& records);

}  // namespace openefs::control
