// `openefs mount`: mounts a file system through the host's relay. It takes the arguments that
// mount(8) gives to a helper, so /usr/sbin/mount.openefs only passes them on.
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "cli/input/command.h"
#include "cli/mount/mount_config.h"
#include "cli/mount/relay.h"
#include "cli/mount/relay_socket.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/return_if_error.h"
#include "server/relay/mount_arguments.h"

namespace openefs::cli {
namespace {

constexpr int64_t kRelayStartMs = 10'000;
constexpr auto kRelayStartPause = std::chrono::milliseconds(20);
constexpr auto kMountRetryPause = std::chrono::seconds(1);
constexpr uint32_t kMaxRetryMinutes = 10'000;  // what nfs(5) takes for "for ever"
// As amazon-efs-utils. Linux's own 128 KiB slow sequential reads down.
constexpr int kMountReadAheadKib = 15'360;

struct MountCommandLine {
  std::string source;
  std::string directory;
  std::vector<std::string> options;
  bool fake = false;
  bool verbose = false;
};

struct WantedMount {
  relay::Target target;
  std::string path = "/";
  std::string config = kUsualMountConfig;
  uint32_t retry_minutes = 0;
  std::string kernel_options;
};

absl::StatusOr<WantedMount> ReadWantedMount(const MountCommandLine& line) {
  WantedMount wanted;
  const size_t colon = line.source.find(':');
  wanted.target.file_system = line.source.substr(0, colon);
  if (colon != std::string::npos) wanted.path = line.source.substr(colon + 1);
  const std::string all = absl::StrJoin(line.options, ",");
  std::vector<absl::string_view> others;
  for (absl::string_view option : absl::StrSplit(all, ',')) {
    if (absl::ConsumePrefix(&option, "config=")) {
      wanted.config = std::string(option);
    } else if (absl::ConsumePrefix(&option, "accesspoint=")) {
      // An empty variable in a script must not mount the whole file system.
      if (option.empty()) return absl::InvalidArgumentError("accesspoint= needs an id");
      wanted.target.access_point = std::string(option);
    } else if (!absl::ConsumePrefix(&option, "retry=")) {
      others.push_back(option);
    } else if (!absl::SimpleAtoi(option, &wanted.retry_minutes) ||
               wanted.retry_minutes > kMaxRetryMinutes) {
      return absl::InvalidArgumentError("retry= needs a number of minutes, up to 10000");
    }
  }
  wanted.kernel_options = absl::StrJoin(others, ",");
  OPENEFS_RETURN_IF_ERROR(relay::Validate(wanted.target));
  OPENEFS_RETURN_IF_ERROR(
      relay::MakeMountArguments({}, wanted.path, {wanted.kernel_options}).status());
  return wanted;
}

absl::StatusOr<relay::Entrance> StartRelayAndRequest(const MountConfig& config,
                                                     const relay::Target& target) {
  absl::StatusOr<relay::Entrance> entrance = RequestTunnel(config.state_dir, target);
  if (!absl::IsFailedPrecondition(entrance.status())) return entrance;
  OPENEFS_RETURN_IF_ERROR(StartRelayInBackground(config));
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + kRelayStartMs;
  while (SystemClock::Get()->MonotonicMs() < deadline_ms) {
    std::this_thread::sleep_for(kRelayStartPause);
    entrance = RequestTunnel(config.state_dir, target);
    if (!absl::IsFailedPrecondition(entrance.status())) return entrance;
  }
  return absl::InternalError("the relay does not start; `openefs relay --config " + config.path +
                             "` shows why");
}

absl::StatusOr<relay::Entrance> AwaitTunnel(const MountConfig& config, const WantedMount& wanted) {
  const int64_t deadline_ms =
      SystemClock::Get()->MonotonicMs() + int64_t{wanted.retry_minutes} * 60'000;
  absl::StatusOr<relay::Entrance> entrance = StartRelayAndRequest(config, wanted.target);
  while (absl::IsUnavailable(entrance.status()) &&
         SystemClock::Get()->MonotonicMs() < deadline_ms) {
    std::this_thread::sleep_for(kMountRetryPause);
    entrance = StartRelayAndRequest(config, wanted.target);
  }
  if (entrance.ok()) return entrance;
  return absl::Status(
      entrance.status().code(),
      absl::StrCat("cannot mount ", wanted.target.file_system, ": ", entrance.status().message()));
}

absl::Status MountFailure(int error, const std::string& source, const std::string& directory) {
  std::string reason = std::strerror(error);
  if (error == ENODEV) reason = "the kernel has no NFSv4 client";
  if (error == ENOENT) reason = "the file system has no such directory";
  if (error == EINVAL) reason = "the kernel refuses a mount option; dmesg names it";
  if (error == EBUSY) reason = "it is mounted there already, or busy";
  return absl::InternalError(
      absl::StrCat("cannot mount ", source, " on ", directory, ": ", reason));
}

// The mount works without it, as in a container whose /sys is read-only.
void RaiseReadAhead(const std::string& directory) {
  struct statx status {};
  if (::statx(AT_FDCWD, directory.c_str(), AT_STATX_DONT_SYNC, 0, &status) != 0) return;
  std::ofstream(absl::StrCat("/sys/class/bdi/", status.stx_dev_major, ":", status.stx_dev_minor,
                             "/read_ahead_kb"))
      << kMountReadAheadKib;
}

absl::Status RunMount(const MountCommandLine& line) {
  OPENEFS_ASSIGN_OR_RETURN(const WantedMount wanted, ReadWantedMount(line));
  if (::geteuid() != 0) return absl::PermissionDeniedError("only root can mount");
  OPENEFS_ASSIGN_OR_RETURN(const MountConfig config, LoadMountConfig(wanted.config));
  std::error_code error;
  if (!std::filesystem::is_directory(line.directory, error)) {
    return absl::InvalidArgumentError("the mount point " + line.directory + " is not a directory");
  }
  OPENEFS_ASSIGN_OR_RETURN(const relay::Entrance entrance, AwaitTunnel(config, wanted));
  OPENEFS_ASSIGN_OR_RETURN(
      const relay::MountArguments arguments,
      relay::MakeMountArguments(entrance, wanted.path, {wanted.kernel_options}));
  // The kernel only shows this name. By it, `mount -a` knows that a line of fstab is mounted.
  const std::string source = wanted.target.file_system + ":" + wanted.path;
  if (line.verbose) SafePrintf("%s on %s (%s)\n", source, line.directory, arguments.data);
  if (line.fake) return absl::OkStatus();
  if (::mount(source.c_str(), line.directory.c_str(), "nfs4", arguments.flags,
              arguments.data.c_str()) != 0) {
    return MountFailure(errno, source, line.directory);
  }
  RaiseReadAhead(line.directory);
  return absl::OkStatus();
}

}  // namespace

void AddMountCommand(CLI::App& app, int* exit_code) {
  auto line = std::make_shared<MountCommandLine>();
  CLI::App* command =
      app.add_subcommand("mount", "Mount a file system through a TLS tunnel that fails over");
  command->add_option("source", line->source, "File system's id and a path in it: fs-ID:/PATH")
      ->required();
  command->add_option("directory", line->directory, "Mount point")->required();
  command
      ->add_option("-o,--options", line->options,
                   "config=FILE, accesspoint=ID, retry=MINUTES and options of nfs(5)")
      ->allow_extra_args(false);
  command->add_flag("-f,--fake", line->fake, "Check everything, but do not mount");
  command->add_flag("-v,--verbose", line->verbose, "Print the options that the kernel gets");
  command->add_flag("-n,-s")->description("Ignored; mount(8) passes them");
  command->callback([line, exit_code] {
    const absl::Status mounted = RunMount(*line);
    *exit_code = mounted.ok() ? 0 : ReportError(mounted);
  });
}

}  // namespace openefs::cli
