// What ARP does for floating IPv4 addresses, for those of IPv6: RFC 4861 and 4862.
#pragma once

#include <linux/if_packet.h>
#include <netinet/in.h>

#include <string>
#include <vector>

#include "server/exports/owned_socket.h"

namespace openefs::nfs4 {

// One thread. It needs CAP_NET_RAW. A message that cannot be sent is lost, as on the wire.
class NeighborDiscovery {
 public:
  NeighborDiscovery();

  // `link` has the index and the hardware address of an Ethernet interface.

  // An unsolicited advertisement: whoever knows the address learns at which host it is now.
  void Announce(const sockaddr_ll& link, const std::string& address) const;
  // A solicitation without a source, as in duplicate address detection. An owner advertises to all.
  void Probe(const sockaddr_ll& link, const std::string& address) const;

  // The addresses that were advertised on this interface since the last call.
  std::vector<std::string> HeardAddresses(unsigned interface) const;

 private:
  const OwnedSocket frames_{AF_PACKET, SOCK_DGRAM, 0};
  const OwnedSocket advertisements_{AF_INET6, SOCK_RAW, IPPROTO_ICMPV6};
};

}  // namespace openefs::nfs4
