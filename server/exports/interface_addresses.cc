// HostAddresses by rtnetlink (rtnetlink(7)). The kernel keeps the lifetimes, so that an address
// goes also where this process is killed, hangs, or has lost the cluster.
#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/if_packet.h>
#include <linux/rtnetlink.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/if_ether.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>
#include <utility>

#include "common/ip_range.h"
#include "common/log.h"
#include "server/exports/host_addresses.h"
#include "server/exports/neighbor_discovery.h"
#include "server/exports/owned_socket.h"

namespace openefs::nfs4 {
namespace {

// Messages to the kernel in one call. Each may be answered with an error, and the answers must fit
// into the socket's buffer.
constexpr size_t kBatch = 100;
constexpr size_t kMaxAddressMessageBytes = 96;  // what PutAddress writes for IPv6

bool IsIpv6(const std::string& address) { return FamilyOf(address) == IpFamily::kIpv6; }

class InterfaceAddresses final : public HostAddresses {
 public:
  explicit InterfaceAddresses(std::string interface) : interface_(std::move(interface)) {}

  // What is wrong with the interface or with the rights of this process.
  absl::Status Open() {
    if (kernel_.fd() < 0) return Failure("netlink");
    if (packets_.fd() < 0) return Failure("packets cannot be sent (CAP_NET_RAW)");
    if (::if_nametoindex(interface_.c_str()) == 0) return Failure("no such interface");
    // Dropping what nobody has asks for the right to drop, and for nothing else.
    const int refused = Send(RTM_DELADDR, 0, {"192.0.2.1"}).error;  // RFC 5737: for documentation
    if (refused != EPERM) return absl::OkStatus();
    errno = refused;
    return Failure("this process may not add addresses (CAP_NET_ADMIN)");
  }

  bool IsReachable() override {
    ifreq request{};
    interface_.copy(request.ifr_name, sizeof request.ifr_name - 1);
    if (::ioctl(packets_.fd(), SIOCGIFFLAGS, &request) != 0) return false;
    constexpr int kCarries = IFF_UP | IFF_RUNNING;
    return (request.ifr_flags & kCarries) == kCarries;
  }

  std::vector<std::string> Take(const std::vector<std::string>& addresses) override {
    // A process that was here before may have left them.
    std::vector<std::string> left = addresses;
    std::erase_if(left, [this](const auto& each) { return IsIpv6(each) && !IsFloating(each); });
    Drop(left);
    const Outcome outcome = Send(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, addresses);
    std::vector<std::string> taken;
    std::copy_if(addresses.begin(), addresses.end(), std::back_inserter(taken),
                 [&](const std::string& address) { return !outcome.refused.contains(address); });
    Announce(taken);
    SayWhyNot(outcome.error == EEXIST ? 0 : outcome.error);
    return taken;
  }

  void Renew(const std::vector<std::string>& addresses) override {
    SayWhyNot(Send(RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, addresses).error);
  }

  // IPv4 addresses of others have another label and stay.
  void Drop(const std::vector<std::string>& addresses) override { Send(RTM_DELADDR, 0, addresses); }

  // RFC 5227 2.3: whoever knows the address learns at which host it is now.
  void Announce(const std::vector<std::string>& addresses) override {
    Broadcast(addresses, /*claims=*/true);
  }

  void Probe(const std::vector<std::string>& addresses) override {
    Broadcast(addresses, /*claims=*/false);
  }

  std::vector<std::string> HeardAddresses() override {
    constexpr size_t kMostPackets = 10'000;  // more than the socket's buffer holds
    std::vector<std::string> heard =
        neighbors_.HeardAddresses(::if_nametoindex(interface_.c_str()));
    ether_arp packet = {};
    while (heard.size() < kMostPackets &&
           ::recv(packets_.fd(), &packet, sizeof packet, MSG_DONTWAIT) > 0) {
      char text[INET_ADDRSTRLEN] = {};
      heard.emplace_back(::inet_ntop(AF_INET, packet.arp_spa, text, sizeof text));
    }
    return heard;
  }

