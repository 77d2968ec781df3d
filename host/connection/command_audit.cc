#include "host/connection/command_audit.h"

#include <pwd.h>
#include <unistd.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/random.h"
#include "control/cluster/enrolment/join_token.h"
#include "control/file_systems/audit/audit_log.h"
#include "control/web/http/request_id.h"
#include "proto/efs_keys.h"

namespace openefs::cli {
namespace {

// A command has an event unless one of these words is part of its name.
constexpr std::string_view kUnauditedWords[] = {
    // These only read.
    "audit", "ca", "check", "describe", "du", "extract", "find", "fsck", "inspect", "list", "ls",
    "status", "stores", "top", "usage", "verify", "clients", "locks",
    // These change only through API calls, which have their own events.
    "access-point", "evict", "jobs", "mount-target", "policy", "quota", "replication",
    "security-group", "snapshot", "user-groups"};

// These may run while the system group cannot commit, so they start without waiting for it.
constexpr std::string_view kRepairWords[] = {
    "add-node",       "add-replica",  "format",          "init",    "join",        "leave",
    "remove-replica", "replace-host", "replace-replica", "restart", "set-address", "transfer"};

// Most of these name a file, but a user may pass the secret itself by mistake.
constexpr std::string_view kSecretOptions[] = {
    "credentials", "new-recovery-key", "passphrase-file", "recovery-key", "root-key-file",
    "token",       "password-file",    "webhook",         "webhook-file"};

CommandAudit* running_command_audit = nullptr;

std::string UnixUserName() {
  const char* const invoker = std::getenv("SUDO_USER");
  if (invoker != nullptr && *invoker != 0) return invoker;
  std::array<char, 4'096> buffer;
  passwd entry;
  passwd* found = nullptr;
  ::getpwuid_r(::getuid(), &entry, buffer.data(), buffer.size(), &found);
  return found != nullptr ? found->pw_name : std::to_string(::getuid());
}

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

control::AuditRecord NewHostAuditRecord(const std::string& account) {
  std::array<char, 256> host = {};
  ::gethostname(host.data(), host.size() - 1);
  control::AuditRecord record;
  record.id = control::NewRequestId(*SystemRandom::Get());
  record.caller = {account, UnixUserName(), "", host.data()};
  record.user_agent = absl::StrCat("openefs uid/", ::getuid());
  record.service = "openefs";
  return record;
}

CommandAudit::CommandAudit(const CLI::App* program) : program_(program) {
  running_command_audit = this;
}

CommandAudit::~CommandAudit() { running_command_audit = nullptr; }

void CommandAudit::OnConnect(const calls::SecurityPtr& security, const Connect& connect) {
  // Front-ends and data nodes may not write events, because they could forge them.
  if (running_command_audit == nullptr ||
      (security != nullptr && !NeedsRootKey(security->self().role)))
    return;
  std::call_once(running_command_audit->begun_, [&] { running_command_audit->Begin(connect); });
}

void CommandAudit::Begin(const Connect& connect) {
  record_ = NewHostAuditRecord(efs_keys::kUsualAccount);
  AuditCommandLine(*program_, record_);
  if (HasCommandWord(record_.name, kUnauditedWords)) return;
  client_ = connect();
  const int64_t patience_ms =
      HasCommandWord(record_.name, kRepairWords) ? 0 : control::kAuditPatienceMs;
  control::WriteAuditRecord(*client_, record_, patience_ms).IgnoreError();
}

void CommandAudit::Complete(int exit_code) {
  if (client_ == nullptr) return;
  record_.stage = pb::AuditEvent::FINISHED;
  record_.response["exitCode"] = exit_code;
  if (exit_code != 0) record_.error_code = "CommandFailed";
  const absl::Status written = control::WriteAuditRecord(*client_, record_);
  if (exit_code == 0 && !written.ok() && !absl::IsUnimplemented(written)) {
    std::fputs("warning: the audit log may lack this command or its result\n", stderr);
  }
}

}  // namespace openefs::cli
