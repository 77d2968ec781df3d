#include "control/core/resources/mount_target_moves.h"

#include <algorithm>
#include <vector>

#include "absl/strings/escaping.h"
#include "common/address_pool.h"
#include "common/random.h"
#include "control/core/records/typed_records.h"
#include "metadata/client/mount_addresses.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

// Empty: there is none. An address that was given up a moment ago still has its record.
std::string FindUnrecordedAddress(Draft& draft, const AddressPool& pool) {
  constexpr uint32_t kMostCandidates = 1'000;  // one read
  const uint64_t begin = SystemRandom::Get()->Next64() >> 1;
  std::vector<std::string> keys;
  for (uint32_t i = 0; i < std::min(pool.size(), kMostCandidates); ++i)
    keys.push_back(efs_keys::Address(pool.At(begin + i)));
  for (const metadata::Record& record : draft.Look(keys)) {
    if (record.revision == 0) return record.key.substr(efs_keys::Addresses().size());
  }
  return "";
}

void KeepAddress(Draft& draft, const std::string& address, const pb::EfsMountTarget& old,
                 pb::EfsMountTarget& moved) {
  draft.PutText(efs_keys::Address(address), efs_keys::MountTarget(moved.account(), moved.id()));
  moved.set_address_rests(!draft.FindText(efs_keys::RestingAddress(address)).empty());
  if (old.state() == pb::EFS_AVAILABLE || std::ranges::count(old.served_addresses(), address) > 0)
    moved.add_served_addresses(address);
}

}  // namespace

absl::StatusOr<pb::EfsMountTarget> MoveMountTarget(metadata::RecordStore& records,
                                                   const std::string& account,
                                                   const std::string& id, const std::string& cidr) {
  const std::string digits = absl::BytesToHexString(SystemRandom::Get()->Bytes(9)).substr(1);
  const std::string old_key = efs_keys::MountTarget(account, id);
  const std::string new_key = efs_keys::MountTarget(account, "fsmt-" + digits);
  pb::EfsMountTarget moved;
  OPENEFS_RETURN_IF_ERROR(DecideOrFail(records, [&](Draft& draft) {
    const auto old = draft.Find<pb::EfsMountTarget>(old_key);
    if (!old) return absl::NotFoundError(id + " was deleted or moved meanwhile");
    moved = *old;
    const std::string address = FindUnrecordedAddress(draft, AddressPool(cidr));
    if (address.empty()) return absl::ResourceExhaustedError(cidr + " has no other free address");
    metadata::SetAddress(address, moved);
    moved.set_id("fsmt-" + digits);
    moved.set_network_interface("eni-" + digits);
    moved.set_state(pb::EFS_CREATING);
    moved.clear_address_rests();
    moved.clear_served_addresses();
    draft.Remove(old_key);
    for (const std::string& former : metadata::AddressesOf(*old)) {
      if (FamilyOf(former) == FamilyOf(address)) {
        draft.PutText(efs_keys::RestingAddress(former), old_key);
      } else {
        KeepAddress(draft, former, *old, moved);
      }
    }
    draft.Create(new_key, moved);
    draft.AddText(efs_keys::Address(address), new_key);
    draft.PutText(efs_keys::MountTargetIn(moved.file_system(), moved.access_point(), moved.zone()),
                  new_key);
    draft.PutText(efs_keys::SecurityGroupUse(account), digits);
    return absl::OkStatus();
  }));
  return moved;
}

}  // namespace openefs::control
