// Keys of the records in proto/enrolment.proto, which lie beside those of efs_keys.h.
#pragma once

#include <string>

namespace openefs::enrolment_keys {

inline std::string JoinTokens() { return "join-token/"; }  // JoinTokenRecord
inline std::string JoinToken(const std::string& id) { return JoinTokens() + id; }

// Certificate and key of the authority by which the roles know each other, as PEM. None: it is that
// of efs_keys::TlsAuthority, or follows from the root key.
inline std::string RoleAuthority() { return "role-authority"; }

inline std::string TakenNodeIds() { return "taken-node-ids"; }  // TakenNodeIds

// NodeLocation. The node's name follows, such as "frontend/3".
inline std::string NodeLocations() { return "node-location/"; }
// Names of nodes, separated by spaces.
inline std::string RevokedNodes() { return "revoked-nodes"; }

}  // namespace openefs::enrolment_keys
