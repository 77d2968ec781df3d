// Addresses on a real interface, in a network namespace that only the test's thread is in.
#include <arpa/inet.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <netinet/if_ether.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <chrono>
#include <cstdlib>
#include <set>
#include <thread>

#include <cstdio>
#include "server/exports/host_addresses.h"
#include "tests/common/wait.h"

namespace openefs::nfs4 {
namespace {

using Addresses = std::vector<std::string>;

std::set<std::string> AddressesOfHost() {
  ifaddrs* all = nullptr;
  REQUIRE(::getifaddrs(&all) == 0);
  std::set<std::string> found;
  for (const ifaddrs* each = all; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr || each->ifa_addr->sa_family != AF_INET) continue;
    found.insert(::inet_ntoa(reinterpret_cast<const sockaddr_in*>(each->ifa_addr)->sin_addr));
  }
  ::freeifaddrs(all);
  return found;
}

// What the other end of the cable hears: who says that it has an address.
std::set<std::string> Announced(int socket) {
  std::set<std::string> announced;
  ether_arp packet;
  while (::recv(socket, &packet, sizeof packet, MSG_DONTWAIT) >= ssize_t{sizeof packet}) {
    in_addr sender;
    std::copy_n(packet.arp_spa, sizeof sender, reinterpret_cast<uint8_t*>(&sender));
    const bool announces = std::equal(packet.arp_spa, packet.arp_spa + 4, packet.arp_tpa);
    if (announces) announced.insert(::inet_ntoa(sender));
  }
  return announced;
}

// This thread is alone in a network of its own, as long as this lives.
class OwnNetwork {
 public:
  ~OwnNetwork() {
    if (entered_) (void)::setns(before_, CLONE_NEWNET);
    ::close(before_);
  }
  bool entered() const { return entered_; }

 private:
  const int before_ = ::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
  const bool entered_ = ::unshare(CLONE_NEWNET) == 0;
};

TEST_CASE("an interface has the addresses that it is given until nobody renews them") {
  const OwnNetwork network;
  if (!network.entered()) {
    std::fputs("skipped: no permission to create a network namespace\n", stderr);
    std::_Exit(77);  // CTest reports a skip; Catch2 2 has none
  }
  REQUIRE(std::system("PATH=$PATH:/usr/sbin:/sbin; ip link add net0 type veth peer name net1 &&"
                      "ip link set net0 up && ip link set net1 up &&"
                      "ip address add 10.9.0.3/32 dev net0") == 0);
  const int listener = ::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(ETH_P_ARP));
  REQUIRE(listener >= 0);
  const auto host = MakeInterfaceAddresses("net0");
  REQUIRE(host.ok());
  // One is there already, and not because of this.
  CHECK((*host)->Take({"10.9.0.1", "10.9.0.2", "10.9.0.3"}) == Addresses{"10.9.0.1", "10.9.0.2"});
  CHECK(Announced(listener) == std::set<std::string>{"10.9.0.1", "10.9.0.2"});
  (*host)->Drop({"10.9.0.1"});
  CHECK(AddressesOfHost() == std::set<std::string>{"10.9.0.2", "10.9.0.3"});

  // What a process has left there that was killed, the next one takes over.
  const auto next = MakeInterfaceAddresses("net0");
  REQUIRE(next.ok());
  CHECK((*next)->Take({"10.9.0.2", "10.9.0.3"}) == Addresses{"10.9.0.2"});
  CHECK(Announced(listener) == std::set<std::string>{"10.9.0.2"});

  Addresses many;
  for (int i = 0; i < 5'000; ++i) {
    many.push_back("10.8." + std::to_string(i / 250) + "." + std::to_string(1 + i % 250));
  }
  CHECK((*host)->Take(many) == many);
  (*host)->Renew(many);
  CHECK(AddressesOfHost().size() == many.size() + 2);
  ::close(listener);

  // The kernel takes away what nobody renews, and nothing else.
  Await([&] { return AddressesOfHost().size() <= 1; }, {.max_pause_ms = 50});
  CHECK(AddressesOfHost() == std::set<std::string>{"10.9.0.3"});
}

TEST_CASE("floating IPv6 addresses are probed, announced, taken over and lost") {
  const OwnNetwork network;
  if (!network.entered()) {
    std::fputs("skipped: no permission to create a network namespace\n", stderr);
    std::_Exit(77);
  }
  const auto succeeds = [](const std::string& commands) {
    return std::system(("PATH=$PATH:/usr/sbin:/sbin; " + commands).c_str()) == 0;
  };
  const auto has = [&](const std::string& address) {
    return succeeds("ip -6 address show dev net0 | grep -q 'inet6 " + address + "/'");
  };
  // net1 stands for another machine, which has fd00::9 and an outdated entry for fd00::1.
  REQUIRE(succeeds(
      "ip link add net0 address 02:00:00:00:00:0a type veth peer name net1 &&"
      "ip link set net0 up && ip link set net1 up && ip address add fd00::3/128 dev net0 nodad &&"
      "ip address add fd00::9/64 dev net1 nodad &&"
      "ip neighbour add fd00::1 dev net1 lladdr 02:00:00:00:00:0b nud stale"));
  const auto host = MakeInterfaceAddresses("net0").value();
  Await([&] {
    host->Probe({"fd00::1", "fd00::9"});
    const Addresses heard = host->HeardAddresses();
    CHECK(std::ranges::count(heard, "fd00::1") == 0);
    return std::ranges::count(heard, "fd00::9") > 0;
  });

  CHECK(host->Take({"fd00::1", "fd00::2", "fd00::3", "10.9.0.1"}) ==
        Addresses{"fd00::1", "fd00::2", "10.9.0.1"});
  Await([&] { return succeeds("ip neighbour show fd00::1 dev net1 | grep -q 00:0a"); });
  // The host's own connections do not come from an address that may move.
  CHECK(
      succeeds("ip route add 2001:db8::/32 dev net0 &&"
               "ip route get 2001:db8::1 | grep -q 'src fd00::3 '"));

  const auto next = MakeInterfaceAddresses("net0").value();
  CHECK(next->Take({"fd00::2", "fd00::3"}) == Addresses{"fd00::2"});
  Await([&] { return !has("fd00::1") && !has("fd00::2"); }, {.max_pause_ms = 200});
  CHECK(has("fd00::3"));
}

TEST_CASE("an interface that is not there is named") {
  const auto none = MakeInterfaceAddresses("no-such0");
  REQUIRE_FALSE(none.ok());
  if (::geteuid() == 0) {
    CHECK(std::string(none.status().message())
              .starts_with("mount_target_interface no-such0: no such interface"));
  }
}

}  // namespace
}  // namespace openefs::nfs4
