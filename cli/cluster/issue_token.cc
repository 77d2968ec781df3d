#include "cli/cluster/issue_token.h"

#include <unistd.h>

#include <iomanip>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "cli/input/passphrase.h"
#include "common/assign_or_return.h"
#include "common/calls/revocation_list.h"
#include "common/config/role_config.h"
#include "common/files.h"
#include "control/cluster/enrolment/revocation.h"
#include "host/connection/find_root_key.h"

namespace openefs::cli {

absl::StatusOr<control::JoinToken> IssueJoinToken(const ClusterLocation& location,
                                                  const ClusterConnection& cluster,
                                                  const control::TokenLimits& limits) {
  if (location.config.empty()) {
    return absl::FailedPreconditionError(
        "no host can join `openefs dev`: name a cluster of hosts by --config");
  }
  if (cluster.security == nullptr) {
    return absl::FailedPreconditionError(
        "this cluster uses plaintext connections, so hosts cannot join with a token: see "
        "certificates in docs/operators/keys.md");
  }
  metadata::RecordStore records(cluster.client.get());
  const absl::StatusOr<RootKeyPtr> root_key = FindRootKey(location, records);
  if (!root_key.ok()) return root_key.status();
  if (*root_key == nullptr) return absl::FailedPreconditionError("the cluster has no root key");
  // A new host has no revocation list, and would show its token to a revoked node.
  const absl::StatusOr<calls::NodeNames> revoked = control::ReadRevokedNodes(records);
  if (!revoked.ok()) return revoked.status();
  std::vector<std::string> members;
  for (const RoleAddress& node : cluster.metadata_nodes) {
    if (!revoked->contains({Role::kMetadata, node.node_id})) members.push_back(node.address);
  }
  const absl::StatusOr<RoleConfig> config = LoadRoleConfig(Role::kControl, location.config);
  if (!config.ok()) return config.status();
  const absl::StatusOr<std::string> authority = ReadSmallFile(config->cluster_ca);
  if (!authority.ok()) return authority.status();
  return control::CreateJoinToken(*cluster.client, **root_key, *authority, members, limits);
}

std::string JoinCommand(const control::JoinToken& token) {
  return "echo " + token.ToString() + " | openefs cluster join";
}

absl::StatusOr<std::string> ReadJoinToken() {
  constexpr int kMaxTokenBytes = 64 << 10;
  std::string token;
  if (::isatty(STDIN_FILENO) != 0) {
    OPENEFS_ASSIGN_OR_RETURN(token, AskSecret("Join token"));
  } else {
    std::cin >> std::setw(kMaxTokenBytes) >> token;
  }
  absl::StripAsciiWhitespace(&token);
  if (!token.empty()) return token;
  return absl::InvalidArgumentError(
      "standard input has no join token: run `echo TOKEN | openefs cluster join ...`");
}

}  // namespace openefs::cli
