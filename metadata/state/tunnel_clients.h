// One NFS client for each TLS tunnel of a host.
//
// Linux sends the same owner id and verifier through all its tunnels. If two mounts got the same
// client id, both would use the first tunnel, which efs-utils stops with the first mount. So the
// stored owner id of a tunnel is the host's, followed by a random suffix.
#pragma once

#include <optional>
#include <string>

#include "metadata/state/context.h"
#include "proto/metadata.pb.h"
#include "proto/records.pb.h"

namespace openefs::metadata {

// The owner id under which the request's client is, or will be, stored.
std::string ChooseOwnerId(OperationContext& context, const pb::ExchangeId& request);

// A client that is asked to reclaim answers with EXCHANGE_ID, on a connection that may never have
// carried its session, and through any front-end. So the question is logged, and a host's tunnels
// are asked one at a time. False: the client is not in doubt, or it is not its turn.
bool AskTunnelToReclaim(OperationContext& context, uint64_t client_id);

// Removes the clients that the host of a newly confirmed tunnel had before it rebooted (RFC 8881
// 18.35.4 case 5). Those beyond the entry's budget are left to the next mount or to their leases.
// Sets `clash` if they belong to another host with the same name. The caller writes `client`.
void RemoveEarlierBoots(OperationContext& context, pb::ClientRecord* client,
                        std::optional<pb::NameClash>* clash);

}  // namespace openefs::metadata
