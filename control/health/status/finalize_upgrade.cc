#include "control/health/status/finalize_upgrade.h"

#include <algorithm>
#include <utility>

#include "common/log.h"
#include "common/return_if_error.h"
#include "control/cluster/membership/upgrade.h"
#include "control/cluster/nodes/replica_admin.h"
#include "control/core/records/test_scale.h"
#include "control/health/status/observer.h"
#include "control/health/status/upgrade_progress.h"
#include "metadata/contract/features.h"
#include "metadata/contract/served_rules.h"

namespace openefs::control {
namespace {

// Two rounds in a row must find all nodes up, so a program that dies soon after its start keeps the
// way back.
constexpr int64_t kFinalizeIntervalMs = 10'000;
// Only a recovery from older stores makes work for a process that has seen the newest version.
constexpr int64_t kFinalizedIntervalMs = 30'000;

class FinalizeUpgradeJob final : public Job {
 public:
  explicit FinalizeUpgradeJob(ConnectReplicas connect) : connect_(std::move(connect)) {}

  const char* name() const override { return metadata::kFinalizeUpgradeJob; }
  int64_t interval_ms() const override { return ScaledWaitMs(kFinalizeIntervalMs); }
  int64_t idle_interval_ms() const override { return kFinalizedIntervalMs; }

  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override {
    const bool was_due = std::exchange(is_due_, false);
    if (nodes_ == nullptr) nodes_ = connect_(context.signal);
    nodes_->Refresh(context.signal);
    if (HasNewestVersion()) return RoundEnd::kIdle;
    const MetadataNodes& nodes = *nodes_;
    ClusterObserver observer(&context.metadata, nodes, context.connect, context.signal);
    observer.set_probe_policy({.mode = ProbePolicy::kNever});
    is_due_ = ProgressOfUpgrade(observer.Observe()).IsDue();
    if (!was_due || !is_due_) return RoundEnd::kDone;
    const auto tell = [&](GroupId group, uint32_t before, uint32_t now) {
      if (now == before) return;
      context.items.Add();
      Log(LogLevel::kInfo, "control.upgrade_finalized",
          {{"group", group}, {"from", before}, {"to", now}});
    };
    OPENEFS_RETURN_IF_ERROR(UpgradeRules(context.metadata, observer.metadata(), tell));
    return RoundEnd::kDone;
  }

 private:
  // A newer version than this program's is for a newer control node to finalize.
  bool HasNewestVersion() const {
    const GroupViews views = nodes_->LeadersViews();
    return !views.empty() && std::ranges::all_of(nodes_->Groups(), [&](GroupId id) {
      return views.contains(id) && views.at(id).rules() >= metadata::kKnownRules;
    });
  }

  const ConnectReplicas connect_;
  std::unique_ptr<ReplicaAdmin> nodes_;
  bool is_due_ = false;  // in the last round
};

}  // namespace

std::unique_ptr<Job> MakeFinalizeUpgradeJob(ConnectReplicas connect) {
  return std::make_unique<FinalizeUpgradeJob>(std::move(connect));
}

}  // namespace openefs::control
