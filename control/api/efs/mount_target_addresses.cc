#include "control/api/efs/mount_target_addresses.h"

#include <algorithm>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/address_pool.h"
#include "control/api/efs/errors.h"
#include "control/core/resources/network.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {
namespace {

// Whether a mount target has it. That must still be so when the request's change is made.
bool IsTaken(const Call& call, const std::string& address) {
  const std::string holder = call.records.FindText(efs_keys::Address(address));
  return !holder.empty() && call.records.Find<pb::EfsMountTarget>(holder).has_value();
}

const char* AddressFieldOf(IpFamily family) {
  return family == IpFamily::kIpv4 ? "IpAddress" : "Ipv6Address";
}

std::variant<std::string, ApiError> TakeAddress(const Call& call, const AddressPool& pool,
                                                const char* field) {
  const std::string given = call.input.Text(field);
  const std::optional<IpRange> parsed = IpRange::Parse(given);
  if (!parsed || !pool.Contains(given)) {
    if (pool.size() == 0) return BadRequest("The subnet has only reserved addresses.");
    return BadRequest(absl::StrCat(field, " must be from ", pool.At(0), " to ", pool.Last(),
                                   "; the subnet's other addresses are reserved."));
  }
  // An IPv6 address has many spellings, and its record only one.
  const std::string block = parsed->ToString();
  const std::string address = block.substr(0, block.find('/'));
  if (!IsTaken(call, address)) return address;
  return ApiError{409, "IpAddressInUse", absl::StrCat(field, " ", address, " is in use."), {}};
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

// EFS always defaults to IPv4. But older clients cannot name a type, and a subnet without IPv4
// leaves no choice.
std::string AddressTypeOf(const Input& input, const Subnet& subnet) {
  if (input.Has("IpAddressType")) return input.Text("IpAddressType");
  return subnet.cidr.empty() ? "IPV6_ONLY" : "IPV4_ONLY";
}

bool TypeHasFamily(const std::string& type, IpFamily family) {
  return type != (family == IpFamily::kIpv4 ? "IPV6_ONLY" : "IPV4_ONLY");
}

std::optional<ApiError> CheckFamily(const Call& call, const Subnet& subnet, const std::string& type,
                                    IpFamily family) {
  if (!TypeHasFamily(type, family)) {
    if (!call.input.Has(AddressFieldOf(family))) return std::nullopt;
    return BadRequest(
        absl::StrCat(AddressFieldOf(family), " does not fit the IpAddressType ", type, "."));
  }
  if (RangeOf(subnet, family).empty()) {
    return BadRequest(absl::StrCat(
        "IpAddressType ", type, " needs an ", FamilyName(family), " range, but the subnet of ",
        subnet.zone, " has none. An operator adds one with `openefs cluster add-subnet`."));
  }
  return std::nullopt;
}

}  // namespace

std::optional<ApiError> AssignAddresses(const Call& call, const Subnet& subnet,
                                        pb::EfsMountTarget* mount_target) {
  const std::string type = AddressTypeOf(call.input, subnet);
  for (const IpFamily family : kIpFamilies) {
    if (auto error = CheckFamily(call, subnet, type, family)) return error;
  }
  for (const IpFamily family : kIpFamilies) {
    if (!TypeHasFamily(type, family)) continue;
    const AddressPool pool(RangeOf(subnet, family));
    const char* const field = AddressFieldOf(family);
    const auto found =
        call.input.Has(field) ? TakeAddress(call, pool, field) : ChooseAddress(call, pool);
    if (const auto* error = std::get_if<ApiError>(&found)) return *error;
    const auto& address = std::get<std::string>(found);
    metadata::SetAddress(address, *mount_target);
    if (!call.records.FindText(efs_keys::RestingAddress(address)).empty())
      mount_target->set_address_rests(true);
  }
  return std::nullopt;
}

}  // namespace openefs::control::efs
