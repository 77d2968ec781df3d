#include "host/connection/mount_line.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace openefs {

std::string MountLine(const std::string& address, int port, bool tls, const std::string& directory,
                      bool needs_ipv6) {
  // Some shells expand brackets outside quotes.
  const bool has_brackets = absl::StrContains(address, ':');
  const std::string source = has_brackets ? "'[" + address + "]:/'" : address + ":/";
  return absl::StrCat(
      "mount -t nfs4 -o vers=4.2,proto=", has_brackets || needs_ipv6 ? "tcp6" : "tcp",
      ",port=", port, ",rsize=1048576,wsize=1048576,hard,timeo=600,retrans=2,", "X-mount.mkdir",
      tls ? ",xprtsec=tls " : " ", source, " /mnt/efs/", directory);
}

std::string MountDirectoryOf(const std::string& id, const std::string& name) {
  constexpr size_t kLongestName = 64;
  const auto is_plain = [](char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; };
  return !name.empty() && name.size() <= kLongestName && std::ranges::all_of(name, is_plain) ? name
                                                                                             : id;
}

bool IsAnyAddress(const std::string& address) {
  return address == "0.0.0.0" || address == "::" || address == "[::]";
}

}  // namespace openefs
