// Enrolment for a host that has the root key already, and so needs nobody to give it a token.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "control/cluster/enrolment/enrol.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Issues a token, enrols with it and revokes it. `client` speaks as a control node, `authority` is
// the roles' CA (PEM), and `members` are host:port of metadata nodes. Errors as CreateJoinToken and
// Enrol.
absl::StatusOr<Enrolled> EnrolByRootKey(metadata::MetadataClient& client,
                                        const SealingKey& root_key, const std::string& authority,
                                        const std::map<NodeId, std::string>& members,
                                        const HostRequest& request);

}  // namespace openefs::control
