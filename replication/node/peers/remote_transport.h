// The transport over common/calls, for who brings the streams himself; all others take it from
// transport.h.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "common/calls/channel.h"
#include "common/ids.h"
#include "replication/node/interface/transport.h"

namespace openefs::replication {

// Connects to a node in the background, as calls::MakeChannel does; `handlers` serve what the peer
// asks back.
using Connect = std::function<std::shared_ptr<calls::Channel>(
    NodeId peer, const std::string& address, std::shared_ptr<const calls::Handlers> handlers)>;

// As the other one in transport.h.
std::unique_ptr<Transport> MakeRemoteTransport(calls::Server* server, NodeId self,
                                               const std::map<NodeId, std::string>& addresses,
                                               Connect connect);

}  // namespace openefs::replication
