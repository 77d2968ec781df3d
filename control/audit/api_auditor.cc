#include "control/audit/api_auditor.h"

#include "absl/strings/str_join.h"
#include "common/log.h"
#include "common/metrics/metrics.h"
#include "control/audit/audit_log.h"

namespace openefs::control {
namespace {

void CountDroppedAuditEvent(const char* reason) {
  metrics::GetCounter("openefs_audit_events_dropped_total", "API calls that the audit log may lack",
                      {{"reason", reason}})
      .Add();
}

// The server's own log does not depend on the feature version or on a quorum.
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

}  // namespace

ApiAuditor::Budget& ApiAuditor::BudgetOf(const AuditRecord& record) {
  const int64_t minute = clock_->MonotonicMs() / 60'000;
  if (std::exchange(minute_, minute) != minute) {
    std::erase_if(budgets_, [](const auto& each) { return each.second.dropped == 0; });
    for (auto& [key, budget] : budgets_) budget.refusals = 0;
  }
  return budgets_[{record.caller.account.empty() ? "" : record.caller.access_key,
                   record.read_only}];
}

bool ApiAuditor::AdmitRefusal(AuditRecord& record, bool written_ahead) {
  MutexLock lock(mu_);
  Budget& budget = BudgetOf(record);
  if (budget.refusals >= kRefusalsPerMinute && !written_ahead) {
    ++budget.dropped;
    return false;
  }
  ++budget.refusals;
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
