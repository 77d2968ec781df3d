// Writes an API server's events, and limits the rate at which refused calls reach Raft.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/clock.h"
#include "common/mutex.h"
#include "common/stop_signal.h"
#include "control/file_systems/audit/audit_record.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Any thread.
class ApiAuditor {
 public:
  // For each access key, with reads and changes counted apart. Unidentified callers count as one.
  static constexpr int kRefusalsPerMinute = 60;
  // An open console polls, so the same refused read of one key and address is stored only so often.
  static constexpr int64_t kRepeatedReadMs = 15 * 60'000;

  ApiAuditor(metadata::MetadataClient* client, const Clock* clock)
      : client_(client), clock_(clock) {}

  // Before an authorized change. Returns whether the event was sent, and so has to be completed.
  bool WriteAhead(const AuditRecord& record);
  void Complete(AuditRecord record, bool written_ahead);

  // Ends all waits for the metadata service.
  void Stop() { signal_->Stop(); }

 private:
  struct Budget {
    int refusals = 0;      // in this minute
    uint64_t dropped = 0;  // since the last refusal that was stored
  };

  Budget& BudgetOf(const AuditRecord& record) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool AdmitRefusal(AuditRecord& record, bool written_ahead);

  metadata::MetadataClient* const client_;
  const Clock* const clock_;
  const std::shared_ptr<StopSignal> signal_ = std::make_shared<StopSignal>();

  Mutex mu_;
  int64_t minute_ ABSL_GUARDED_BY(mu_) = 0;
  // By access key and read_only. Only keys that exist get an entry.
  std::map<std::pair<std::string, bool>, Budget> budgets_ ABSL_GUARDED_BY(mu_);
  // When each refused read was stored. The budgets bound it.
  std::map<std::string, int64_t> stored_reads_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::control
