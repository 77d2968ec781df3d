// Issues a join token with the root key of the host that the command runs on.
#pragma once

#include "absl/status/statusor.h"
#include "cli/connection/cluster_connection.h"
#include "control/enrolment/join_tokens.h"

namespace openefs::cli {

// The token names the metadata nodes of `cluster`.
absl::StatusOr<control::JoinToken> IssueJoinToken(const ClusterLocation& location,
                                                  const ClusterConnection& cluster,
                                                  const control::TokenLimits& limits);

}  // namespace openefs::cli
