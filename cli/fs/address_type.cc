#include "cli/fs/address_type.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/input/efs_command.h"
#include "control/core/resources/network.h"

namespace openefs::cli {
namespace {

// A CLI11 transform. It also takes the API's own spelling.
std::string ParseAddressType(std::string& text) {
  std::string type = absl::StrReplaceAll(absl::AsciiStrToUpper(text), {{"-", "_"}});
  if (type == "IPV4" || type == "IPV6") type += "_ONLY";
  if (type != "IPV4_ONLY" && type != "IPV6_ONLY" && type != "DUAL_STACK")
    return "'" + text + "' is not ipv4, ipv6 or dual-stack";
  text = type;
  return "";
}

}  // namespace

CLI::Option* AddAddressTypeOption(CLI::App& command, std::string* type) {
  return command
      .add_option(
          "--address-type", *type,
          "Addresses of the mount targets: ipv4, ipv6 or dual-stack. Default: ipv4, or ipv6 "
          "in a zone that has no IPv4 range")
      ->transform(CLI::Validator(ParseAddressType, "TYPE"));
}

absl::Status CheckAddressType(const control::Network& network, const std::string& zone,
                              const std::string& type) {
  for (const control::Subnet& subnet : network.subnets) {
    if (type.empty() || (!zone.empty() && zone != subnet.zone)) continue;
    const bool lacks_ipv4 = subnet.cidr.empty() && type != "IPV6_ONLY";
    if (!lacks_ipv4 && (!subnet.ipv6_cidr.empty() || type == "IPV4_ONLY")) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(subnet.zone, " has no ", lacks_ipv4 ? "IPv4" : "IPv6",
                     " range for mount targets: see `openefs cluster add-subnet --help`"));
  }
  return absl::OkStatus();
}

std::vector<std::string> AddressesOfTarget(const boost::json::value& target) {
  std::vector<std::string> addresses = {TextOf(target, "IpAddress"), TextOf(target, "Ipv6Address")};
  std::erase(addresses, "");
  return addresses;
}

std::string AddressTypeOfTarget(const boost::json::value& target) {
  if (TextOf(target, "Ipv6Address").empty()) return "IPV4_ONLY";
  return TextOf(target, "IpAddress").empty() ? "IPV6_ONLY" : "DUAL_STACK";
}

}  // namespace openefs::cli
