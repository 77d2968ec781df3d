#include "cli/cluster/zone_range_change.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/output/safe_printf.h"
#include "common/address_pool.h"
#include "common/assign_or_return.h"
#include "control/records/system_client.h"
#include "control/records/typed_records.h"
#include "control/resources/added_subnets.h"
#include "control/resources/mount_target_moves.h"
#include "control/status/phrases.h"
#include "metadata/rules.h"
#include "proto/efs_keys.h"

namespace openefs::cli {
namespace {

using StrandedTargets = std::vector<std::pair<pb::EfsMountTarget, std::string>>;  // with new ranges

absl::StatusOr<StrandedTargets> FindStrandedTargets(metadata::RecordStore& records,
                                                    const ZoneRangeChange& change) {
  OPENEFS_ASSIGN_OR_RETURN(const control::Network network, control::ReadNetwork(records));
  OPENEFS_ASSIGN_OR_RETURN(const auto targets, control::ListTyped<pb::EfsMountTarget>(
                                                   records, efs_keys::AllMountTargets()));
  StrandedTargets stranded;
  for (const control::ZoneSubnet& range : change.subnets) {
    const control::Subnet* const old = control::SubnetIn(network, range.zone);
    if (old == nullptr || (old->cidr == range.cidr && !change.moves_mount_targets)) continue;
    const AddressPool pool(range.cidr);
    uint64_t in_zone = 0;
    for (const pb::EfsMountTarget& target : targets) {
      if (target.zone() != range.zone) continue;
      ++in_zone;
      if (!pool.Contains(target.address())) stranded.emplace_back(target, range.cidr);
    }
    if (in_zone > pool.size()) {
      return absl::InvalidArgumentError(absl::StrCat(range.cidr, " is too small for the ",
                                                     control::Counted(in_zone, "mount target"),
                                                     " of ", range.zone));
    }
    if (change.replaces && (stranded.empty() || change.moves_mount_targets)) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        range.zone, " already has the subnet ", old->cidr,
        stranded.empty()
            ? ". To change it,"
            : ", with mount targets. They get new addresses, so unmount their clients and",
        " run `openefs cluster add-subnet ", control::AsShellWord(range.zone), "=", range.cidr,
        change.is_routed ? " --routed" : "", " --replace`"));
  }
  return stranded;
}

}  // namespace

absl::Status ChangeZoneRanges(metadata::MetadataClient& client, const ZoneRangeChange& change) {
  OPENEFS_RETURN_IF_ERROR(control::CheckNewSubnets({}, change.subnets));
  OPENEFS_ASSIGN_OR_RETURN(const pb::ClusterState state, control::GetClusterState(client));
  const bool can_change = state.rules() >= metadata::kRulesChangedSubnets;
  if (!can_change && (change.moves_mount_targets || change.is_routed))
    return absl::FailedPreconditionError("this needs `openefs cluster upgrade` first");
  metadata::RecordStore records(&client);
  OPENEFS_ASSIGN_OR_RETURN(const StrandedTargets stranded, FindStrandedTargets(records, change));
  OPENEFS_RETURN_IF_ERROR(control::AddSubnets(
      records, state.map().cluster_id(), change.subnets,
      {.replaces = can_change && change.replaces, .is_routed = change.is_routed}));
  for (const auto& [target, cidr] : stranded) {
    OPENEFS_ASSIGN_OR_RETURN(
        const pb::EfsMountTarget moved,
        control::MoveMountTarget(records, target.account(), target.id(), cidr));
    SafePrintf("%s moves from %s to %s\n", target.file_system(), target.address(), moved.address());
  }
  return absl::OkStatus();
}

}  // namespace openefs::cli
