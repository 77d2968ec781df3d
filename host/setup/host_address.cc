#include "host/setup/host_address.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/address_pool.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/host_port.h"
#include "common/ip_range.h"
#include "common/name_cache.h"
#include "common/return_if_error.h"
#include "common/stop_signal.h"
#include "host/connection/mount_line.h"
#include "host/setup/addresses.h"
#include "metadata/client/client_networks.h"

namespace openefs {
namespace {

// With its port, a name has to fit the 256 bytes that the cluster map allows.
constexpr size_t kMaxHostNameBytes = 250;
constexpr size_t kMaxLabelBytes = 63;

bool IsIpv4Address(const std::string& address) { return FamilyOf(address) == IpFamily::kIpv4; }

// With an IPv4 address, the host listens on IPv4 alone unless an operator asks for more.
std::string WildcardFor(const std::string& name) {
  std::vector<std::string> found = ResolveHostName(name).value_or(std::vector<std::string>());
  std::erase_if(found, metadata::IsLoopback);
  if (found.empty()) found = OutsideAddresses();
  return !found.empty() && std::ranges::none_of(found, IsIpv4Address) ? "::" : "0.0.0.0";
}

// RFC 1123 2.1. A last label of digits is a mistyped address.
bool IsHostName(const std::string& text) {
  const std::vector<std::string> labels = absl::StrSplit(text, '.');
  const auto is_label = [](const std::string& label) {
    return !label.empty() && label.size() <= kMaxLabelBytes && label.front() != '-' &&
           label.back() != '-' &&
           std::ranges::all_of(label, [](char c) { return absl::ascii_isalnum(c) || c == '-'; });
  };
  return text.size() <= kMaxHostNameBytes && std::ranges::all_of(labels, is_label) &&
         !std::ranges::all_of(labels.back(), absl::ascii_isdigit);
}

ResolvedAddresses AwaitOwnName(const HostOptions& options, const std::string& name,
                               Remarks& remarks) {
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + options.patience_s * 1'000;
  ResolvedAddresses found = ResolveHostName(name);
  if (found.ok()) return found;
  if (!options.given_flags.contains("--wait")) {
    return absl::UnavailableError(
        absl::StrCat(found.status().message(),
                     ". Add it to DNS or to /etc/hosts on every host, or wait for it with --wait"));
  }
  remarks.Note(absl::StrCat("waiting for ", name, " to resolve"));
  while (!found.ok() && SystemClock::Get()->MonotonicMs() < deadline_ms) {
    StopSignal().Sleep(NameCache::kRefreshMs);
    found = ResolveHostName(name);
  }
  return found;
}

// The roles of a host reach each other by its name too.
absl::Status CheckOwnName(const HostOptions& options, const std::string& name,
                          const std::string& bind, Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(std::vector<std::string> found, AwaitOwnName(options, name, remarks));
  if (bind == "0.0.0.0" && std::ranges::none_of(found, IsIpv4Address))
    return absl::InvalidArgumentError(name + " has no IPv4 address: add --bind ::");
  if (std::ranges::count(found, bind) > 0) return absl::OkStatus();
  const std::string resolves = absl::StrCat(name, " resolves to ", found.front(), " here");
  if (std::ranges::all_of(found, metadata::IsLoopback)) {
    if (!IsAnyAddress(bind)) {
      return absl::FailedPreconditionError(absl::StrCat(
          resolves, ", where nothing would listen with --bind ", bind,
          ": correct its line in /etc/hosts, or bind ", IsIpv4Address(bind) ? "0.0.0.0" : "::"));
    }
    remarks.Note(absl::StrCat("warning: ", resolves,
                              ". Other hosts and clients must resolve it to an address of this "
                              "host that they can reach"));
  } else if (std::ranges::none_of(found, HasLocalAddress) && options.bind.empty()) {
    remarks.Note(absl::StrCat("warning: ", resolves,
                              ", which is not an address of this host and must lead to it"));
  }
  return absl::OkStatus();
}

}  // namespace

std::string CanonicalAddress(const std::string& text) {
  const std::string plain(absl::StripSuffix(absl::StripPrefix(text, "["), "]"));
  if (!IsNumericAddress(plain)) return text;
  const std::string block = IpRange::Parse(plain)->ToString();
  return block.substr(0, block.find('/'));
}

absl::StatusOr<std::string> ChooseHostAddress(const HostOptions& options,
                                              const std::vector<HostRole>& roles,
                                              const std::string& peer, Remarks& remarks) {
  const std::string present = roles.empty() ? "" : AdvertisedHost(roles.front().config);
  const auto is_specific = [](const std::string& host) {
    return !host.empty() && !IsAnyAddress(host);
  };
  std::string address = CanonicalAddress(options.address);
  if (is_specific(present) && (address.empty() || peer.empty())) address = present;
  if (address.empty() && is_specific(options.bind)) address = CanonicalAddress(options.bind);
  if (address.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(address, FindOwnAddress(peer));
  }
  OPENEFS_RETURN_IF_ERROR(
      CheckHostAddress(options, address, ChooseBindAddress(options, roles, address), remarks));
  return address;
}

std::string ChooseBindAddress(const HostOptions& options, const std::vector<HostRole>& roles,
                              const std::string& address) {
  if (!options.bind.empty()) return CanonicalAddress(options.bind);
  for (const HostRole& role : roles) {
    const std::string bound = BoundHost(role.config);
    if (AdvertisedHost(role.config) == address && IsNumericAddress(bound)) return bound;
  }
  return IsNumericAddress(address) ? address : WildcardFor(address);
}

absl::Status CheckHostAddress(const HostOptions& options, const std::string& address,
                              const std::string& bind, Remarks& remarks) {
  if (IsAnyAddress(address)) {
    return absl::InvalidArgumentError(address +
                                      " names no host: pass it to --bind to listen everywhere");
  }
  if (!IsNumericAddress(address) && !IsHostName(address)) {
    return absl::InvalidArgumentError(
        address + " is not usable: a host needs a name or a numeric address, without a port");
  }
  if (IpRange::Parse("fe80::/10")->Contains(address))
    return absl::InvalidArgumentError(
        address + " is link-local: a host needs a global or unique local address");
  if (!IsNumericAddress(bind)) {
    return absl::InvalidArgumentError(bind + " is not usable: --bind takes a numeric address");
  }
  if (bind == "0.0.0.0" && !IsIpv4Address(address))
    return absl::InvalidArgumentError("0.0.0.0 does not include " + address + ": use --bind ::");
  // A configuration may be written before the network is ready.
  if (options.no_start) return absl::OkStatus();
  if (!IsNumericAddress(address)) return CheckOwnName(options, address, bind, remarks);
  if (options.bind.empty() && bind != address && !HasLocalAddress(address)) {
    remarks.Note(
        absl::StrCat("warning: ", address, " is not an address of this host and must lead to it"));
  }
  return absl::OkStatus();
}

absl::Status CheckOutsideSubnets(const std::string& address, const std::string& bind,
                                 const std::vector<SubnetConfig>& subnets, Remarks& remarks) {
  if (subnets.empty()) return absl::OkStatus();
  const bool is_wildcard = IsAnyAddress(bind);
  const ResolvedAddresses own = ResolveHostName(is_wildcard ? address : bind);
  for (const std::string& each : own.value_or(std::vector<std::string>())) {
    for (const SubnetConfig& subnet : subnets) {
      if (!AddressPool(subnet.cidr).Contains(each)) continue;
      const std::string why =
          absl::StrCat("this host's address ", each, " is in ", subnet.cidr,
                       ", which is for mount targets: hosts need addresses outside it");
      if (is_wildcard) return absl::FailedPreconditionError(why);
      remarks.Note("warning: " + why);
    }
  }
  return absl::OkStatus();
}

}  // namespace openefs
