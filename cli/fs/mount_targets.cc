#include "cli/fs/mount_targets.h"

#include <cstdio>
#include <set>
#include <utility>

#include "cli/connection/efs_command.h"
#include "cli/output/mount_line.h"
#include "cli/output/safe_printf.h"

namespace openefs::cli {

namespace json = boost::json;

namespace {

absl::StatusOr<json::array> ListMountTargets(EfsCalls& calls, const std::string& id,
                                             const std::string& access_point) {
  auto all = calls.List("DescribeMountTargets", "MountTargets",
                        {{"FileSystemId", id}, {"WithAccessPoints", true}});
  if (!all.ok()) return all;
  json::array found;
  for (json::value& target : *all) {
    if (TextOf(target, "AccessPointId") == access_point) found.push_back(std::move(target));
  }
  return found;
}

}  // namespace

absl::StatusOr<json::array> MakeMountTargets(EfsCalls& calls, const std::string& id,
                                             const std::string& access_point) {
  const auto existing = ListMountTargets(calls, id, access_point);
  if (!existing.ok()) return existing.status();
  const auto file_system = calls.ReadFileSystem(id);
  if (!file_system.ok()) return file_system.status();
  std::set<std::string> served;
  for (const json::value& target : *existing) served.insert(TextOf(target, "SubnetId"));
  for (const control::Subnet& subnet : calls.network().subnets) {
    const bool is_elsewhere = !file_system->zone().empty() && file_system->zone() != subnet.zone;
    if (is_elsewhere || served.contains(subnet.id)) continue;
    json::object request = {{"FileSystemId", id}, {"SubnetId", subnet.id}};
    if (!access_point.empty()) request["AccessPointId"] = access_point;
    const auto made = calls.Call("CreateMountTarget", request);
    if (!made.ok()) return made.status();
  }
  const auto all = ListMountTargets(calls, id, access_point);
  if (!all.ok()) return all.status();
  json::array ready;
  for (const json::value& target : *all) {
    auto available = calls.AwaitAvailable("DescribeMountTargets", "MountTargets",
                                          {{"MountTargetId", target.at("MountTargetId")}});
    if (!available.ok()) return available.status();
    ready.push_back(*std::move(available));
  }
  return ready;
}

void PrintMountLines(const json::array& mount_targets, int port) {
  for (const json::value& target : mount_targets) {
    const std::string access_point = TextOf(target, "AccessPointId");
    SafePrintf("%s  %s%s%s\n", TextOf(target, "AvailabilityZoneName"),
               MountLine(TextOf(target, "IpAddress"), port), access_point.empty() ? "" : "  # ",
               access_point);
  }
}

}  // namespace openefs::cli
