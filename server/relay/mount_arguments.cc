#include "server/relay/mount_arguments.h"

#include <sys/mount.h>

#include <algorithm>
#include <string_view>

#include "absl/strings/str_cat.h"

namespace openefs::relay {
namespace {

// The kernel takes the last of two values, so a user's come after these.
constexpr char kUsualOptions[] = "vers=4.2,rsize=1048576,wsize=1048576,hard,timeo=600,retrans=2";

struct MountFlag {
  std::string_view sets;
  std::string_view clears;
  unsigned long bit;
};
constexpr MountFlag kMountFlags[] = {{"ro", "rw", MS_RDONLY},
                                     {"nosuid", "suid", MS_NOSUID},
                                     {"nodev", "dev", MS_NODEV},
                                     {"noexec", "exec", MS_NOEXEC},
                                     {"sync", "async", MS_SYNCHRONOUS},
                                     {"noatime", "atime", MS_NOATIME},
                                     {"nodiratime", "diratime", MS_NODIRATIME},
                                     {"relatime", "norelatime", MS_RELATIME},
                                     {"strictatime", "nostrictatime", MS_STRICTATIME},
                                     {"lazytime", "nolazytime", MS_LAZYTIME},
                                     {"dirsync", "nodirsync", MS_DIRSYNC},
                                     {"remount", "noremount", MS_REMOUNT}};

// A tunnel always has what `tls` and `iam` ask of amazon-efs-utils. The rest is for mount(8).
constexpr std::string_view kDroppedOptions[] = {"tls",    "iam",    "defaults", "auto",   "noauto",
                                                "nofail", "nouser", "_netdev",  "comment"};

constexpr std::string_view kTransportOptions[] = {"addr", "clientaddr", "port",       "proto",
                                                  "rdma", "udp",        "noresvport", "xprtsec"};

// An SELinux context has commas between quotes.
std::vector<std::string> SplitOptions(const std::vector<std::string>& items) {
  std::vector<std::string> options;
  for (const std::string& item : items) {
    options.emplace_back();
    bool quoted = false;
    for (const char c : item) {
      quoted ^= c == '"';
      if (c == ',' && !quoted) {
        options.emplace_back();
      } else {
        options.back() += c;
      }
    }
  }
  std::erase(options, "");
  return options;
}

// Only sessions make it safe to send a request again through another front-end.
bool IsVersionWithoutSessions(const std::string& name, const std::string& value) {
  if (name == "vers" || name == "nfsvers") return value != "4" && value != "4.1" && value != "4.2";
  return name == "v2" || name == "v3" || name == "v4.0" || (name == "minorversion" && value == "0");
}

absl::Status AddMountOption(const std::string& option, MountArguments* arguments) {
  const std::string name = option.substr(0, option.find('='));
  const std::string value = option.substr(std::min(name.size() + 1, option.size()));
  if (std::ranges::count(kTransportOptions, name) > 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("remove the mount option ", option, ": the relay chooses the transport"));
  }
  if (IsVersionWithoutSessions(name, value)) {
    return absl::InvalidArgumentError(
        absl::StrCat("remove the mount option ", option, ": a tunnel needs NFSv4.1 or 4.2"));
  }
  for (const MountFlag& flag : kMountFlags) {
    if (option != flag.sets && option != flag.clears) continue;
    arguments->flags &= ~flag.bit;
    if (option == flag.sets) arguments->flags |= flag.bit;
    return absl::OkStatus();
  }
  const bool dropped = std::ranges::count(kDroppedOptions, name) > 0 || name.starts_with("x-") ||
                       name.starts_with("X-");
  if (!dropped) absl::StrAppend(&arguments->data, ",", option);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<MountArguments> MakeMountArguments(const Entrance& entrance, const std::string& path,
                                                  const std::vector<std::string>& options) {
  if (!path.starts_with('/')) {
    return absl::InvalidArgumentError(absl::StrCat("the path \"", path, "\" must begin with /"));
  }
  MountArguments arguments;
  arguments.source = absl::StrCat(entrance.address, ":", path);
  arguments.data = kUsualOptions;
  for (const std::string& option : SplitOptions(options)) {
    if (absl::Status added = AddMountOption(option, &arguments); !added.ok()) return added;
  }
  absl::StrAppend(&arguments.data, ",proto=tcp,clientaddr=127.0.0.1,addr=", entrance.address,
                  ",port=", entrance.port);
  return arguments;
}

}  // namespace openefs::relay
