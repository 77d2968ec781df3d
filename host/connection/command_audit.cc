#include "host/connection/command_audit.h"

#include <pwd.h>
#include <unistd.h>
#include <array>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/random.h"
#include "control/file_systems/audit/audit_log.h"
#include "control/web/http/request_id.h"
#include "proto/efs_keys.h"

namespace openefs {
namespace {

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

CommandAudit::CommandAudit(Describe describe) : describe_(std::move(describe)) {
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
  const Kind kind = describe_(record_);
  if (kind == Kind::kUnaudited) return;
  client_ = connect();
  const int64_t patience_ms = kind == Kind::kRepair ? 0 : control::kAuditPatienceMs;
  control::WriteAuditRecord(*client_, record_, patience_ms).IgnoreError();
}

void CommandAudit::Complete(int exit_code, Remarks& remarks) {
  if (client_ == nullptr) return;
  record_.stage = pb::AuditEvent::FINISHED;
  record_.response["exitCode"] = exit_code;
  if (exit_code != 0) record_.error_code = "CommandFailed";
  const absl::Status written = control::WriteAuditRecord(*client_, record_);
  if (exit_code == 0 && !written.ok())
    remarks.Note("warning: the audit log may lack this command or its result");
}

}  // namespace openefs
