#include "cli/mount/relay.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "cli/input/command.h"
#include "cli/mount/relay_socket.h"
#include "cli/output/report.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "host/roles/shutdown.h"
#include "host/setup/units.h"
#include "server/relay/relay.h"

namespace openefs::cli {
namespace {

constexpr int64_t kRelayLockPollMs = 50;

// `succeeds`: whether it waits for another relay to end, rather than leave the work to that one.
absl::Status RunRelay(const MountConfig& config, bool succeeds) {
  BlockShutdownSignals();
  relay::RelayOptions options;
  options.state_dir = config.state_dir;
  options.load_cluster = [path = config.path]() -> absl::StatusOr<relay::Cluster> {
    OPENEFS_ASSIGN_OR_RETURN(const MountConfig now, LoadMountConfig(path));
    return now.cluster;
  };
  auto started = relay::Relay::Start(options);
  if (absl::IsAborted(started.status())) {
    if (!succeeds) return absl::OkStatus();
    Log(LogLevel::kInfo, "relay.waiting_for_lock", {{"state_dir", config.state_dir}});
  }
  while (absl::IsAborted(started.status())) {
    if (ShutdownSignalledWithin(kRelayLockPollMs)) return absl::OkStatus();
    started = relay::Relay::Start(options);
  }
  if (!started.ok()) return started.status();
  return ServeTunnelRequests(**started, config.state_dir);
}

// As `systemd-escape --path`.
std::string RelayUnitOf(const std::string& config_path) {
  std::string instance;
  for (const char c : config_path.substr(1)) {
    if (c == '/') {
      instance += '-';
    } else if (absl::ascii_isalnum(c) || c == '_' || c == ':' || (c == '.' && !instance.empty())) {
      instance += c;
    } else {
      absl::StrAppend(&instance, "\\x", absl::Hex(static_cast<uint8_t>(c), absl::kZeroPad2));
    }
  }
  return "openefs-relay@" + instance + ".service";
}

// It keeps neither the caller's files nor its directory, which may be on one of its own mounts.
[[noreturn]] void BecomeRelayDaemon(const MountConfig& config, int log) {
  const int nothing = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (::setsid() < 0 || ::chdir("/") != 0 || ::dup2(nothing, STDIN_FILENO) < 0 ||
      ::dup2(log, STDOUT_FILENO) < 0 || ::dup2(log, STDERR_FILENO) < 0) {
    ::_exit(ReportError(absl::InternalError(std::strerror(errno))));
  }
  ::closefrom(STDERR_FILENO + 1);
  (void)::prctl(PR_SET_NAME, "openefs-relay");
  const absl::Status ended = RunRelay(config, /*succeeds=*/false);
  ::_exit(ended.ok() ? 0 : ReportError(ended));
}

}  // namespace

absl::Status StartRelayInBackground(const MountConfig& config) {
  if (SystemdRuns() && StartUnit(RelayUnitOf(config.path)).ok()) return absl::OkStatus();
  std::error_code shown_by_open;
  std::filesystem::create_directories(config.state_dir, shown_by_open);
  const std::string file = config.state_dir + "/log";
  const int log = ::open(file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (log < 0) return absl::InternalError("cannot open " + file + ": " + std::strerror(errno));
  const pid_t child = ::fork();
  if (child == 0) BecomeRelayDaemon(config, log);
  const int error = errno;
  ::close(log);
  if (child > 0) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("cannot start the relay: ", std::strerror(error)));
}

void AddRelayCommand(CLI::App& app, int* exit_code) {
  auto path = std::make_shared<std::string>(kUsualMountConfig);
  CLI::App* command =
      app.add_subcommand("relay", "Carry this host's tunnel mounts; `openefs mount` starts it");
  command->add_option("--config", *path, "File with the cluster's front-ends, CA and access key")
      ->capture_default_str();
  command->callback([path, exit_code] {
    const absl::StatusOr<MountConfig> config = LoadMountConfig(*path);
    const absl::Status ended = config.ok() ? RunRelay(*config, /*succeeds=*/true) : config.status();
    *exit_code = ended.ok() ? 0 : ReportError(ended);
  });
}

}  // namespace openefs::cli
