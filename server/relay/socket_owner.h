// Tells the kernel's NFS client from the programs of this host. Both ends are IPv4 sockets in this
// network namespace.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <istream>

#include "absl/status/status.h"

namespace openefs::relay {

// OK if root has created the connected socket at `source`, in the root cgroup as kernel threads do,
// or in the relay's own. An error says why not.
absl::Status CheckSocketOwner(const boost::asio::ip::tcp::endpoint& source,
                              const boost::asio::ip::tcp::endpoint& entrance);

// The fallback for kernels without sock_diag(7). `table` is /proc/net/tcp, which has no cgroups.
absl::Status CheckSocketOwnerInTable(std::istream& table,
                                     const boost::asio::ip::tcp::endpoint& source,
                                     const boost::asio::ip::tcp::endpoint& entrance);

}  // namespace openefs::relay
