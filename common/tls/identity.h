// Who a process of a cluster is, as its certificate says: a SPIFFE id, the one URI among the
// certificate's names. SPIFFE is what other systems call their workloads by, so that a CA of one's
// own can make such certificates too.
//
//   spiffe://5f0c2e7a9b1d4c3e8f60718293a4b5c6/az-a/metadata/2
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/role.h"

namespace openefs::tls {

struct Identity {
  std::string cluster_id;  // 16 bytes
  std::string az;
  Role role = Role::kMetadata;
  NodeId node_id = 0;  // counted for each role; 0: a front-end or control node that was given none

  friend bool operator==(const Identity&, const Identity&) = default;
};

// For people: "metadata 2 of az-a", "a frontend of az-a".
std::string Describe(const Identity& identity);

// INVALID_ARGUMENT: the zone has other characters than letters, digits, '.', '-' and '_', or there
// is no cluster or zone.
absl::StatusOr<std::string> ToUri(const Identity& identity);

// INVALID_ARGUMENT: it is not such a URI.
absl::StatusOr<Identity> ParseUri(const std::string& uri);

}  // namespace openefs::tls
