// Groups replay entries of every feature version, but serve only the last two releases'.
#pragma once

#include <cstdint>

namespace openefs::metadata {

// That of release 0.3.0. A rolling upgrade starts from it (docs/operators/upgrading.md).
inline constexpr uint32_t kOldestServedRules = 30;

// The refusal of a group that has an older one.
inline constexpr char kAwaitsFinalization[] =
    "the cluster serves nobody until its upgrade is finalized: see `openefs cluster status`";

// The only job that runs until then.
inline constexpr char kFinalizeUpgradeJob[] = "finalize_upgrade";

}  // namespace openefs::metadata
