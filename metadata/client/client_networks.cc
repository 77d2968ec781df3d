#include "metadata/client/client_networks.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/ip_range.h"

namespace openefs::metadata {

std::vector<std::string> ClientNetworksOf(const pb::EfsSettings& settings,
                                          const pb::HostNetworks& hosts) {
  std::vector<std::string> blocks;
  const auto add = [&](const std::string& block) {
    if (AnyContains(blocks, block)) return;
    std::erase_if(blocks, [&](const std::string& each) { return AnyContains({block}, each); });
    blocks.push_back(block);
  };
  for (const std::string& block : settings.named_client_networks()) add(block);
  if (settings.host_networks_excluded()) return blocks;
  for (const pb::HostNetworks::Network& network : hosts.networks()) add(network.cidr());
  return blocks;
}

absl::Status CheckClientNetworks(const pb::EfsSettings& settings, const pb::HostNetworks& hosts,
                                 const std::string& address) {
  const auto is_named = [&](const std::string& block) { return AnyContains({block}, address); };
  if (std::ranges::any_of(settings.named_client_networks(), is_named) ||
      (!settings.host_networks_excluded() &&
       std::ranges::any_of(hosts.networks(), is_named, &pb::HostNetworks::Network::cidr)))
    return absl::OkStatus();
  return absl::PermissionDeniedError(absl::StrCat(
      "it is in no client network; if it is yours, run `openefs cluster set --add-client-networks ",
      address.substr(0, address.find('%')), "`"));
}

bool AnyContains(const std::vector<std::string>& blocks, const std::string& inner) {
  const auto range = IpRange::Parse(inner.substr(0, inner.find('%')));
  return range && std::ranges::any_of(blocks, [&](const std::string& block) {
           const auto outer = IpRange::Parse(block);
           return outer && outer->Contains(*range);
         });
}

bool IsLoopback(const std::string& inner) { return AnyContains({"127.0.0.0/8", "::1"}, inner); }

std::string NetworksText(const std::vector<std::string>& blocks) {
  return blocks.empty() ? "none" : absl::StrJoin(blocks, ", ");
}

}  // namespace openefs::metadata
