#include "host/setup/floating_addresses.h"

#include <net/if.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/name_cache.h"
#include "control/core/records/system_client.h"
#include "control/core/records/typed_records.h"
#include "control/health/status/front_end_list.h"
#include "host/connection/mount_line.h"
#include "host/setup/addresses.h"
#include "host/setup/start_roles.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"
#include "server/exports/host_addresses.h"
#include "server/exports/standby_zones.h"

namespace openefs {
namespace {

// With the wildcard, the advertised address tells which network the clients are in.
std::string InterfaceOfFrontEnd(const RoleConfig& config) {
  if (!IsAnyAddress(BoundHost(config))) return FindInterface(BoundHost(config));
  const ResolvedAddresses advertised = ResolveHostName(AdvertisedHost(config));
  for (const std::string& address : advertised.value_or(std::vector<std::string>())) {
    if (std::string interface = FindInterface(address); !interface.empty()) return interface;
  }
  const std::string only = FindOwnAddress("").value_or("");
  return FindInterface(
      only.empty() ? FindOwnAddress(config.metadata_nodes.front().address).value_or("") : only);
}

void WarnIfUnreachable(const pb::FrontEndsResult& list, const pb::EfsNetwork::Subnet& subnet,
                       Remarks& remarks) {
  const std::string why = control::WhyRangeIsUnreachable(list, subnet);
  if (!why.empty()) remarks.Note("warning: " + why + " See `openefs cluster add-subnet --help`.");
}

}  // namespace

// Subnets may be added later. But a front-end with an interface does not start without two
// capabilities, so it gets one in advance only where its unit can grant them.
std::string ChooseFloatingInterface(const HostOptions& options, const RoleConfig& front_end,
                                    bool has_subnets) {
  std::string interface = InterfaceOfFrontEnd(front_end);
  if (has_subnets || interface.empty()) return interface;
  return UnitsAreMeant(options) && nfs4::MakeInterfaceAddresses(interface).ok() ? interface : "";
}

std::string InterfaceAfterMove(const RoleConfig& front_end,
                               const std::vector<SubnetConfig>& subnets) {
  const std::string& configured = front_end.mount_target_interface;
  if (configured.empty()) return "";
  const std::string found = InterfaceOfFrontEnd(front_end);
  const auto leads_to_subnets = [&subnets](const std::string& interface) {
    return std::ranges::any_of(subnets, [&interface](const SubnetConfig& subnet) {
      return nfs4::IsOnLink(interface, subnet.cidr);
    });
  };
  const bool is_better = ::if_nametoindex(configured.c_str()) == 0 ||
                         (leads_to_subnets(found) && !leads_to_subnets(configured));
  return !found.empty() && is_better ? found : configured;
}

void ReportZonesWithoutFailover(const RoleConfig& front_end, const control::Network& network,
                                Remarks& remarks) {
  const std::string& interface = front_end.mount_target_interface;
  for (const control::Subnet& subnet : network.subnets) {
    const std::string& cidr = subnet.cidr.empty() ? subnet.ipv6_cidr : subnet.cidr;
    if (subnet.zone == front_end.az || nfs4::IsOnLink(interface, cidr)) continue;
    const std::string why = interface.empty() ? "it has no mount_target_interface"
                                              : cidr + " is outside the network of " + interface;
    remarks.Note(absl::StrCat("note: this host cannot take over the mount targets of ", subnet.zone,
                              " if that zone fails: ", why));
  }
}

absl::Status ReportZonesWithoutHolder(metadata::MetadataClient& client,
                                      const std::vector<control::ZoneSubnet>& subnets,
                                      Remarks& remarks) {
  pb::Operation operation;
  operation.mutable_list_front_ends()->set_without_clients(true);
  const auto listed = control::Execute(client, kSystemGroup, std::move(operation));
  if (!listed.ok()) return listed.status();
  for (const control::ZoneSubnet& subnet : subnets) {
    const auto holds = [&](const pb::FrontEnd& each) {
      return each.az() == subnet.zone && each.holds_addresses();
    };
    if (std::ranges::any_of(listed->front_ends().front_ends(), holds)) continue;
    remarks.Note(absl::StrCat(
        "note: no running front-end of ", subnet.zone,
        " takes floating addresses. Unless the range is static or behind a load balancer, set "
        "mount_target_interface in frontend.yaml there and run `openefs cluster restart`"));
  }
  return absl::OkStatus();
}

void WarnOfUnreachableRange(const RoleConfig& front_end, const std::vector<SubnetConfig>& subnets,
                            Remarks& remarks) {
  pb::FrontEndsResult list;
  pb::FrontEnd& own = *list.add_front_ends();
  own.set_az(front_end.az);
  for (const std::string& network : nfs4::NetworksOf(front_end.mount_target_interface))
    own.add_networks(network);
  for (const SubnetConfig& range : subnets) {
    pb::EfsNetwork::Subnet subnet;
    subnet.set_zone(range.az);
    metadata::SetRange(range.cidr, /*is_routed=*/false, subnet);
    WarnIfUnreachable(list, subnet, remarks);
  }
}

void WarnOfUnreachableRanges(metadata::MetadataClient& client, Remarks& remarks) {
  metadata::RecordStore records(&client);
  const auto network = control::ReadTyped<pb::EfsNetwork>(records, efs_keys::Network());
  if (!network.ok()) return;  // the command itself has succeeded, and status says it too
  const auto list = control::ListRunningFrontEnds(std::make_shared<StopSignal>(), client);
  for (const pb::EfsNetwork::Subnet& subnet : network->subnets())
    WarnIfUnreachable(list, subnet, remarks);
}

}  // namespace openefs
