#include "cli/output/mount_line.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace openefs::cli {

std::string MountLine(const std::string& address, int port, bool tls,
                      const std::string& directory) {
  return absl::StrCat("mount -t nfs4 -o vers=4.1,proto=tcp,port=", port,
                      ",rsize=1048576,wsize=1048576,hard,timeo=600,retrans=2,",
                      "X-mount.mkdir,noresvport", tls ? ",xprtsec=tls " : " ", address,
                      ":/ /mnt/efs/", directory);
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

}  // namespace openefs::cli
