// What callers may ask of a cluster, by the version of the rules that its system group reports.
#pragma once

#include <cstdint>
#include "metadata/rules.h"

namespace openefs::metadata {

constexpr bool HasMaintenance(uint32_t rules) { return rules >= kRulesMaintenance; }
constexpr bool HasPlacedGroups(uint32_t rules) { return rules >= kRulesPlacedGroups; }
constexpr bool HasInodeLeases(uint32_t rules) { return rules >= kRulesInodeLeases; }
constexpr bool HasNfsProbes(uint32_t rules) { return rules >= kRulesNfsProbes; }

// What front-ends and holders of job leases say of their build (`known_rules`). The first builds
// with placed groups say 1, and earlier ones 0.
inline constexpr uint32_t kKnownRules = kNewestRules;

// Whether a build that says so finds every file system of a cluster with these rules.
constexpr bool FindsFileSystems(uint32_t known_rules, uint32_t rules) {
  if (rules >= kRulesStaleOrphans) return known_rules >= kRulesStaleOrphans;
  if (rules >= kRulesFencedCopies) return known_rules >= kRulesFencedCopies;
  if (rules >= kRulesSnapshots) return known_rules >= kRulesSnapshots;
  if (rules >= kRulesShards) return known_rules >= kRulesShards;
  if (rules >= kRulesMigration) return known_rules >= kRulesMigration;
  return !HasPlacedGroups(rules) || known_rules != 0;
}

}  // namespace openefs::metadata
