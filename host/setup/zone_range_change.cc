#include "host/setup/zone_range_change.h"

#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/address_pool.h"
#include "common/assign_or_return.h"
#include "control/core/records/system_client.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/added_subnets.h"
#include "control/core/resources/mount_target_moves.h"
#include "control/health/status/phrases.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs {
namespace {

using StrandedTargets = std::vector<std::pair<pb::EfsMountTarget, std::string>>;  // with new ranges

absl::StatusOr<StrandedTargets> FindStrandedTargets(metadata::RecordStore& records,
                                                    const ZoneRangeChange& change) {
  OPENEFS_ASSIGN_OR_RETURN(const control::Network network, control::ReadNetwork(records));
  OPENEFS_ASSIGN_OR_RETURN(const auto targets, control::ListTyped<pb::EfsMountTarget>(
                                                   records, efs_keys::AllMountTargets()));
  StrandedTargets stranded;
  for (const control::ZoneSubnet& range : change.subnets) {
    const IpFamily family = FamilyOf(range.cidr);
    const control::Subnet* const subnet = control::SubnetIn(network, range.zone);
    const std::string old = subnet == nullptr ? "" : control::RangeOf(*subnet, family);
    if (old.empty() || (old == range.cidr && !change.moves_mount_targets)) continue;
    const AddressPool pool(range.cidr);
    uint64_t in_zone = 0;
    for (const pb::EfsMountTarget& target : targets) {
      const std::string& address = metadata::AddressOf(target, family);
      if (target.zone() != range.zone || address.empty()) continue;
      ++in_zone;
      if (!pool.Contains(address)) stranded.emplace_back(target, range.cidr);
    }
    if (in_zone > pool.size()) {
      return absl::InvalidArgumentError(absl::StrCat(range.cidr, " is too small for the ",
                                                     control::Counted(in_zone, "mount target"),
                                                     " of ", range.zone));
    }
    if (change.replaces && (stranded.empty() || change.moves_mount_targets)) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        range.zone, " already has the subnet ", old,
        stranded.empty()
            ? ". To change it,"
            : ", with mount targets. They get new addresses, so unmount their clients and",
        " run `openefs cluster add-subnet ", control::AsShellWord(range.zone), "=", range.cidr,
        change.is_routed ? " --routed" : "", " --replace`"));
  }
  return stranded;
}

}  // namespace

absl::Status ChangeZoneRanges(metadata::MetadataClient& client, const ZoneRangeChange& change,
                              Remarks& remarks) {
  OPENEFS_RETURN_IF_ERROR(control::CheckNewSubnets({}, change.subnets));
  OPENEFS_ASSIGN_OR_RETURN(const pb::ClusterState state, control::GetClusterState(client));
  metadata::RecordStore records(&client);
  OPENEFS_ASSIGN_OR_RETURN(const StrandedTargets stranded, FindStrandedTargets(records, change));
  OPENEFS_RETURN_IF_ERROR(
      control::AddSubnets(records, state.map().cluster_id(), change.subnets,
                          {.replaces = change.replaces, .is_routed = change.is_routed}));
  std::map<std::string, std::string> new_ids;  // a mount target moves once for each family
  for (const auto& [target, cidr] : stranded) {
    std::string& id = new_ids.try_emplace(target.id(), target.id()).first->second;
    OPENEFS_ASSIGN_OR_RETURN(const pb::EfsMountTarget moved,
                             control::MoveMountTarget(records, target.account(), id, cidr));
    id = moved.id();
    const IpFamily family = FamilyOf(cidr);
    remarks.Say(absl::StrCat(target.file_system(), " moves from ",
                             metadata::AddressOf(target, family), " to ",
                             metadata::AddressOf(moved, family)));
  }
  return absl::OkStatus();
}

}  // namespace openefs
