#include "control/api/efs/mount_target_places.h"

#include <utility>

#include "proto/efs_keys.h"

namespace openefs::control::efs {

std::vector<std::string> MountTargetIdsAt(const Call& call, const std::string& prefix,
                                          uint32_t most) {
  std::vector<std::string> ids;
  for (const metadata::Record& place : call.records.List(prefix, "", most).records)
    ids.push_back(place.value.substr(place.value.rfind('/') + 1));
  return ids;
}

std::vector<pb::EfsMountTarget> MountTargetsLeadingTo(const Call& call,
                                                      const std::string& file_system,
                                                      const std::string& access_point) {
  // The places of access points come after those of the whole file system.
  constexpr uint32_t kMostZones = 64;
  const std::string prefix = efs_keys::MountTargetIn(file_system, access_point, "");
  std::vector<std::string> keys;
  for (const metadata::Record& place : call.records.List(prefix, "", kMostZones).records)
    keys.push_back(place.value);
  std::vector<pb::EfsMountTarget> targets;
  for (const metadata::Record& record : call.records.Look(keys)) {
    auto target = call.records.Parse<pb::EfsMountTarget>(record);
    if (target && target->access_point() == access_point) targets.push_back(*std::move(target));
  }
  return targets;
}

}  // namespace openefs::control::efs
