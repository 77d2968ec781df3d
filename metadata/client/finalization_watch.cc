#include "metadata/client/finalization_watch.h"

#include <utility>

#include "common/assign_or_return.h"
#include "metadata/client/execute.h"
#include "metadata/contract/served_rules.h"

namespace openefs::metadata {

absl::StatusOr<uint32_t> AskFeatureVersion(MetadataClient& client,
                                           const std::shared_ptr<StopSignal>& signal) {
  pb::Operation get;
  get.mutable_get_cluster_state()->set_brief(true);
  OPENEFS_ASSIGN_OR_RETURN(const pb::OperationResult result,
                           Execute(client, kSystemGroup, std::move(get), {.signal = signal}));
  return result.cluster_state().rules();
}

FinalizationWatch::FinalizationWatch(MetadataClient* client, std::function<void()> then) {
  constexpr int64_t kAskAgainMs = 250;
  worker_.Start("finalization", 0, [this, client, then = std::move(then)] {
    if (AskFeatureVersion(*client, worker_.signal()).value_or(0) < kOldestServedRules)
      return kAskAgainMs;
    is_finalized_ = true;
    if (then) then();
    return PeriodicWorker::kFinished;
  });
}

}  // namespace openefs::metadata
