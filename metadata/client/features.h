// What callers may ask of a cluster, by the version of the rules that its system group reports.
#pragma once

#include <cstdint>
#include "metadata/rules.h"

namespace openefs::metadata {

constexpr bool HasPlacedGroups(uint32_t rules) { return rules >= kRulesPlacedGroups; }

}  // namespace openefs::metadata
