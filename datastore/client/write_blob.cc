#include "datastore/client/write_blob.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "datastore/client/client_metrics.h"
#include "datastore/client/delete_blobs.h"
#include "datastore/codes/stripe.h"

namespace openefs::datastore {
namespace {

// How long a write that has its quorum waits for the puts still under way: as long again as the
// quorum took, within these bounds. Nearly always the last fragment comes within it, and what would
// cost a repair record, its removal and a check of the fragment costs a moment of waiting.
constexpr int64_t kMinGraceMs = 2;
constexpr int64_t kMaxGraceMs = 50;

// How long a write waits for nodes that are down when others of its group are full: a restart is
// over by then, and nobody should wait much longer to hear that there is no room.
constexpr int64_t kFullPatienceMs = 5'000;

absl::Status NoRoom() { return absl::ResourceExhaustedError("the data nodes are full"); }

}  // namespace

WriteBlob::WriteBlob(std::shared_ptr<ClientContext> context, BlobId id, const CodeSpec& spec,
                     BufferList bytes, const Requester& requester, int64_t deadline_ms, Done done)
    : context_(std::move(context)),
      id_(id),
      requester_(requester),
      spec_(&spec),
      length_(static_cast<uint32_t>(TotalBytes(bytes))),
      full_deadline_ms_(started_ms_ + kFullPatienceMs),
      deadline_ms_(deadline_ms),
      bytes_(std::move(bytes)),
      done_(std::move(done)) {}

void WriteBlob::Start() {
  context_->Begin(shared_from_this());
  const auto self = std::static_pointer_cast<WriteBlob>(shared_from_this());
  const Admission::Verdict verdict = context_->writes.Enter(
      length_,
      [weak = std::weak_ptr<WriteBlob>(self), context = context_, length = length_] {
        if (const std::shared_ptr<WriteBlob> waiting = weak.lock()) return waiting->Admitted();
        context->writes.Leave(length);  // it lost its patience
      },
      requester_);
  if (verdict == Admission::Verdict::kGo) return Admitted();
  if (verdict == Admission::Verdict::kRefused) {
    MutexLock lock(mu_);
    fatal_ = absl::UnavailableError("too many bytes wait to be written");
  }
  Wake();
}

void WriteBlob::Admitted() {
  bool too_late = false;
  {
    MutexLock lock(mu_);
    too_late = answered_;
    admitted_ = !too_late;
    if (!too_late) fragments_ = EncodeBlob(*spec_, std::exchange(bytes_, {}));
  }
  if (too_late) return context_->writes.Leave(length_);
  Wake();
}

void WriteBlob::Wake() {
  const std::shared_ptr<Operation> self = shared_from_this();
  Step step;
  {
    MutexLock lock(mu_);
    step = Plan();
  }
  if (step.wake_in_ms >= 0) context_->WakeAfter(step.wake_in_ms, self);
  for (Step::Send& send : step.sends) {
    send.client->Put(
        {id_, send.fragment}, std::move(send.bytes), requester_,
        [self, this, index = send.target, node = send.node](const absl::Status& status) {
          if (status.ok()) context_->loads.OnPutServed(node, NowMs());
          OnPut(index, status);
        });
  }
  if (step.leave) context_->writes.Leave(length_);
  if (step.forget) {
    // Best effort: the sweep finds what is left.
    std::make_shared<DeleteBlobs>(context_, std::vector<BlobId>{id_}, [](const absl::Status&) {
    })->Start();
  }
  if (step.done) step.done(std::move(step.result));
  if (step.ended) context_->End(this);
}

WriteBlob::Step WriteBlob::Plan() {
  Step step;
  step.placement = context_->placement();
  const PlacementGroup* group = step.placement->Find(id_.placement_group(), *spec_);
  if (!answered_) {
    const uint32_t durable = group == nullptr ? 0 : DurableMask(*group);
    const bool enough = fatal_.ok() && group != nullptr && group->Acknowledges(durable);
    if (!enough) {
      if (group != nullptr && NowMs() >= deadline_ms_) OutlastBusyNodes(*group, durable);
      if (absl::Status why = WhyGiveUp(group); !why.ok()) Answer(std::move(why), &step);
    } else if (!InGrace(&step)) {
      Answer(WrittenBlob{id_, length_, group->MissingWith(durable), group->membership}, &step);
    }
  }
  if (!answered_) PlanSends(*group, &step);  // with a group: without one it was answered
  step.ended = answered_ && in_flight_ == 0;
  step.forget = step.ended && std::exchange(to_forget_, false);
  return step;
}

void WriteBlob::OutlastBusyNodes(const PlacementGroup& group, uint32_t durable) {
  const int64_t now_ms = NowMs();
  uint32_t expected = durable;
  for (size_t i = 0; i < group.targets(); ++i) {
    const bool is_served = slots_[i].state == Slot::kInFlight && slots_[i].attempts == 0 &&
                           context_->loads.ServesPuts(group.target(i).node_id, now_ms);
    if (is_served) expected |= uint32_t{1} << i;
  }
  if (!group.Acknowledges(expected)) return;
  deadline_ms_ = std::min(now_ms + kBusyExtensionMs, started_ms_ + context_->options.patience_ms);
}

// Full is an error at once, whatever else is wrong; anything else may get better until the
// deadline.
absl::Status WriteBlob::WhyGiveUp(const PlacementGroup* group) const {
  if (!fatal_.ok()) return fatal_;
  if (group == nullptr || context_->stopping()) return absl::UnavailableError("no data nodes");
  const uint32_t full = WithoutRoom(*group);
  if (group->IsFull(full)) return NoRoom();
  const int64_t now_ms = NowMs();
  const uint32_t up = group->UpTargets();
  const bool only_room_lacks = group->Acknowledges(up) && !group->Acknowledges(up & ~full);
  if (only_room_lacks && now_ms >= std::min(deadline_ms_, full_deadline_ms_)) return NoRoom();
  if (now_ms < deadline_ms_) return absl::OkStatus();
  return absl::UnavailableError("not enough data nodes to write a blob");
}

uint32_t WriteBlob::WithoutRoom(const PlacementGroup& group) const {
  uint32_t mask = 0;
  for (size_t i = 0; i < group.targets(); ++i) {
    const bool refused = slots_[i].refused && slots_[i].store_id == group.target(i).store_id;
    const bool full = refused || (group.full_mask >> i & 1) != 0;
    if (full && slots_[i].state != Slot::kDurable) mask |= uint32_t{1} << i;
  }
  return mask;
}

bool WriteBlob::InGrace(Step* step) {
  const int64_t now_ms = NowMs();
  if (grace_until_ms_ == 0) {
    grace_until_ms_ = now_ms + std::clamp(now_ms - started_ms_, kMinGraceMs, kMaxGraceMs);
  }
  if (in_flight_ == 0 || now_ms >= grace_until_ms_ || context_->stopping()) return false;
  WakeAt(grace_until_ms_, step);
  return true;
}

// The puts under way go on without us; what they do not bring is up to repair.
void WriteBlob::Answer(absl::StatusOr<WrittenBlob> result, Step* step) {
  answered_ = true;
  step->leave = admitted_;
  // Not what may be another's: an id that exists already is an error of another kind.
  to_forget_ =
      !result.ok() && fatal_.ok() &&
      std::any_of(slots_.begin(), slots_.end(), [](const Slot& slot) { return slot.sent; });
  bytes_.clear();
  fragments_.clear();
  step->done = std::exchange(done_, nullptr);
  step->result = std::move(result);
}

// What was stored under another membership counts no more, and is stored again: the place may have
// left the node since and come back, and in between the node forgot what it had.
uint32_t WriteBlob::DurableMask(const PlacementGroup& group) {
  uint32_t mask = 0;
  for (size_t i = 0; i < group.targets(); ++i) {
    Slot& slot = slots_[i];
    if (slot.state != Slot::kDurable) continue;
    if (slot.store_id == group.target(i).store_id && slot.membership == group.membership) {
      mask |= uint32_t{1} << i;
    } else {
      slot = Slot();
    }
  }
  return mask;
}

// Sends what targets that are up do not have yet. Those that are down or full are not worth a try:
// the map changes when they come back or have room, and wakes us.
void WriteBlob::PlanSends(const PlacementGroup& group, Step* step) {
  const int64_t now_ms = NowMs();
  int64_t next_ms =
      now_ms < full_deadline_ms_ ? std::min(full_deadline_ms_, deadline_ms_) : deadline_ms_;
  for (uint32_t i = 0; i < group.targets(); ++i) {
    Slot& slot = slots_[i];
    const GroupMember& member = group.target(i);
    const bool full = (group.full_mask >> i & 1) != 0;
    if (!admitted_ || slot.state != Slot::kIdle) continue;
    if (member.status != pb::NODE_UP || full) continue;
    if (slot.store_id == member.store_id && slot.retry_at_ms > now_ms) {
      next_ms = std::min(next_ms, slot.retry_at_ms);
      continue;
    }
    slot.state = Slot::kInFlight;
    slot.store_id = member.store_id;
    slot.membership = group.membership;
    slot.sent = true;
    ++in_flight_;
    const uint32_t fragment = group.fragment_of(i);
    step->sends.push_back({member.client, i, fragment, member.node_id, fragments_[fragment]});
  }
  WakeAt(next_ms, step);
}

void WriteBlob::WakeAt(int64_t at_ms, Step* step) {
  const int64_t now_ms = NowMs();
  if (wake_at_ms_ <= now_ms) wake_at_ms_ = INT64_MAX;  // that one has fired
  if (at_ms >= wake_at_ms_) return;
  wake_at_ms_ = at_ms;
  step->wake_in_ms = at_ms - now_ms;
}

void WriteBlob::OnPut(uint32_t target, const absl::Status& status) {
  std::optional<std::string> full;
  {
    MutexLock lock(mu_);
    Slot& slot = slots_[target];
    --in_flight_;
    slot.refused = absl::IsResourceExhausted(status);
    if (slot.refused) full = slot.store_id;
    if (status.ok()) {
      slot.state = Slot::kDurable;
    } else {
      ClientMetrics::Get().retried_puts.Add();
      slot.state = Slot::kIdle;
      slot.retry_at_ms = NowMs() + BackoffMs(slot.attempts++);
    }
    // Nobody else writes our id: these would not go away by themselves.
    if (absl::IsAlreadyExists(status) || absl::IsInvalidArgument(status)) {
      fatal_ = absl::InternalError(absl::StrCat("fragment refused: ", status.message()));
    }
  }
  if (full.has_value()) context_->NoteFull(*full);
  Wake();
}

}  // namespace openefs::datastore
