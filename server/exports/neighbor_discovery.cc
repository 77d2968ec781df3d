#include "server/exports/neighbor_discovery.h"

#include <arpa/inet.h>
#include <net/ethernet.h>
#include <netinet/icmp6.h>
#include <netinet/ip6.h>

#include <cstdint>
#include <cstring>
#include <string_view>

namespace openefs::nfs4 {
namespace {

// RFC 4861 7.1: receivers drop other values, which a router may have forwarded.
constexpr uint8_t kNeighborHopLimit = 255;

in6_addr ParseIpv6(const char* text) {
  in6_addr address = {};
  ::inet_pton(AF_INET6, text, &address);
  return address;
}

template <typename Struct>
std::string WireBytesOf(const Struct& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

// RFC 1071, for an even number of bytes. The result is in the byte order of the input.
uint16_t InternetChecksum(std::string_view bytes) {
  uint32_t sum = 0;
  for (size_t i = 0; i < bytes.size(); i += sizeof(uint16_t)) {
    uint16_t word = 0;
    std::memcpy(&word, &bytes[i], sizeof word);
    sum += word;
  }
  while (sum > UINT16_MAX) sum = (sum & UINT16_MAX) + (sum >> 16);
  return static_cast<uint16_t>(~sum);
}

// A raw ICMPv6 socket cannot send from the unspecified address, so the IPv6 header is written here.
void SendToGroup(int socket, sockaddr_ll link, const in6_addr& source, const in6_addr& group,
                 std::string message) {
  // RFC 8200 8.1
  const std::string pseudo_header = WireBytesOf(source) + WireBytesOf(group) +
                                    WireBytesOf(htonl(static_cast<uint32_t>(message.size()))) +
                                    WireBytesOf(htonl(IPPROTO_ICMPV6));
  const uint16_t checksum = InternetChecksum(pseudo_header + message);
  std::memcpy(&message[offsetof(icmp6_hdr, icmp6_cksum)], &checksum, sizeof checksum);
  ip6_hdr header = {};
  header.ip6_flow = htonl(6U << 28);  // the version
  header.ip6_plen = htons(static_cast<uint16_t>(message.size()));
  header.ip6_nxt = IPPROTO_ICMPV6;
  header.ip6_hlim = kNeighborHopLimit;
  header.ip6_src = source;
  header.ip6_dst = group;
  const std::string packet = WireBytesOf(header) + message;
  // RFC 2464 7: 33:33 and the last four bytes of the group.
  link.sll_protocol = htons(ETH_P_IPV6);
  link.sll_addr[0] = link.sll_addr[1] = 0x33;
  std::memcpy(&link.sll_addr[2], &group.s6_addr[12], 4);
  (void)::sendto(socket, packet.data(), packet.size(), 0, reinterpret_cast<const sockaddr*>(&link),
                 sizeof link);
}

}  // namespace

NeighborDiscovery::NeighborDiscovery() {
  icmp6_filter filter = {};
  ICMP6_FILTER_SETBLOCKALL(&filter);
  ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &filter);
  const int on = 1;
  // These fail only if the kernel has no IPv6, and then the host gets no such address either.
  (void)::setsockopt(advertisements_.fd(), IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter);
  (void)::setsockopt(advertisements_.fd(), IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof on);
}

// RFC 4861 7.2.6
void NeighborDiscovery::Announce(const sockaddr_ll& link, const std::string& address) const {
  nd_neighbor_advert advertisement = {};
  advertisement.nd_na_type = ND_NEIGHBOR_ADVERT;
  advertisement.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
  advertisement.nd_na_target = ParseIpv6(address.c_str());
  const nd_opt_hdr option = {ND_OPT_TARGET_LINKADDR, 1};  // of 8 bytes
  const std::string hardware(reinterpret_cast<const char*>(link.sll_addr), ETH_ALEN);
  SendToGroup(frames_.fd(), link, advertisement.nd_na_target, ParseIpv6("ff02::1"),
              WireBytesOf(advertisement) + WireBytesOf(option) + hardware);
}

// RFC 4862 5.4.2
void NeighborDiscovery::Probe(const sockaddr_ll& link, const std::string& address) const {
  nd_neighbor_solicit solicitation = {};
  solicitation.nd_ns_type = ND_NEIGHBOR_SOLICIT;
  solicitation.nd_ns_target = ParseIpv6(address.c_str());
  // RFC 4291 2.7.1: the solicited-node group ends with the last three bytes of the address.
  in6_addr group = ParseIpv6("ff02::1:ff00:0");
  std::memcpy(&group.s6_addr[13], &solicitation.nd_ns_target.s6_addr[13], 3);
  SendToGroup(frames_.fd(), link, in6addr_any, group, WireBytesOf(solicitation));
}

std::vector<std::string> NeighborDiscovery::HeardAddresses(unsigned interface) const {
  constexpr int kMostPackets = 10'000;  // more than the socket's buffer holds
  std::vector<std::string> heard;
  for (int i = 0; i < kMostPackets; ++i) {
    nd_neighbor_advert advertisement = {};
    iovec buffer = {&advertisement, sizeof advertisement};
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(in6_pktinfo))] = {};
    msghdr message = {.msg_iov = &buffer,
                      .msg_iovlen = 1,
                      .msg_control = control,
                      .msg_controllen = sizeof control};
    const ssize_t bytes = ::recvmsg(advertisements_.fd(), &message, MSG_DONTWAIT);
    if (bytes < 0) break;
    in6_pktinfo arrival = {};
    if (const cmsghdr* const first = CMSG_FIRSTHDR(&message))
      std::memcpy(&arrival, CMSG_DATA(first), sizeof arrival);
    if (bytes != sizeof advertisement || advertisement.nd_na_type != ND_NEIGHBOR_ADVERT ||
        arrival.ipi6_ifindex != interface)
      continue;
    char text[INET6_ADDRSTRLEN] = {};
    heard.emplace_back(::inet_ntop(AF_INET6, &advertisement.nd_na_target, text, sizeof text));
  }
  return heard;
}

}  // namespace openefs::nfs4
