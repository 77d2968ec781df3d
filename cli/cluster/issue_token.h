// Issues a join token with the root key of the host that the command runs on, and hands it over.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "control/cluster/enrolment/join_tokens.h"
#include "host/connection/cluster_connection.h"

namespace openefs::cli {

// The token names the metadata nodes of `cluster`.
absl::StatusOr<control::JoinToken> IssueJoinToken(const ClusterLocation& location,
                                                  const ClusterConnection& cluster,
                                                  const control::TokenLimits& limits);

// The command for a new host, without its options. The token goes through a pipe, because every
// user of that host can see a command's arguments.
std::string JoinCommand(const control::JoinToken& token);

// From standard input, or asked for at a terminal.
absl::StatusOr<std::string> ReadJoinToken();

}  // namespace openefs::cli
