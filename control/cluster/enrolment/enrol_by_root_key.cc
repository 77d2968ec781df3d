#include "control/cluster/enrolment/enrol_by_root_key.h"

#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "control/cluster/enrolment/join_tokens.h"
#include "control/cluster/enrolment/revocation.h"

namespace openefs::control {
namespace {

// Enough to ask every member in turn.
constexpr int64_t kOwnTokenMs = int64_t{10} * 60'000;

}  // namespace

absl::StatusOr<Enrolled> EnrolByRootKey(metadata::MetadataClient& client,
                                        const SealingKey& root_key, const std::string& authority,
                                        const std::map<NodeId, std::string>& members,
                                        const HostRequest& request) {
  metadata::RecordStore records(&client);
  OPENEFS_ASSIGN_OR_RETURN(const calls::NodeNames revoked, ReadRevokedNodes(records));
  std::vector<std::string> addresses;
  for (const auto& [id, address] : members) {
    if (!revoked.contains({Role::kMetadata, id})) addresses.push_back(address);
  }
  OPENEFS_ASSIGN_OR_RETURN(const JoinToken token,
                           CreateJoinToken(client, root_key, authority, std::move(addresses),
                                           {.lasts_ms = kOwnTokenMs}));
  absl::StatusOr<Enrolled> enrolled = Enrol(token, request);
  RevokeJoinToken(client, token.id).IgnoreError();  // it ends soon anyway
  return enrolled;
}

}  // namespace openefs::control
