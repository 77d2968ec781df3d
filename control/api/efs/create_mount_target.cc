#include <algorithm>
#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/describe.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/feature_version.h"
#include "control/api/efs/keep_access.h"
#include "control/api/efs/mount_target_addresses.h"
#include "control/api/efs/resources.h"
#include "control/api/efs/security_groups.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {
namespace {

const Subnet* FindSubnet(const Call& call) {
  const std::vector<Subnet>& subnets = call.services.network.subnets;
  const std::string id = call.input.Text("SubnetId");
  const auto found = std::find_if(subnets.begin(), subnets.end(),
                                  [&](const Subnet& subnet) { return subnet.id == id; });
  return found == subnets.end() ? nullptr : &*found;
}

std::optional<ApiError> CheckZone(const pb::EfsFileSystem& file_system, const Subnet& subnet) {
  if (file_system.zone().empty() || file_system.zone() == subnet.zone) return std::nullopt;
  return ApiError{
      400,
      "AvailabilityZonesMismatch",
      absl::StrCat("File system '", file_system.id(), "' is in Availability Zone ",
                   file_system.zone(), " only, but the subnet is in ", subnet.zone, "."),
      {}};
}

std::optional<ApiError> CheckPlace(const Call& call, const pb::EfsFileSystem& file_system,
                                   const std::string& access_point, const Subnet& subnet) {
  if (!IsAvailable(call, file_system)) return NotAvailable(file_system);
  if (file_system.restoring()) {
    if (auto error = RequireFeature(call, metadata::kMountTargetsOfCopies)) return error;
  }
  if (auto error = CheckZone(file_system, subnet)) return error;
  const std::string place = efs_keys::MountTargetIn(file_system.id(), access_point, subnet.zone);
  if (call.records.FindText(place).empty()) return std::nullopt;
  const std::string what =
      access_point.empty() ? "File system '" + file_system.id() : "Access point '" + access_point;
  return ApiError{
      409,
      "MountTargetConflict",
      absl::StrCat(what, "' has a mount target in Availability Zone ", subnet.zone, " already."),
      {}};
}

// Beyond EFS: the address leads to one access point, also in clear text.
std::variant<std::string, ApiError> CountAtAccessPoint(const Call& call,
                                                       const std::string& file_system) {
  if (!call.input.Has("AccessPointId")) return "";
  const std::string id = call.input.Text("AccessPointId");
  auto access_point = FindAccessPoint(call, id);
  if (!access_point || access_point->file_system() != file_system) return AccessPointNotFound(id);
  access_point->set_mount_targets(access_point->mount_targets() + 1);
  Store(call, *access_point);
  return access_point->id();
}

pb::EfsMountTarget NewMountTarget(const Call& call, const std::string& file_system,
                                  const Subnet& subnet) {
  pb::EfsMountTarget mount_target;  // a front-end of the zone makes it available
  mount_target.set_id("fsmt-" + call.fresh_id);
  mount_target.set_file_system(file_system);
  mount_target.set_account(call.caller.account);
  mount_target.set_created_ms(static_cast<uint64_t>(call.services.clock.WallMs()));
  mount_target.set_subnet(subnet.id);
  mount_target.set_zone(subnet.zone);
  mount_target.set_network_interface("eni-" + call.fresh_id);
  return mount_target;
}

}  // namespace

ApiResult CreateMountTarget(const Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = FindFileSystem(call, id);
  if (!file_system) return FileSystemNotFound(id);
  const Subnet* subnet = FindSubnet(call);
  if (subnet == nullptr) {
    return ApiError{
        400, "SubnetNotFound", "Subnet '" + call.input.Text("SubnetId") + "' does not exist.", {}};
  }
  const auto access_point = CountAtAccessPoint(call, file_system->id());
  if (const auto* error = std::get_if<ApiError>(&access_point)) return *error;
  const std::string& point = std::get<std::string>(access_point);
  if (auto error = CheckPlace(call, *file_system, point, *subnet)) return *error;
  pb::EfsMountTarget mount_target = NewMountTarget(call, file_system->id(), *subnet);
  if (auto error = AssignAddresses(call, *subnet, &mount_target)) return *error;
  mount_target.set_access_point(point);
  const bool keeps_access =
      call.input.Flag("KeepAccess") && call.input.Texts("SecurityGroups").empty();
  if (auto error =
          keeps_access ? KeepAccess(call, &mount_target) : SetSecurityGroups(call, &mount_target))
    return *error;

  const std::string key = efs_keys::MountTarget(call.caller.account, mount_target.id());
  call.records.Create(key, mount_target);
  call.records.PutText(efs_keys::MountTargetIn(file_system->id(), point, subnet->zone), key);
  for (const std::string& address : metadata::AddressesOf(mount_target))
    call.records.PutText(efs_keys::Address(address), key);
  file_system->set_mount_targets(file_system->mount_targets() + 1);
  Store(call, *file_system);
  return Reply(200, Describe(call, mount_target));
}

}  // namespace openefs::control::efs
