#include "server/exports/front_end_agent.h"

#include <utility>

#include "common/ids.h"
#include "common/log.h"
#include "metadata/client/execute.h"

namespace openefs::nfs4 {
namespace {

// Of who holds addresses: a quarter of the lease after which others take them.
constexpr int64_t kHoldingMs = 300;
// Of who is only looked at: an idle cluster shall cost next to nothing.
constexpr int64_t kServingMs = 2'000;
// Status waits for the result of a probe, so heartbeats are faster while a young one runs.
constexpr int64_t kProbingMs = 100;
constexpr uint64_t kPromptProbeMs = 2'000;

// Others take the addresses without a farewell, too, only later.
constexpr int64_t kFarewellMs = 1'000;

}  // namespace

FrontEndAgent::FrontEndAgent(metadata::MetadataClient* client, const Clock* clock,
                             pb::FrontEnd self, Describe describe, OnAnswer on_answer)
    : client_(client),
      clock_(clock),
      self_(std::move(self)),
      describe_(std::move(describe)),
      on_answer_(std::move(on_answer)) {
  worker_.Start("front-heartbeat", 0, [this] {
    Tell();
    if (std::exchange(expects_probe_result_, false)) return kProbingMs;
    return self_.holds_addresses() ? kHoldingMs : kServingMs;
  });
}

FrontEndAgent::~FrontEndAgent() { Stop(); }

void FrontEndAgent::Stop() {
  if (!worker_.Stop()) return;
  auto farewell = std::make_unique<pb::SegmentRequest>();
  farewell->set_group(kSystemGroup);
  pb::FrontEndHeartbeat* heartbeat = farewell->add_operations()->mutable_front_end_heartbeat();
  *heartbeat->mutable_self() = self_;
  heartbeat->set_leaving(true);
  const auto heard = std::make_shared<Inbox<bool>>(std::make_shared<StopSignal>());
  client_->Execute(std::move(farewell), [heard](const auto& answer) { heard->Put(answer.ok()); });
  heard->Take(kFarewellMs);
}

void FrontEndAgent::Tell() {
  pb::Operation operation;
  pb::FrontEnd* self = operation.mutable_front_end_heartbeat()->mutable_self();
  *self = self_;
  describe_(want_clients_, self);
  const uint64_t probing_ms = self->probe().running_ms();
  const int64_t told_ms = clock_->MonotonicMs();
  const auto result =
      metadata::Execute(*client_, kSystemGroup, std::move(operation), {.signal = worker_.signal()});
  want_clients_ = false;  // what is refused with them may be taken without
  if (worker_.signal()->Stopped()) return;
  if (metadata::RefusalOf(result.status()) == pb::FS_RESOURCE) {
    return SayWhyNot(
        absl::ResourceExhaustedError("the cluster has reached its limit of front-ends"));
  }
  if (!result.ok()) return SayWhyNot(result.status());
  last_refusal_.clear();
  const pb::FrontEndsResult& answer = result->front_ends();
  want_clients_ = answer.want_clients();
  expects_probe_result_ = answer.want_probe() || (probing_ms > 0 && probing_ms < kPromptProbeMs);
  // After a lease the others may have divided the addresses anew.
  const bool fresh = clock_->MonotonicMs() - told_ms < answer.lease_ms();
  if (fresh) on_answer_(answer);
}

// Once for each reason.
void FrontEndAgent::SayWhyNot(const absl::Status& why) {
  std::string refusal = why.ToString();
  if (refusal != last_refusal_) {
    Log(LogLevel::kWarning, "server.not_announced", {{"why", refusal}});
  }
  last_refusal_ = std::move(refusal);
}

}  // namespace openefs::nfs4
