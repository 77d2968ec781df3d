// The health checks of addresses: whether clients can reach them, and who is let in.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "control/health/status/front_end_list.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/phrases.h"
#include "metadata/client/client_networks.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::control {

void HealthChecks::CheckOwnAddress() {
  const Observation::OwnHost& own = seen_.own_host;
  if (own.lost_address.empty()) return;
  Add(seen_.error.ok() ? Health::kDegraded : Health::kUnavailable, DataSafety::kSafe,
      absl::StrCat("This host no longer has the address ", own.lost_address,
                   ", on which its roles listen."),
      {"openefs cluster set-address " + (own.new_address.empty() ? "--help" : own.new_address),
       "unless the host gets the old address back"});
}

void HealthChecks::CheckMountAddresses() {
  for (const pb::EfsNetwork::Subnet& subnet : seen_.network.subnets()) {
    const std::string why = WhyRangeIsUnreachable(seen_.front_ends, subnet);
    if (why.empty()) continue;
    Add(Health::kDegraded, DataSafety::kSafe, why,
        {"openefs cluster add-subnet --help",
         "give the zone unused addresses of that network with --replace; if a router leads to "
         "the range, repeat it with --routed"});
  }
  const std::set<std::string> conflicts = ConflictingAddresses(seen_.front_ends);
  for (const pb::EfsMountTarget& target : seen_.conflicting_targets) {
    std::string move = "openefs mount-target create " + target.file_system();
    if (!target.access_point().empty()) move += " --access-point " + target.access_point();
    move += AccountOptionOf(target.account());
    std::vector<std::string> addresses = metadata::AddressesOf(target);
    std::erase_if(addresses, [&](const auto& address) { return !conflicts.contains(address); });
    Degrade(absl::StrCat("Mount target ", target.id(), " is not served, because another machine ",
                         "has its address ", absl::StrJoin(addresses, " and "), "."),
            {move, "it takes another address; keep DHCP and other machines out of the range"});
  }
}

void HealthChecks::CheckLapsedAddresses() {
  for (const pb::FrontEnd& front_end : seen_.front_ends.front_ends()) {
    if (front_end.lapsed_addresses() == 0 && front_end.repeated_lapses() == 0) continue;
    const std::string what = front_end.repeated_lapses() == 0
                                 ? "has lost the addresses of its mount targets"
                                 : absl::StrCat("has lost the addresses of its mount targets ",
                                                front_end.repeated_lapses(), " times in a row");
    Degrade(absl::StrCat("The front-end on ", front_end.host(), " in ", front_end.az(), " ", what,
                         ", because its heartbeats are answered too late. Its clients wait."),
            {"journalctl -e -u 'openefs-*'",
             absl::StrCat("on ", front_end.host(), "; check its load and network")});
  }
}

void HealthChecks::CheckOpenFileSystems() {
  const auto serves_nfs = [](const pb::FrontEnd& each) { return !each.tunnel_only(); };
  if (seen_.client_networks && seen_.client_networks->empty() &&
      std::ranges::any_of(seen_.front_ends.front_ends(), serves_nfs)) {
    Advise("The hosts are in no private network, so the cluster has no client networks.",
           {"openefs cluster set --help", "name them with --client-networks"});
  }
  const std::set<std::string>& open = seen_.open_file_systems;
  if (open.empty()) return;
  Advise(absl::StrCat("Clients of every network can mount ", absl::StrJoin(open, ", "), "."),
         {absl::StrCat("openefs fs update ", *open.begin(), " --client-networks-only"),
          absl::StrCat(
              open.size() > 1 ? "and likewise the others; " : "",
              "it cuts off the clients outside the client networks (",
              metadata::NetworksText(seen_.client_networks.value_or(std::vector<std::string>())),
              ")")});
}

}  // namespace openefs::control