 private:
  // RFC 5227 2.1.1: a probe is an announcement without the sender's address.
  void Broadcast(const std::vector<std::string>& addresses, bool claims) {
    sockaddr_ll self = {};
    self.sll_family = AF_PACKET;
    self.sll_protocol = htons(ETH_P_ARP);
    self.sll_ifindex = static_cast<int>(::if_nametoindex(interface_.c_str()));
    socklen_t length = sizeof self;
    const bool bound =
        ::bind(packets_.fd(), reinterpret_cast<sockaddr*>(&self), length) == 0 &&
        ::getsockname(packets_.fd(), reinterpret_cast<sockaddr*>(&self), &length) == 0;
    if (!bound || self.sll_hatype != ARPHRD_ETHER) return;  // where nobody asks for addresses
    sockaddr_ll everybody = self;
    std::memset(everybody.sll_addr, 0xff, ETH_ALEN);
    for (const std::string& address : addresses) {
      if (IsIpv6(address)) {
        claims ? neighbors_.Announce(self, address) : neighbors_.Probe(self, address);
        continue;
      }
      ether_arp packet = Announcement(self.sll_addr, address);
      if (!claims) std::memset(packet.arp_spa, 0, sizeof packet.arp_spa);
      // One that is lost is said again soon.
      (void)::sendto(packets_.fd(), &packet, sizeof packet, 0,
                     reinterpret_cast<const sockaddr*>(&everybody), sizeof everybody);
    }
  }

  struct Outcome {
    std::set<std::string> refused;
    int error = 0;  // of one of them; EEXIST only if there is no other
  };

  absl::Status Failure(const std::string& what) const {
    return absl::FailedPreconditionError("mount_target_interface " + interface_ + ": " + what +
                                         ": " + std::strerror(errno));
  }

  static ether_arp Announcement(const uint8_t* hardware, const std::string& address) {
    ether_arp packet = {};
    packet.ea_hdr.ar_hrd = htons(ARPHRD_ETHER);
    packet.ea_hdr.ar_pro = htons(ETH_P_IP);
    packet.ea_hdr.ar_hln = ETH_ALEN;
    packet.ea_hdr.ar_pln = sizeof(in_addr);
    packet.ea_hdr.ar_op = htons(ARPOP_REQUEST);
    std::memcpy(packet.arp_sha, hardware, ETH_ALEN);
    ::inet_pton(AF_INET, address.c_str(), packet.arp_spa);
    ::inet_pton(AF_INET, address.c_str(), packet.arp_tpa);
    return packet;
  }

  // The kernel's own duplicate detection would refuse an address that the last holder still has.
  // Without a preferred lifetime, the address is not the source of this host's own connections.
  static void PutIpv6Address(unsigned interface, const std::string& address, nlmsghdr* message) {
    in6_addr value = {};
    ::inet_pton(AF_INET6, address.c_str(), &value);
    auto* about = static_cast<ifaddrmsg*>(mnl_nlmsg_put_extra_header(message, sizeof(ifaddrmsg)));
    about->ifa_family = AF_INET6;
    about->ifa_index = interface;
    mnl_attr_put(message, IFA_LOCAL, sizeof value, &value);
    if (message->nlmsg_type == RTM_GETADDR) return;
    about->ifa_prefixlen = 128;
    mnl_attr_put_u32(message, IFA_FLAGS, IFA_F_NODAD | IFA_F_NOPREFIXROUTE);
    const ifa_cacheinfo lifetime = {0, kLifetimeSeconds, 0, 0};
    mnl_attr_put(message, IFA_CACHEINFO, sizeof lifetime, &lifetime);
  }

  // IPv6 addresses have no label. The host has this one as PutIpv6Address gives it.
  bool IsFloating(const std::string& address) const {
    alignas(nlmsghdr) char buffer[1 << 10] = {};
    nlmsghdr* message = mnl_nlmsg_put_header(buffer);
    message->nlmsg_type = RTM_GETADDR;
    message->nlmsg_flags = NLM_F_REQUEST;
    PutIpv6Address(::if_nametoindex(interface_.c_str()), address, message);
    if (::send(kernel_.fd(), buffer, message->nlmsg_len, 0) < 0 ||
        ::recv(kernel_.fd(), buffer, sizeof buffer, MSG_DONTWAIT) <= 0 ||
        message->nlmsg_type != RTM_NEWADDR)
      return false;
    const auto* about = static_cast<const ifaddrmsg*>(mnl_nlmsg_get_payload(message));
    constexpr int kOurs = IFA_F_NODAD | IFA_F_DEPRECATED;
    return (about->ifa_flags & (kOurs | IFA_F_PERMANENT)) == kOurs;
  }

