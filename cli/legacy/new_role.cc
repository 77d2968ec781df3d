#include "cli/legacy/new_role.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/config/print_role_config.h"
#include "common/files.h"
#include "common/host_port.h"
#include "common/text.h"
#include "host/setup/addresses.h"

namespace openefs::cli::legacy {
namespace {

namespace fs = std::filesystem;

bool IsIpv6(const std::string& text) {
  in6_addr address;
  return ::inet_pton(AF_INET6, text.c_str(), &address) == 1;
}

bool IsName(const std::string& text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-';
  });
}

// Where the port begins: the colon behind the host; npos if there is none.
size_t PortColon(const std::string& text) {
  if (text.starts_with('[')) {
    const size_t close = text.find(']');
    return close == std::string::npos ? close : text.find(':', close);
  }
  return text.find(':');
}

}  // namespace

std::string Endpoint::ToString() const { return HostPort(host, port); }

absl::StatusOr<Endpoint> ParseHost(const std::string& text, int default_port) {
  const absl::Status wrong =
      absl::InvalidArgumentError(absl::StrCat("\"", text, "\" is not HOST or HOST:PORT"));
  Endpoint parsed{text, default_port};
  if (IsIpv6(text)) return parsed;
  const size_t colon = PortColon(text);
  if (colon != std::string::npos) {
    parsed.host = text.substr(0, colon);
    const bool number = absl::SimpleAtoi(text.substr(colon + 1), &parsed.port);
    if (!number || parsed.port < 1 || parsed.port > 65535) return wrong;
  }
  if (parsed.host.starts_with('[') && parsed.host.ends_with(']')) {
    parsed.host = parsed.host.substr(1, parsed.host.size() - 2);
    if (!IsIpv6(parsed.host)) return wrong;
    return parsed;
  }
  if (!IsName(parsed.host)) return wrong;
  return parsed;
}

std::string MetricsAddressOf(Role role, const Endpoint& self) {
  return IsNumericAddress(self.host) ? MetricsAddress(role, self.host) : "";
}

absl::Status CheckDirectoryIsFree(const RoleConfig& config) {
  std::error_code error;
  const bool there = fs::exists(config.data_dir, error);
  if (!error && (!there || fs::is_empty(config.data_dir, error)) && !error) return absl::OkStatus();
  if (error) {
    return absl::PermissionDeniedError(absl::StrCat(config.data_dir, ": ", error.message()));
  }
  return absl::FailedPreconditionError(
      absl::StrCat(config.data_dir,
                   " is not empty: a new node needs an empty directory, and an existing node keeps "
                   "its configuration"));
}

absl::Status WriteNewRoleFile(RoleConfig config, const std::string& path) {
  std::error_code error;
  if (fs::exists(path, error) || error) {
    return absl::AlreadyExistsError(absl::StrCat(path, " already exists; name another --output"));
  }
  config.allow_plaintext = true;
  absl::Status written = WriteFileDurably(path, PrintRoleConfig(config));
  if (!written.ok()) return written;
  std::fprintf(stderr,
               "WARNING: %s says `allow_plaintext: true`: this cluster neither encrypts nor "
               "authenticates anything. `openefs cluster init --az ZONE` creates one that does.\n",
               EscapeUnprintable(path).c_str());
  return absl::OkStatus();
}

}  // namespace openefs::cli::legacy
