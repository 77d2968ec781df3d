// One connection of the kernel's NFS client, joined to one connection to a front-end.
//
// A link never changes its front-end. It closes, and the kernel connects again and repeats what was
// not answered; the session makes that safe. So the relay reads no RPC record and keeps no request.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "server/relay/cluster.h"
#include "server/relay/router.h"

namespace openefs::relay {

// Runs on the socket's executor, until either side ends or a better route is ready.
boost::asio::awaitable<void> RunLink(boost::asio::ip::tcp::socket kernel, Target target,
                                     Router* router);

}  // namespace openefs::relay