  void PutAddress(unsigned interface, const std::string& address, nlmsghdr* message) const {
    if (IsIpv6(address)) return PutIpv6Address(interface, address, message);
    in_addr value = {};
    ::inet_pton(AF_INET, address.c_str(), &value);
    auto* about = static_cast<ifaddrmsg*>(mnl_nlmsg_put_extra_header(message, sizeof(ifaddrmsg)));
    about->ifa_family = AF_INET;
    about->ifa_prefixlen = 32;
    about->ifa_index = interface;
    mnl_attr_put_u32(message, IFA_LOCAL, value.s_addr);
    mnl_attr_put_u32(message, IFA_ADDRESS, value.s_addr);
    mnl_attr_put_strz(message, IFA_LABEL, label_.c_str());
    const ifa_cacheinfo lifetime = {kLifetimeSeconds, kLifetimeSeconds, 0, 0};
    mnl_attr_put(message, IFA_CACHEINFO, sizeof lifetime, &lifetime);
  }

  Outcome Send(uint16_t type, uint16_t flags, const std::vector<std::string>& addresses) {
    const unsigned interface = ::if_nametoindex(interface_.c_str());
    Outcome outcome;
    for (size_t begin = 0; begin < addresses.size(); begin += kBatch) {
      const size_t end = std::min(addresses.size(), begin + kBatch);
      alignas(nlmsghdr) char batch[kBatch * kMaxAddressMessageBytes] = {};
      size_t bytes = 0;
      for (size_t i = begin; i < end; ++i) {
        nlmsghdr* message = mnl_nlmsg_put_header(batch + bytes);
        message->nlmsg_type = type;
        message->nlmsg_flags = NLM_F_REQUEST | flags;
        message->nlmsg_seq = static_cast<uint32_t>(i);
        PutAddress(interface, addresses[i], message);
        bytes += message->nlmsg_len;
      }
      // All of it is done when this returns, and what was refused has an answer.
      if (::send(kernel_.fd(), batch, bytes, 0) < 0) {
        outcome.error = errno;
        outcome.refused.insert(addresses.begin() + begin, addresses.begin() + end);
      }
      ReadErrors(addresses, &outcome);
    }
    return outcome;
  }

  void ReadErrors(const std::vector<std::string>& addresses, Outcome* outcome) const {
    alignas(nlmsghdr) char buffer[16 << 10];
    ssize_t bytes = 0;
    while ((bytes = ::recv(kernel_.fd(), buffer, sizeof buffer, MSG_DONTWAIT)) > 0) {
      auto left = static_cast<int>(bytes);
      for (auto* message = reinterpret_cast<nlmsghdr*>(buffer); mnl_nlmsg_ok(message, left);
           message = mnl_nlmsg_next(message, &left)) {
        const int error = -static_cast<const nlmsgerr*>(mnl_nlmsg_get_payload(message))->error;
        if (message->nlmsg_type != NLMSG_ERROR || error == 0) continue;
        if (message->nlmsg_seq < addresses.size()) {
          outcome->refused.insert(addresses[message->nlmsg_seq]);
        }
        if (outcome->error == 0 || outcome->error == EEXIST) outcome->error = error;
      }
    }
  }

  // Once for each reason.
  void SayWhyNot(int error) {
    if (error != 0 && error != last_error_) {
      Log(LogLevel::kError, "server.no_addresses",
          {{"interface", interface_}, {"why", std::strerror(error)}});
    }
    last_error_ = error;
  }

  const std::string interface_;
  // Who has put an address there: "eth0:efs" in `ip address show`.
  const std::string label_ = interface_.substr(0, IFNAMSIZ - sizeof ":efs") + ":efs";
  const OwnedSocket kernel_{AF_NETLINK, SOCK_RAW, NETLINK_ROUTE};
  const OwnedSocket packets_{AF_PACKET, SOCK_DGRAM, 0};  // receives ARP from the first broadcast on
  const NeighborDiscovery neighbors_;
  int last_error_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<HostAddresses>> MakeInterfaceAddresses(
    const std::string& interface) {
  auto addresses = std::make_unique<InterfaceAddresses>(interface);
  if (absl::Status status = addresses->Open(); !status.ok()) return status;
  return addresses;
}

}  // namespace openefs::nfs4
