#include "cli/fs/mount_targets.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "cli/fs/address_type.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/output/notice.h"
#include "cli/output/safe_printf.h"
#include "cli/output/terminal.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/return_if_error.h"
#include "control/core/resources/mount_target_moves.h"
#include "control/health/status/front_end_list.h"
#include "host/connection/mount_line.h"
#include "host/setup/floating_addresses.h"

namespace openefs::cli {

namespace json = boost::json;

namespace {

// A front-end that restarts or stalls is missing from the list for a shorter time.
constexpr int64_t kUnservedZoneMs = 5'000;
constexpr auto kMountTargetPause = std::chrono::milliseconds(100);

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

bool IsServedTarget(const json::value& target) {
  return TextOf(target, "LifeCycleState") == "available";
}

pb::FrontEndsResult RunningFrontEnds(EfsCalls& calls) {
  return control::ListRunningFrontEnds(std::make_shared<StopSignal>(), calls.metadata());
}

// No client has mounted such a mount target, because no front-end has taken its address.
absl::Status MoveConflictingTargets(EfsCalls& calls, const json::array& targets,
                                    const pb::FrontEndsResult& list) {
  const std::set<std::string> conflicts = control::ConflictingAddresses(list);
  for (const json::value& target : targets) {
    const std::vector<std::string> addresses = AddressesOfTarget(target);
    const auto taken = std::ranges::find_first_of(addresses, conflicts);
    const auto* subnet = control::SubnetIn(calls.network(), TextOf(target, "AvailabilityZoneName"));
    if (IsServedTarget(target) || taken == addresses.end() || subnet == nullptr) continue;
    const std::string& cidr = control::RangeOf(*subnet, FamilyOf(*taken));
    PrintNotice(absl::StrCat("warning: ", *taken,
                             " is in use by another machine. Keep DHCP and other machines out of ",
                             cidr, "."));
    const auto moved = control::MoveMountTarget(calls.records(), calls.account(),
                                                TextOf(target, "MountTargetId"), cidr);
    if (moved.ok()) continue;
    return {moved.status().code(),
            absl::StrCat(TextOf(target, "FileSystemId"), " cannot be mounted yet: ",
                         moved.status().message(), ". See `openefs cluster add-subnet --help`")};
  }
  return absl::OkStatus();
}

bool AreZonesUnserved(const pb::FrontEndsResult& list, const std::set<std::string>& zones) {
  return list.complete() && std::ranges::none_of(zones, [&](const std::string& zone) {
           return control::HasFrontEndFor(list, zone) || control::HasStandbyFor(list, zone);
         });
}

void WarnOfUnservedTargets(const json::array& targets, const char* why) {
  for (const json::value& target : targets) {
    if (IsServedTarget(target)) continue;
    std::fprintf(stderr,
                 "warning: mount target %s in %s cannot be mounted yet: %s. Until then, mount "
                 "another zone's address. See `openefs cluster status`.\n",
                 AddressesOfTarget(target).front().c_str(),
                 EscapeUnprintable(TextOf(target, "AvailabilityZoneName")).c_str(), why);
  }
}

}  // namespace

absl::StatusOr<json::array> AwaitMountTargets(EfsCalls& calls, const std::string& id,
                                              const std::string& access_point) {
  const int64_t began_ms = SystemClock::Get()->MonotonicMs();
  int64_t served_ms = began_ms;  // when an awaited zone last had a front-end
  bool announced = false;
  while (true) {
    auto targets = ListMountTargets(calls, id, access_point);
    if (!targets.ok()) return targets;
    std::set<std::string> zones;
    for (const json::value& target : *targets) {
      if (!IsServedTarget(target)) zones.insert(TextOf(target, "AvailabilityZoneName"));
    }
    if (zones.empty()) return targets;
    const std::string awaited =
        absl::StrCat("a front-end in ", absl::StrJoin(zones, ", "), " to serve ", id);
    const int64_t now_ms = SystemClock::Get()->MonotonicMs();
    const pb::FrontEndsResult front_ends = RunningFrontEnds(calls);
    OPENEFS_RETURN_IF_ERROR(MoveConflictingTargets(calls, *targets, front_ends));
    if (!AreZonesUnserved(front_ends, zones)) served_ms = now_ms;
    if (now_ms > began_ms + 2 * kAnnounceWaitMs && !std::exchange(announced, true)) {
      std::fprintf(stderr, "waiting for %s\n", EscapeUnprintable(awaited).c_str());
    }
    const bool is_unserved = now_ms > served_ms + kUnservedZoneMs;
    const bool timed_out = now_ms > began_ms + kAvailableTimeoutMs;
    if (is_unserved && zones.size() < targets->size()) {
      WarnOfUnservedTargets(*targets, "the zone has no running front-end");
      return targets;
    }
    if (timed_out && zones.size() < targets->size()) {
      WarnOfUnservedTargets(*targets, "no front-end has taken the address");
      return targets;
    }
    if (timed_out) {
      return absl::DeadlineExceededError(absl::StrCat(
          "timed out waiting for ", awaited, ", which stays: see `openefs cluster status`"));
    }
    std::this_thread::sleep_for(kMountTargetPause);
  }
}

CLI::Option* AddSecurityGroupOption(CLI::App& command, std::vector<std::string>* groups) {
  return command
      .add_option("--security-group,--security-groups", *groups,
                  "Id or name of a security group for the mount targets; can be repeated")
      ->allow_extra_args(false)
      ->delimiter(',')
      ->check(NotEmpty);
}

absl::StatusOr<json::array> FindSecurityGroups(EfsCalls& calls,
                                               const std::vector<std::string>& groups) {
  json::array ids;
  for (const std::string& group : groups) {
    OPENEFS_ASSIGN_OR_RETURN(const std::string id, calls.FindSecurityGroup(group));
    OPENEFS_RETURN_IF_ERROR(
        calls.Call("DescribeSecurityGroupMembers", {{"SecurityGroup", id}}).status());
    ids.emplace_back(id);
  }
  return ids;
}

absl::Status AddMountTargets(EfsCalls& calls, const std::string& id,
                             const std::string& access_point, const json::array& security_groups,
                             const std::string& address_type) {
  const auto existing = ListMountTargets(calls, id, access_point);
  if (!existing.ok()) return existing.status();
  const auto file_system = calls.ReadFileSystem(id);
  if (!file_system.ok()) return file_system.status();
  OPENEFS_RETURN_IF_ERROR(CheckAddressType(calls.network(), file_system->zone(), address_type));
  std::set<std::string> served;
  for (const json::value& target : *existing) {
    if (!address_type.empty() && AddressTypeOfTarget(target) != address_type) {
      return absl::FailedPreconditionError(
          absl::StrCat(TextOf(target, "MountTargetId"), " is ", AddressTypeOfTarget(target),
                       ", and the type of a mount target cannot change: unmount its clients and "
                       "delete it first"));
    }
  }
  for (const json::value& target : *existing) {
    served.insert(TextOf(target, "SubnetId"));
    if (security_groups.empty()) continue;
    const json::object request = {{"MountTargetId", target.at("MountTargetId")},
                                  {"SecurityGroups", security_groups}};
    OPENEFS_RETURN_IF_ERROR(calls.Call("ModifyMountTargetSecurityGroups", request).status());
  }
  for (const control::Subnet& subnet : calls.network().subnets) {
    const bool is_elsewhere = !file_system->zone().empty() && file_system->zone() != subnet.zone;
    if (is_elsewhere || served.contains(subnet.id)) continue;
    json::object request = {{"FileSystemId", id}, {"SubnetId", subnet.id}, {"KeepAccess", true}};
    if (!access_point.empty()) request["AccessPointId"] = access_point;
    if (!security_groups.empty()) request["SecurityGroups"] = security_groups;
    if (!address_type.empty()) request["IpAddressType"] = address_type;
    const auto made = calls.Call("CreateMountTarget", request);
    if (!made.ok()) return made.status();
  }
  return absl::OkStatus();
}

json::array OnlyAvailable(const json::array& mount_targets) {
  json::array available;
  for (const json::value& target : mount_targets) {
    if (IsServedTarget(target)) available.push_back(target);
  }
  return available;
}

void WarnIfZoneIsUnserved(EfsCalls& calls, const std::string& zone) {
  if (!AreZonesUnserved(RunningFrontEnds(calls), {zone})) return;
  std::fprintf(stderr,
               "warning: %s has no running front-end, so its mount target cannot be mounted yet. "
               "See `openefs cluster status`.\n",
               EscapeUnprintable(zone).c_str());
}

void PrintMountLines(EfsCalls& calls, const json::array& mount_targets, bool tls) {
  if (mount_targets.empty()) return;
  const std::string id = TextOf(mount_targets.front(), "FileSystemId");
  const auto tags = calls.ReadFileSystem(id).value_or(pb::EfsFileSystem()).tags();
  const auto name = std::ranges::find(tags, "Name", &pb::EfsTag::key);
  const std::string directory = MountDirectoryOf(id, name == tags.end() ? "" : name->value());
  for (const json::value& target : mount_targets) {
    const std::string access_point = TextOf(target, "AccessPointId");
    const std::string suffix(absl::StripPrefix(access_point, "fsap"));
    for (const std::string& address : AddressesOfTarget(target)) {
      SafePrintf("%s  %s%s%s\n", TextOf(target, "AvailabilityZoneName"),
                 MountLine(address, calls.network().nfs_port, tls, directory + suffix),
                 access_point.empty() ? "" : "  # ", access_point);
    }
  }
  std::fflush(stdout);
  WarnOfUnreachableRanges(calls.metadata(), Terminal());
}

}  // namespace openefs::cli
