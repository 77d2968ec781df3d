#include "cli/input/network_option.h"

#include <optional>

#include "absl/strings/ascii.h"
#include "common/ip_range.h"
#include "metadata/client/client_networks.h"

namespace openefs::cli {

std::string ParseNetworkOption(std::string& text) {
  absl::StripAsciiWhitespace(&text);
  const std::optional<IpRange> network = IpRange::Parse(text);
  if (!network)
    return "'" + text + "' is not an IP address, or a network such as 10.0.1.0/24 or fd00:1::/64";
  const std::string canonical = network->ToString();
  // /2 for /24, or /6 for /64.
  if (network->prefix_length() < 8 && text != canonical)
    return "'" + text + "' would admit all of " + canonical;
  text = canonical;
  return "";
}

std::string ParseClientNetworkOption(std::string& text) {
  absl::StripAsciiWhitespace(&text);
  return text == metadata::kHostNetworks ? "" : ParseNetworkOption(text);
}

}  // namespace openefs::cli
