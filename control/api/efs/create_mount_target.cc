#include <algorithm>
#include <optional>
#include <variant>

#include "absl/strings/str_cat.h"
#include "common/address_pool.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/describe.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/efs/security_groups.h"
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

std::optional<ApiError> CheckAddressType(const Input& input) {
  const std::string type = input.Text("IpAddressType");
  if ((type.empty() || type == "IPV4_ONLY") && !input.Has("Ipv6Address")) return std::nullopt;
  return BadRequest("Mount targets have IPv4 addresses; IpAddressType must be IPV4_ONLY.");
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
  if (file_system.state() != pb::EFS_AVAILABLE) return NotAvailable(file_system);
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

// ---- addresses

// Whether a mount target has it. That must still be so when the request's change is made.
bool IsTaken(const Call& call, const std::string& address) {
  const std::string holder = call.records.FindText(efs_keys::Address(address));
  return !holder.empty() && call.records.Find<pb::EfsMountTarget>(holder).has_value();
}

std::variant<std::string, ApiError> TakeAddress(const Call& call, const AddressPool& pool) {
  const std::string address = call.input.Text("IpAddress");
  if (!pool.Contains(address)) {
    if (pool.size() == 0) return BadRequest("The subnet has only reserved addresses.");
    return BadRequest(absl::StrCat("IpAddress must be from ", pool.At(0), " to ",
                                   pool.At(pool.size() - 1),
                                   "; the subnet's other addresses are reserved."));
  }
  if (!IsTaken(call, address)) return address;
  return ApiError{409, "IpAddressInUse", "IpAddress " + address + " is in use.", {}};
}

// Adds those that rest, of those whose records these are.
void AddResting(const Call& call, const std::vector<metadata::Record>& taken,
                std::vector<std::string>* resting) {
  std::vector<std::string> holders;
  for (const metadata::Record& record : taken) holders.push_back(record.value);
  const std::vector<metadata::Record> found = call.records.Look(holders);
  for (size_t i = 0; i < found.size(); ++i) {
    if (found[i].revision != 0) continue;
    resting->push_back(taken[i].key.substr(efs_keys::Addresses().size()));
  }
}

// Others choose at the same time. Each that was taken meanwhile stays a condition of the change.
std::variant<std::string, ApiError> ChooseResting(const Call& call,
                                                  const std::vector<std::string>& resting) {
  constexpr size_t kMostTried = 16;
  const uint64_t begin = call.services.random.Next64() >> 1;
  for (size_t i = 0; i < std::min(resting.size(), kMostTried); ++i) {
    const std::string& address = resting[(begin + i) % resting.size()];
    if (!IsTaken(call, address)) return address;
  }
  if (resting.size() > kMostTried) {
    return ApiError{503,
                    "ServiceUnavailable",
                    "Concurrent requests are taking the subnet's last addresses; try again.",
                    {}};
  }
  return ApiError{409, "NoFreeAddressesInSubnet", "The subnet has no free address.", {}};
}

// Looks around a place that chance chooses. Of so many neighbours one is free, unless the subnet
// has no room or there are more mount targets than EFS allows in a VPC (1,400).
std::variant<std::string, ApiError> ChooseAddress(const Call& call, const AddressPool& pool) {
  constexpr uint32_t kAtOnce = 64;
  constexpr uint32_t kMostTried = 2'048;
  const uint64_t begin = call.services.random.Next64() >> 1;
  const uint32_t tried = std::min(pool.size(), kMostTried);
  std::vector<std::string> resting;
  for (uint32_t i = 0; i < tried; i += kAtOnce) {
    std::vector<std::string> keys;
    for (uint32_t k = i; k < std::min(tried, i + kAtOnce); ++k) {
      keys.push_back(efs_keys::Address(pool.At(begin + k)));
    }
    const std::vector<metadata::Record> taken = call.records.Look(keys);
    for (const metadata::Record& record : taken) {
      const std::string address = record.key.substr(efs_keys::Addresses().size());
      if (record.revision == 0 && !IsTaken(call, address)) return address;
    }
    AddResting(call, taken, &resting);
  }
  return ChooseResting(call, resting);
}

std::variant<std::string, ApiError> FindAddress(const Call& call, const Subnet& subnet) {
  const AddressPool pool(subnet.cidr);
  return call.input.Has("IpAddress") ? TakeAddress(call, pool) : ChooseAddress(call, pool);
}

// ---- the mount target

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
                                  const Subnet& subnet, const std::string& address) {
  pb::EfsMountTarget mount_target;  // a front-end of the zone makes it available
  mount_target.set_id("fsmt-" + call.fresh_id);
  mount_target.set_file_system(file_system);
  mount_target.set_account(call.caller.account);
  mount_target.set_created_ms(static_cast<uint64_t>(call.services.clock.WallMs()));
  mount_target.set_subnet(subnet.id);
  mount_target.set_zone(subnet.zone);
  mount_target.set_address(address);
  mount_target.set_address_rests(!call.records.FindText(efs_keys::RestingAddress(address)).empty());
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
  if (auto error = CheckAddressType(call.input)) return *error;
  const auto access_point = CountAtAccessPoint(call, file_system->id());
  if (const auto* error = std::get_if<ApiError>(&access_point)) return *error;
  const std::string& point = std::get<std::string>(access_point);
  if (auto error = CheckPlace(call, *file_system, point, *subnet)) return *error;
  const auto address = FindAddress(call, *subnet);
  if (const auto* error = std::get_if<ApiError>(&address)) return *error;
  pb::EfsMountTarget mount_target =
      NewMountTarget(call, file_system->id(), *subnet, std::get<std::string>(address));
  mount_target.set_access_point(point);
  if (auto error = SetSecurityGroups(call, &mount_target)) return *error;

  const std::string key = efs_keys::MountTarget(call.caller.account, mount_target.id());
  call.records.Create(key, mount_target);
  call.records.PutText(efs_keys::MountTargetIn(file_system->id(), point, subnet->zone), key);
  call.records.PutText(efs_keys::Address(mount_target.address()), key);
  file_system->set_mount_targets(file_system->mount_targets() + 1);
  Store(call, *file_system);
  return Reply(200, Describe(call, mount_target));
}

}  // namespace openefs::control::efs
