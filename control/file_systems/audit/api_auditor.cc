#include "control/file_systems/audit/api_auditor.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/log.h"
#include "common/metrics/metrics.h"
#include "control/file_systems/audit/audit_log.h"

namespace openefs::control {
namespace {

void CountDroppedAuditEvent(const char* reason) {
  metrics::GetCounter("openefs_audit_events_dropped_total", "API calls that the audit log may lack",
                      {{"reason", reason}})
      .Add();
}

// The server's own log does not depend on a quorum.
void LogAuditRecord(const AuditRecord& record, const std::string& result) {
  const auto append_id = [](std::string* ids, const auto& resource) {
    *ids += ResourceIdOfArn(resource.first);
  };
  Log(LogLevel::kInfo, "control.audit",
      {{"action", record.name},
       {"resources", absl::StrJoin(record.resources, ",", append_id)},
       {"account", record.caller.account},
       {"user", record.caller.role.empty() ? record.caller.user : record.caller.role},
       {"access_key", record.caller.access_key},
       {"client", record.caller.address},
       {"request", record.id},
       {"result", result}});
}

// Equal for the repetitions of a refused read. Empty: it is a change, or nobody's.
std::string RefusedReadKey(const AuditRecord& record) {
  if (!record.read_only || record.caller.account.empty()) return "";
  std::string key = absl::StrJoin(
      {record.caller.access_key, record.caller.address, record.name, record.error_code}, " ");
  for (const auto& [arn, name] : record.resources) absl::StrAppend(&key, " ", arn);
  return key;
}

}  // namespace

ApiAuditor::Budget& ApiAuditor::BudgetOf(const AuditRecord& record) {
  const int64_t minute = clock_->MonotonicMs() / 60'000;
  if (std::exchange(minute_, minute) != minute) {
    std::erase_if(budgets_, [](const auto& each) { return each.second.dropped == 0; });
    for (auto& [key, budget] : budgets_) budget.refusals = 0;
    const int64_t oldest_ms = clock_->MonotonicMs() - kRepeatedReadMs;
    std::erase_if(stored_reads_, [&](const auto& each) { return each.second <= oldest_ms; });
  }
  return budgets_[{record.caller.account.empty() ? "" : record.caller.access_key,
                   record.read_only}];
}

bool ApiAuditor::AdmitRefusal(AuditRecord& record, bool written_ahead) {
  MutexLock lock(mu_);
  Budget& budget = BudgetOf(record);
  const std::string read = RefusedReadKey(record);
  if ((budget.refusals >= kRefusalsPerMinute && !written_ahead) || stored_reads_.contains(read)) {
    ++budget.dropped;
    return false;
  }
  ++budget.refusals;
  if (!read.empty()) stored_reads_[read] = clock_->MonotonicMs();
  record.dropped_before = std::exchange(budget.dropped, 0);
  return true;
}

bool ApiAuditor::WriteAhead(const AuditRecord& record) {
  {
    // Otherwise each call of a failing loop would cost two Raft entries.
    MutexLock lock(mu_);
    if (BudgetOf(record).refusals >= kRefusalsPerMinute) return false;
  }
  if (!WriteAuditRecord(*client_, record, kAuditPatienceMs, signal_).ok())
    LogAuditRecord(record, "started");
  return true;
}

void ApiAuditor::Complete(AuditRecord record, bool written_ahead) {
  if (record.stage == pb::AuditEvent::REFUSED) {
    if (!AdmitRefusal(record, written_ahead)) return CountDroppedAuditEvent("rate");
    // A caller without permission must not keep a worker waiting.
    if (!written_ahead) return WriteAuditRecord(*client_, record, /*patience_ms=*/0).IgnoreError();
  }
  LogAuditRecord(record, record.error_code.empty() ? "ok" : record.error_code);
  if (!WriteAuditRecord(*client_, record, kAuditPatienceMs, signal_).ok())
    CountDroppedAuditEvent("unavailable");
}

}  // namespace openefs::control
