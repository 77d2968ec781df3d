// Counts down the maintenance windows and removes those that expire, so that nobody else has to
// compare times.
#include "common/assign_or_return.h"
#include "common/log.h"
#include "control/core/records/maintenance_record.h"
#include "control/health/maintenance/jobs.h"

namespace openefs::control {
namespace {

constexpr int64_t kCountDownIntervalMs = 5'000;
static_assert(uint64_t{4} * kCountDownIntervalMs < kLongestCountedGapMs);

class ExpireMaintenanceJob final : public Job {
 public:
  const char* name() const override { return "expire_maintenance"; }
  int64_t interval_ms() const override { return kCountDownIntervalMs; }

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
    metadata::RecordStore records(&context.metadata, context.signal);
    OPENEFS_ASSIGN_OR_RETURN(const pb::Maintenance maintenance, ReadMaintenance(records));
    if (maintenance.windows().empty()) return RoundEnd::kIdle;
    OPENEFS_ASSIGN_OR_RETURN(const uint64_t now_ms, TakeNewestState(context));
    OPENEFS_ASSIGN_OR_RETURN(const auto expired, CountDownWindows(records, now_ms));
    for (const MaintenanceWindow& window : expired) {
      Log(LogLevel::kWarning, "control.maintenance_expired",
          {{"host", window.host()}, {"reason", window.reason()}});
    }
    context.items.Add(expired.size());
    return RoundEnd::kDone;
  }
};

}  // namespace

std::unique_ptr<Job> MakeExpireMaintenanceJob() { return std::make_unique<ExpireMaintenanceJob>(); }

}  // namespace openefs::control
