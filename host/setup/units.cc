#include "host/setup/units.h"

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

extern char** environ;

namespace openefs {
namespace {

constexpr char kTarget[] = "openefs.target";

struct Ended {
  int code = -1;
  std::string said;  // by both of its outputs
};

// This program blocks signals that its children must hear.
Ended Run(const std::vector<std::string>& words) {
  std::vector<char*> arguments;
  for (const std::string& word : words) arguments.push_back(const_cast<char*>(word.c_str()));
  arguments.push_back(nullptr);
  int ends[2];
  if (::pipe(ends) != 0) return {-1, std::strerror(errno)};
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, ends[1], STDERR_FILENO);
  posix_spawn_file_actions_addclose(&actions, ends[0]);
  posix_spawn_file_actions_addclose(&actions, ends[1]);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  pid_t pid = -1;
  const int error =
      ::posix_spawnp(&pid, arguments[0], &actions, &attributes, arguments.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  ::close(ends[1]);
  Ended ended;
  char buffer[4096];
  ssize_t got = 0;
  while ((got = ::read(ends[0], buffer, sizeof buffer)) > 0) {
    ended.said.append(buffer, static_cast<size_t>(got));
  }
  ::close(ends[0]);
  if (error != 0) return {-1, absl::StrCat(words[0], ": ", std::strerror(error))};
  int status = 0;
  ::waitpid(pid, &status, 0);
  ended.code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  return ended;
}

absl::Status Systemctl(std::vector<std::string> words, const std::vector<std::string>& units) {
  words.insert(words.begin(), "systemctl");
  words.insert(words.end(), units.begin(), units.end());
  const Ended ended = Run(words);
  if (ended.code == 0) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("systemctl: ", absl::StripAsciiWhitespace(ended.said)));
}

// The units restart without a limit, unless an operator has set one.
bool KeepsFailing(const std::string& unit) {
  constexpr int kToleratedRestarts = 3;
  const auto show = [&](const char* property) {
    return Run({"systemctl", "show", "--value", "--property", property, unit}).said;
  };
  const std::string state = show("SubState");
  if (!state.starts_with("auto-restart")) return state == "failed\n";
  int restarts = 0;
  return absl::SimpleAtoi(show("NRestarts"), &restarts) && restarts > kToleratedRestarts;
}

}  // namespace

bool SystemdRuns() {
  std::error_code error;
  return std::filesystem::exists("/run/systemd/system", error);
}

// Starting does not wait for the roles: whoever asks looks whether they serve.
absl::Status EnableUnits(const std::vector<std::string>& units) {
  if (absl::Status read = ReloadUnits(); !read.ok()) return read;
  (void)Systemctl({"reset-failed"}, units);  // restarts are counted anew
  std::vector<std::string> all = units;
  all.emplace_back(kTarget);
  return Systemctl({"enable", "--now", "--no-block", "--quiet"}, all);
}

absl::Status EnableUnitsAtBoot(const std::vector<std::string>& units) {
  if (absl::Status read = ReloadUnits(); !read.ok()) return read;
  std::vector<std::string> all = units;
  all.emplace_back(kTarget);
  return Systemctl({"enable", "--quiet"}, all);
}

bool StartsAtBoot(const std::string& unit) { return Systemctl({"is-enabled"}, {unit}).ok(); }

UnitState StateOf(const std::string& unit) {
  const Ended ended = Run({"systemctl", "is-active", unit});
  if (ended.code == 0) return UnitState::kRuns;
  const absl::string_view said = absl::StripAsciiWhitespace(ended.said);
  const bool stopped = said == "inactive" || said == "unknown" || said == "deactivating";
  return stopped ? UnitState::kStopped : UnitState::kFails;
}

absl::Status ReloadUnits() { return Systemctl({"daemon-reload"}, {}); }

absl::Status StartUnit(const std::string& unit) { return Systemctl({"start"}, {unit}); }

absl::Status RestartUnit(const std::string& unit) {
  (void)Systemctl({"reset-failed"}, {unit});  // or it may have used up its tries
  return Systemctl({"restart"}, {unit});
}

absl::Status DisableUnits(const std::vector<std::string>& units) {
  return Systemctl({"disable", "--now", "--quiet"}, units);
}

std::string WhyNotRunning(const std::string& unit) {
  if (!KeepsFailing(unit)) return "";
  const Ended log = Run({"journalctl", "--unit", unit, "--lines", "1", "--output", "cat", "--quiet",
                         "_COMM=openefs"});
  const std::string line(absl::StripAsciiWhitespace(log.said));
  return log.code == 0 && !line.empty() ? line : unit + " has failed: systemctl status " + unit;
}

}  // namespace openefs
