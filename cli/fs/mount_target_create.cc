// `openefs mount-target create`: addresses at which a file system is mounted.
#include <CLI/CLI.hpp>
#include <memory>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/fs/access_options.h"
#include "cli/fs/address_type.h"
#include "cli/fs/mount_targets.h"
#include "cli/input/command.h"
#include "cli/input/efs_command.h"
#include "cli/input/not_empty.h"
#include "cli/output/access_notice.h"
#include "cli/output/notice.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/core/resources/network.h"

namespace openefs::cli {
namespace {

struct NewMountTargetOptions : EfsOptions {
  std::string file_system;
  std::string zone;
  std::vector<std::string> addresses;
  std::string address_type;
  std::string access_point;
  std::vector<std::string> security_groups;
};

absl::StatusOr<std::string> SubnetOf(const control::Network& network, const std::string& zone) {
  if (const control::Subnet* subnet = control::SubnetIn(network, zone)) return subnet->id;
  return absl::NotFoundError(absl::StrCat("there is no zone ", zone));
}

// Of an ARN, too.
std::string IdOf(const std::string& id_or_arn) {
  return id_or_arn.substr(id_or_arn.rfind('/') + 1);
}

absl::Status MakeOne(EfsCalls& calls, const NewMountTargetOptions& options, const std::string& id,
                     const boost::json::array& groups) {
  const auto subnet = SubnetOf(calls.network(), options.zone);
  if (!subnet.ok()) return subnet.status();
  boost::json::object request = {{"FileSystemId", id}, {"SubnetId", *subnet}, {"KeepAccess", true}};
  for (const std::string& address : options.addresses) {
    if (address.empty()) continue;
    const char* const field = absl::StrContains(address, ':') ? "Ipv6Address" : "IpAddress";
    if (!request.emplace(field, address).second)
      return absl::InvalidArgumentError("--address: a mount target has one address of each family");
  }
  if (request.contains("Ipv6Address")) request["IpAddressType"] = AddressTypeOfTarget(request);
  if (!options.address_type.empty()) request["IpAddressType"] = options.address_type;
  if (!options.access_point.empty()) request["AccessPointId"] = options.access_point;
  if (!groups.empty()) request["SecurityGroups"] = groups;
  return calls.Call("CreateMountTarget", request).status();
}

absl::Status Create(EfsCalls& calls, const NewMountTargetOptions& options) {
  const auto id = calls.FindFileSystem(options.file_system);
  if (!id.ok()) return id.status();
  OPENEFS_ASSIGN_OR_RETURN(const auto groups, FindSecurityGroups(calls, options.security_groups));
  absl::StatusOr<boost::json::array> targets;
  if (options.zone.empty()) {
    const std::string access_point = IdOf(options.access_point);
    OPENEFS_RETURN_IF_ERROR(calls.Atomically([&](control::Draft&) {
      return AddMountTargets(calls, *id, access_point, groups, options.address_type);
    }));
    targets = AwaitMountTargets(calls, *id, access_point);
  } else {
    if (absl::Status made = MakeOne(calls, options, *id, groups); !made.ok()) return made;
    WarnIfZoneIsUnserved(calls, options.zone);
    targets = calls.List("DescribeMountTargets", "MountTargets",
                         {{"FileSystemId", *id}, {"WithAccessPoints", true}});
  }
  if (!targets.ok()) return targets.status();
  if (options.json) {
    PrintJson(*targets);
  } else {
    PrintMountLines(calls, options.zone.empty() ? OnlyAvailable(*targets) : *targets);
    PrintInheritedAccessNotice(calls, *id);
    // Rules that were written for IPv4 do not admit the clients of a new IPv6 address.
    const auto has_ipv6 = [](const auto& target) { return !TextOf(target, "Ipv6Address").empty(); };
    if (std::ranges::any_of(*targets, has_ipv6))
      PrintNotice(AccessSummaryOf(calls, *id).value_or(""));
  }
  return absl::OkStatus();
}

}  // namespace

void AddMountTargetCreateCommand(CLI::App& mount_target, int* exit_code) {
  auto options = std::make_shared<NewMountTargetOptions>();
  CLI::App* create = mount_target.add_subcommand(
      "create", "Create a mount target in one zone, or in every zone that has none");
  create->add_option("file-system", options->file_system, "Id or name")->required();
  CLI::Option* zone = create->add_option("--zone", options->zone, "Only in this zone");
  create
      ->add_option("--address", options->addresses,
                   "A free address of the zone's subnet; repeat it for the other family")
      ->allow_extra_args(false)
      ->needs(zone);
  AddAddressTypeOption(*create, &options->address_type);
  create
      ->add_option("--access-point", options->access_point,
                   "Serve only this access point (fsap-...) at the address, even without TLS")
      ->check(NotEmpty);
  AddSecurityGroupOption(*create, &options->security_groups)
      ->description(
          "Id or name of a security group; can be repeated. Without --zone, it also replaces the "
          "groups of existing mount targets");
  AddEfsOptions(*create, options.get());
  AddAccountOption(*create, options.get());
  create->callback([options, exit_code] {
    *exit_code = RunEfsCommand(*options, [&](EfsCalls& calls) { return Create(calls, *options); });
  });
}

}  // namespace openefs::cli
