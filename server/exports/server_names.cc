#include "server/exports/server_names.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/host_port.h"

namespace openefs::nfs4 {
namespace {

// What efs-utils asks for unless it is told another suffix: with the option `mounttargetip` it
// needs nothing that says where the name leads to.
constexpr char kUsualSuffix[] = "amazonaws.com";

bool FitsCertificate(const std::string& name) {
  const auto fits = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '.' || c == '_';
  };
  return IsNumericAddress(name) || (!name.empty() && std::ranges::all_of(name, fits));
}

// What may stand before a domain, as in server/dns/name_table.cc.
std::vector<std::string> LabelsOf(const std::string& file_system, const pb::EfsMountTarget& target,
                                  const pb::EfsNetwork& network) {
  if (file_system.empty() || network.region().empty()) return {};
  std::vector<std::string> labels = {file_system};
  if (target.id().empty()) return labels;
  labels.push_back(absl::StrCat(target.zone(), ".", file_system));
  for (const pb::EfsNetwork::Subnet& subnet : network.subnets()) {
    if (subnet.zone() != target.zone() || subnet.zone_id().empty()) continue;
    labels.push_back(absl::StrCat(subnet.zone_id(), ".", file_system));
  }
  return labels;
}

}  // namespace

std::vector<std::string> EfsDomains(const std::string& region, const std::string& dns_suffix) {
  std::vector<std::string> domains = {absl::StrCat("efs.", region, ".", kUsualSuffix)};
  const absl::string_view suffix = absl::StripSuffix(dns_suffix, ".");
  if (!suffix.empty() && suffix != kUsualSuffix) {
    domains.push_back(absl::StrCat("efs.", region, ".", suffix));
  }
  return domains;
}

std::vector<std::string> ServerNames(const std::string& address, const std::string& file_system,
                                     const pb::EfsMountTarget& target,
                                     const pb::EfsNetwork& network, const std::string& dns_suffix,
                                     const std::vector<std::string>& host_names) {
  std::set<std::string> names = {address.substr(0, address.find('%'))};  // without IPv6's zone
  for (const std::string& labels : LabelsOf(file_system, target, network)) {
    for (const std::string& domain : EfsDomains(network.region(), dns_suffix)) {
      names.insert(absl::StrCat(labels, ".", domain));
    }
  }
  if (target.id().empty()) {
    names.insert(host_names.begin(), host_names.end());
    if (address.starts_with("127.") || address == "::1") names.insert("localhost");
  }
  std::erase_if(names, [](const std::string& name) { return !FitsCertificate(name); });
  return {names.begin(), names.end()};
}

}  // namespace openefs::nfs4
