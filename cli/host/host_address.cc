#include "cli/host/host_address.h"

#include <algorithm>
#include <cstdio>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/host/addresses.h"
#include "cli/output/mount_line.h"
#include "common/address_pool.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/host_port.h"
#include "common/name_cache.h"
#include "common/return_if_error.h"
#include "common/stop_signal.h"

namespace openefs::cli {
namespace {

// With its port, a name has to fit the 256 bytes that the cluster map allows.
constexpr size_t kMaxHostNameBytes = 250;
constexpr size_t kMaxLabelBytes = 63;

// Debian's library cannot serve metrics on IPv6.
bool IsIpv4(const std::string& text) {
  return IsNumericAddress(text) && text.find(':') == std::string::npos;
}

bool IsIpv4Loopback(const std::string& address) { return address.starts_with("127."); }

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

ResolvedAddresses AwaitOwnName(const HostOptions& options, const std::string& name) {
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + options.patience_s * 1'000;
  ResolvedAddresses found = ResolveHostName(name);
  if (found.ok()) return found;
  if (!options.given_flags.contains("--wait")) {
    return absl::UnavailableError(
        absl::StrCat(found.status().message(),
                     ". Add it to DNS or to /etc/hosts on every host, or wait for it with --wait"));
  }
  std::fprintf(stderr, "waiting for %s to resolve\n", name.c_str());
  while (!found.ok() && SystemClock::Get()->MonotonicMs() < deadline_ms) {
    StopSignal().Sleep(NameCache::kRefreshMs);
    found = ResolveHostName(name);
  }
  return found;
}

// The roles of a host reach each other by its name too.
absl::Status CheckOwnName(const HostOptions& options, const std::string& name,
                          const std::string& bind) {
  OPENEFS_ASSIGN_OR_RETURN(std::vector<std::string> found, AwaitOwnName(options, name));
  std::erase_if(found, [](const std::string& address) { return !IsIpv4(address); });
  if (found.empty()) return absl::InvalidArgumentError(name + " has no IPv4 address");
  if (std::ranges::count(found, bind) > 0) return absl::OkStatus();
  const std::string resolves = absl::StrCat(name, " resolves to ", found.front(), " here");
  if (std::ranges::all_of(found, IsIpv4Loopback)) {
    if (!IsAnyAddress(bind)) {
      return absl::FailedPreconditionError(
          absl::StrCat(resolves, ", where nothing would listen with --bind ", bind,
                       ": correct its line in /etc/hosts, or bind 0.0.0.0"));
    }
    std::fprintf(stderr,
                 "warning: %s. Other hosts and clients must resolve it to an address of this host "
                 "that they can reach\n",
                 resolves.c_str());
  } else if (std::ranges::none_of(found, HasLocalAddress) && options.bind.empty()) {
    std::fprintf(stderr, "warning: %s, which is not an address of this host and must lead to it\n",
                 resolves.c_str());
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> ChooseHostAddress(const HostOptions& options,
                                              const std::vector<HostRole>& roles,
                                              const std::string& peer) {
  const std::string present = roles.empty() ? "" : AdvertisedHost(roles.front().config);
  const auto is_specific = [](const std::string& host) {
    return !host.empty() && !IsAnyAddress(host);
  };
  std::string address = options.address;
  if (is_specific(present) && (address.empty() || peer.empty())) address = present;
  if (address.empty() && is_specific(options.bind)) address = options.bind;
  if (address.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(address, FindOwnAddress(peer));
  }
  OPENEFS_RETURN_IF_ERROR(
      CheckHostAddress(options, address, ChooseBindAddress(options, roles, address)));
  return address;
}

std::string ChooseBindAddress(const HostOptions& options, const std::vector<HostRole>& roles,
                              const std::string& address) {
  if (!options.bind.empty()) return options.bind;
  for (const HostRole& role : roles) {
    const std::string bound = BoundHost(role.config);
    if (AdvertisedHost(role.config) == address && IsIpv4(bound)) return bound;
  }
  return IsNumericAddress(address) ? address : "0.0.0.0";
}

absl::Status CheckHostAddress(const HostOptions& options, const std::string& address,
                              const std::string& bind) {
  if (IsAnyAddress(address)) {
    return absl::InvalidArgumentError(address +
                                      " names no host: pass it to --bind to listen everywhere");
  }
  if (!IsIpv4(address) && !IsHostName(address)) {
    return absl::InvalidArgumentError(
        address + " is not usable: a host needs a name or a numeric IPv4 address, without a port");
  }
  if (!IsIpv4(bind)) {
    return absl::InvalidArgumentError(bind + " is not usable: --bind takes a numeric IPv4 address");
  }
  // A configuration may be written before the network is ready.
  if (options.no_start) return absl::OkStatus();
  if (!IsIpv4(address)) return CheckOwnName(options, address, bind);
  if (options.bind.empty() && bind != address && !HasLocalAddress(address)) {
    std::fprintf(stderr, "warning: %s is not an address of this host and must lead to it\n",
                 address.c_str());
  }
  return absl::OkStatus();
}

absl::Status CheckOutsideSubnets(const std::string& address, const std::string& bind,
                                 const std::vector<SubnetConfig>& subnets) {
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
      std::fprintf(stderr, "warning: %s\n", why.c_str());
    }
  }
  return absl::OkStatus();
}

}  // namespace openefs::cli
