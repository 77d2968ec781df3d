// The clusters with which accounts may replicate. Only operators change them, so that API callers
// cannot make a control node connect to an address of their choice.
#pragma once

#include <string>

#include "control/core/resources/action.h"
#include "control/file_systems/replication/peer_client.h"

namespace openefs::control {

// Calls the peer to verify the credentials and to learn its identity. Replaces the endpoint and
// the credentials of an existing peer, if they lead to the same cluster and account.
absl::Status AddPeerCluster(metadata::RecordStore& records, const SealingKey* root_key,
                            const Network& network, pb::EfsPeer peer,
                            const Credentials& credentials);

// FAILED_PRECONDITION: a replication uses it.
absl::Status RemovePeerCluster(metadata::RecordStore& records, const std::string& account,
                               const std::string& region);

// The region name under which the account knows that cluster; empty: it is no peer.
absl::StatusOr<std::string> FindPeerRegion(metadata::RecordStore& records,
                                           const std::string& account,
                                           const pb::PeerIdentity& identity);

}  // namespace openefs::control
