#include "cli/input/audited_command.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "control/cluster/enrolment/join_token.h"

namespace openefs::cli {
namespace {

// A command has an event unless one of these words is part of its name.
constexpr std::string_view kUnauditedWords[] = {
    // These only read.
    "audit", "ca", "check", "describe", "du", "extract", "find", "fsck", "inspect", "list", "ls",
    "status", "stores", "top", "usage", "verify", "clients", "locks", "owners",
    // These change only through API calls, which have their own events.
    "access-point", "evict", "jobs", "mount-target", "policy", "quota", "replication", "schedule",
    "security-group", "snapshot", "user-groups"};

// These may run while the system group cannot commit, so they start without waiting for it.
constexpr std::string_view kRepairWords[] = {
    "add-node",       "add-replica",  "format",          "init",    "join",        "leave",
    "remove-replica", "replace-host", "replace-replica", "restart", "set-address", "transfer"};

// Most of these name a file, but a user may pass the secret itself by mistake.
constexpr std::string_view kSecretOptions[] = {
    "credentials", "new-recovery-key", "passphrase-file", "recovery-key", "root-key-file",
    "token",       "password-file",    "webhook",         "webhook-file"};

bool MayBeSecret(const std::string& option, const std::string& value) {
  const bool url_with_password =
      (option == "smtp" || absl::StrContains(value, "://")) && absl::StrContains(value, '@');
  return std::ranges::count(kSecretOptions, option) > 0 || url_with_password ||
         absl::StrContains(value, control::JoinToken::kPrefix);
}

// An option group is a subcommand without a name.
void AuditCommandLine(const CLI::App& command, control::AuditRecord& record) {
  for (const CLI::Option* option : command.get_options()) {
    if (option->count() == 0) continue;
    const std::string& name = option->get_single_name();
    const std::string value = absl::StrJoin(option->results(), " ");
    record.parameters[name] = MayBeSecret(name, value) ? "HIDDEN_DUE_TO_SECURITY_REASONS" : value;
  }
  for (const CLI::App* below : command.get_subcommands({})) {
    if (!below->get_name().empty()) {
      if (!below->parsed()) continue;
      absl::StrAppend(&record.name, record.name.empty() ? "" : " ", below->get_name());
    }
    AuditCommandLine(*below, record);
  }
}

bool HasCommandWord(const std::string& command, const auto& words) {
  const std::vector<std::string> own = absl::StrSplit(command, ' ');
  return std::ranges::any_of(
      own, [&](const std::string& word) { return std::ranges::count(words, word) > 0; });
}

}  // namespace

CommandAudit::Kind DescribeCommand(const CLI::App& program, control::AuditRecord& record) {
  AuditCommandLine(program, record);
  if (HasCommandWord(record.name, kUnauditedWords)) return CommandAudit::Kind::kUnaudited;
  return HasCommandWord(record.name, kRepairWords) ? CommandAudit::Kind::kRepair
                                                   : CommandAudit::Kind::kChange;
}

}  // namespace openefs::cli
