#include "control/web/http/origin.h"

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "common/host_port.h"
#include "common/ip_range.h"

namespace openefs::control {
namespace {

bool IsInRanges(const std::vector<std::string>& ranges, const std::string& address) {
  return std::ranges::any_of(ranges, [&](const std::string& text) {
    const std::optional<IpRange> range = IpRange::Parse(text);
    return range && range->Contains(address);
  });
}

// RFC 9110 5.3: several fields of one name are one list. In lower case.
std::vector<std::string> ListInFields(const HttpRequest& request, const char* name) {
  std::vector<std::string> items;
  for (const auto& [field, value] : request.headers) {
    if (field != name) continue;
    for (const absl::string_view item : absl::StrSplit(value, ',', absl::SkipWhitespace()))
      items.push_back(absl::AsciiStrToLower(absl::StripAsciiWhitespace(item)));
  }
  return items;
}

// Some proxies add the port.
std::optional<std::string> ForwardedAddress(const std::string& hop) {
  if (hop.find('/') != std::string::npos) return std::nullopt;
  std::optional<IpRange> address = IpRange::Parse(hop);
  if (!address) address = IpRange::Parse(HostIn(hop));
  if (!address) return std::nullopt;
  const std::string block = address->ToString();
  return block.substr(0, block.find('/'));
}

}  // namespace

bool IsLoopbackClient(const std::string& address) {
  return IsInRanges({"127.0.0.0/8", "::1"}, address);
}

bool FindOrigin(const std::vector<std::string>& proxies, HttpRequest& request) {
  bool is_local = IsLoopbackClient(request.client);
  request.proxied = IsInRanges(proxies, request.client);
  if (request.proxied) {
    // Each proxy appends its peer. The client may have made up what stands before its own address.
    std::vector<std::string> hops = ListInFields(request, "x-forwarded-for");
    for (; !hops.empty() && IsInRanges(proxies, request.client); hops.pop_back()) {
      const std::optional<std::string> address = ForwardedAddress(hops.back());
      if (!address) return false;
      request.client = *address;
      is_local = is_local && IsLoopbackClient(*address);
    }
    const std::vector<std::string> schemes = ListInFields(request, "x-forwarded-proto");
    if (!schemes.empty())
      request.secure = std::ranges::all_of(schemes, [](const auto& one) { return one == "https"; });
  }
  request.exposed = !request.secure && !is_local;
  return true;
}

}  // namespace openefs::control
