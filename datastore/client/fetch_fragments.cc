#include "datastore/client/fetch_fragments.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <utility>

#include "datastore/client/client_metrics.h"
#include "datastore/client/repair_blob.h"

namespace openefs::datastore {

ColumnRange ColumnRange::Hull(const ColumnRange& other) const {
  if (empty()) return other;
  if (other.empty()) return *this;
  return {std::min(begin, other.begin), std::max(end, other.end)};
}

FetchFragments::FetchFragments(std::shared_ptr<ClientContext> context, const CodeSpec& spec,
                               const FetchRequest& request, Done done)
    : context_(std::move(context)),
      id_(request.id),
      requester_(request.requester),
      stripe_(spec, request.blob_length),
      wanted_(request.wanted),
      hedge_ms_(context_->options.hedge_ms),
      last_deadline_ms_(NowMs() + context_->options.patience_ms),
      turn_bytes_(request.turn_bytes),
      spreads_sources_(request.spreads_sources),
      deadline_ms_(request.turn_bytes != 0 ? context_->DeadlineMs() : last_deadline_ms_),
      done_(std::move(done)) {
  for (size_t i = 0; i < slots_.size(); ++i) slots_[i].lost = (request.lost_mask >> i & 1) != 0;
}

void FetchFragments::Start() {
  context_->Begin(shared_from_this());
  if (turn_bytes_ == 0) return Admitted();
  const auto self = std::static_pointer_cast<FetchFragments>(shared_from_this());
  const Admission::Verdict verdict = context_->reads.Enter(
      turn_bytes_,
      [weak = std::weak_ptr<FetchFragments>(self), context = context_, bytes = turn_bytes_] {
        if (const std::shared_ptr<FetchFragments> waiting = weak.lock()) return waiting->Admitted();
        context->reads.Leave(bytes);  // it lost its patience
      },
      requester_);
  if (verdict == Admission::Verdict::kGo) return Admitted();
  if (verdict == Admission::Verdict::kRefused) {
    MutexLock lock(mu_);
    refused_ = true;
  }
  Wake();
}

void FetchFragments::Admitted() {
  bool too_late;
  {
    MutexLock lock(mu_);
    too_late = answered_;
    admitted_ = !too_late;
  }
  if (!too_late) return Wake();
  if (turn_bytes_ != 0) context_->reads.Leave(turn_bytes_);
}

void FetchFragments::Wake() {
  const std::shared_ptr<Operation> self = shared_from_this();
  Step step;
  {
    MutexLock lock(mu_);
    step = Plan();
  }
  if (step.wake_in_ms >= 0) context_->WakeAfter(step.wake_in_ms, self);
  for (Step::Fetch& fetch : step.fetches) {
    const int64_t sent_ms = NowMs();
    context_->loads.OnGetSent(fetch.node, sent_ms);
    fetch.client->Get({id_, fetch.index}, fetch.range.begin, fetch.range.end - fetch.range.begin,
                      requester_,
                      [self, this, index = fetch.index, ask = fetch.ask, node = fetch.node,
                       sent_ms](absl::StatusOr<Buffer> bytes) {
                        context_->loads.OnGetEnded(node, sent_ms, bytes.ok(), NowMs());
                        OnGet(index, ask, std::move(bytes));
                      });
  }
  if (step.refresh_map) {
    context_->RefreshMap(
        [self, this, membership = step.membership](bool fresh) { OnMap(membership, fresh); });
  }
  if (step.search) {
    FindMisplacedFragments(
        *step.placement->Find(id_.placement_group()), id_, requester_,
        [self, this](MisplacedFragments misplaced) { OnSearched(std::move(misplaced)); });
  }
  if (step.leave) context_->reads.Leave(turn_bytes_);
  if (step.done) step.done(std::move(step.result));
  if (step.corrupt != 0) StartRepair(step.corrupt);
  if (step.ended) context_->End(this);
}

FetchFragments::Step FetchFragments::Plan() {
  Step step;
  step.placement = context_->placement();
  const PlacementGroup* group = step.placement->Find(id_.placement_group(), *stripe_.spec);
  if (!answered_ && group != nullptr && IsRefusedByOverload(*group)) refused_ = true;
  if (!answered_ && refused_) Answer(absl::UnavailableError("too many reads are queued"), &step);
  if (!answered_ && admitted_ && group != nullptr) {
    NoticeMapChange(*group);
    if (last_ask_ == 0) {
      stalled_ = context_->loads.StalledPlaces(*group, NowMs());
      substituted_ = ChooseSubstituted(*group);
    }
    FindLate(*group);
    const uint32_t targets = PlanDirect(*group, &step);
    if (targets != 0) PlanRebuild(*group, targets, &step);
    if (MissingMask() == 0) Answer(Collect(), &step);
  }
  if (!answered_ && stripe_.spec->n() - LostCount(group) < stripe_.spec->k) {
    JudgeLoss(*group, &step);
  }
  if (!answered_ && NowMs() >= deadline_ms_) OutlastBusyNodes();
  const bool give_up = group == nullptr || map_unknown_ || NowMs() >= deadline_ms_;
  if (!answered_ && (give_up || context_->stopping())) {
    Answer(absl::UnavailableError("not enough data nodes to read a blob"), &step);
  }
  if (!answered_) PlanTimer(&step);
  step.ended = answered_ && in_flight_ == 0 && search_ != Search::kRunning;
  return step;
}

void FetchFragments::FindLate(const PlacementGroup& group) {
  const int64_t now_ms = NowMs();
  for (Slot& slot : slots_) {
    if (slot.state != Slot::kInFlight || slot.late || now_ms < slot.judge_at_ms) continue;
    const int64_t wait_ms = context_->loads.WaitBeforeHedge(group, slot.node, slot.sent_ms, now_ms);
    slot.judge_at_ms = now_ms + wait_ms;
    slot.late = wait_ms == 0;
    if (slot.late) ClientMetrics::Get().hedges.Add();
  }
}

// A rebuild would then bring k fetches in the place of each that is refused.
bool FetchFragments::IsRefusedByOverload(const PlacementGroup& group) {
  return std::ranges::any_of(slots_, [&](Slot& slot) {
    return std::exchange(slot.busy, false) &&
           context_->loads.AreOthersOverloaded(group, slot.node, NowMs());
  });
}

void FetchFragments::OutlastBusyNodes() {
  const int64_t now_ms = NowMs();
  const bool is_served = std::ranges::any_of(slots_, [&](const Slot& slot) {
    return slot.state == Slot::kInFlight && slot.failures == 0 && !slot.late &&
           context_->loads.ServesGets(slot.node, now_ms);
  });
  if (is_served) deadline_ms_ = std::min(now_ms + kBusyExtensionMs, last_deadline_ms_);
}

const GroupMember& FetchFragments::HolderOf(const PlacementGroup& group, size_t place) const {
  if (const auto found = misplaced_.holders.find(place); found != misplaced_.holders.end()) {
    const auto node = group.all_nodes->find(found->second);
    if (node != group.all_nodes->end()) return node->second;
  }
  return group.Holder(place, slots_[place].other);
}

// A fragment may be in another store than before: then what the old one said no longer counts. One
// whose place moves is missing only if both nodes say so.
void FetchFragments::NoticeMapChange(const PlacementGroup& group) {
  for (size_t i = 0; i < group.members.size(); ++i) {
    Slot& slot = slots_[i];
    if (slot.state != Slot::kIdle || slot.store_id.empty()) continue;
    if (slot.store_id != HolderOf(group, i).store_id) slot = Slot();
    if (!slot.lost || slot.other || group.next == nullptr || i != group.moving) continue;
    const bool corrupt = slot.corrupt;
    slot = Slot();
    slot.other = true;
    slot.corrupt = corrupt;
  }
}

bool FetchFragments::IsLocal(const GroupMember& holder) const {
  return !holder.az.empty() && holder.az == context_->options.az;
}

// Decoding needs the same columns of k fragments. That costs no extra bytes only for a whole blob,
// or where each fragment is a copy.
uint32_t FetchFragments::ChooseSubstituted(const PlacementGroup& group) const {
  const int k = stripe_.spec->k;
  uint32_t remote_data = 0;
  int local_parity = 0;
  for (int i = 0; i < stripe_.spec->n(); ++i) {
    if (k > 1 && i < k && !wanted_[i].Contains({0, stripe_.LengthOf(i)})) return 0;
    const GroupMember& holder = HolderOf(group, i);
    if (holder.status != pb::NODE_UP || slots_[i].lost || IsStalled(i)) continue;
    if (i >= k && IsLocal(holder)) ++local_parity;
    if (i < k && !IsLocal(holder) && !wanted_[i].empty()) remote_data |= uint32_t{1} << i;
  }
  while (std::popcount(remote_data) > local_parity) remote_data &= remote_data - 1;
  return remote_data;
}

uint32_t FetchFragments::PlanDirect(const PlacementGroup& group, Step* step) {
  uint32_t targets = 0;
  for (uint32_t i = 0; i < group.members.size(); ++i) {
    Slot& slot = slots_[i];
    const bool had = slot.state == Slot::kHave && slot.range.Contains(wanted_[i]);
    if (wanted_[i].empty() || had) continue;
    if (slot.state == Slot::kInFlight && slot.range.Contains(wanted_[i]) && !slot.late) continue;
    const bool fresh =
        slot.state == Slot::kIdle && !slot.lost && slot.failures == 0 && !IsStalled(i);
    if (fresh && (substituted_ >> i & 1) == 0 && HolderOf(group, i).status == pb::NODE_UP) {
      Ask(group, i, wanted_[i], step);
    } else {
      targets |= uint32_t{1} << i;
    }
  }
  return targets;
}

// Rebuilds the targets from k others over the columns that any of them needs, or asks for what that
// takes.
void FetchFragments::PlanRebuild(const PlacementGroup& group, uint32_t targets, Step* step) {
  ColumnRange columns;
  for (uint32_t i = 0; i < kMaxFragments; ++i) {
    if (targets >> i & 1) columns = columns.Hull(wanted_[i]);
  }
  uint32_t sources = 0;
  int have = 0;
  int coming = 0;
  for (uint32_t i = 0; i < group.members.size(); ++i) {
    const Slot& slot = slots_[i];
    const ColumnRange stored = Stored(i, columns);
    if (stored.empty() || (slot.state == Slot::kHave && slot.range.Contains(stored))) {
      if (have++ < stripe_.spec->k) sources |= uint32_t{1} << i;
    } else if (slot.state == Slot::kInFlight && slot.range.Contains(stored) && !slot.late) {
      ++coming;
    }
  }
  if (have >= stripe_.spec->k) return Rebuild(targets, sources, columns);
  int more = stripe_.spec->k - have - coming;
  more -= AskMore(group, pb::NODE_UP, columns, more, step);
  AskMore(group, pb::NODE_DOWN, columns, more, step);
}

absl::InlinedVector<uint32_t, kMaxFragments> FetchFragments::OrderSources(
    const PlacementGroup& group) const {
  absl::InlinedVector<uint32_t, kMaxFragments> order;
  for (const bool first : {true, false}) {
    for (uint32_t i = 0; i < group.members.size(); ++i) {
      const bool preferred = spreads_sources_ || IsLocal(HolderOf(group, i));
      if (preferred == first && !slots_[i].lost) order.push_back(i);
    }
  }
  if (!spreads_sources_) return order;
  const auto is_absent = [&](uint32_t i) { return group.Holder(i).status != pb::NODE_UP; };
  const auto absent = std::stable_partition(order.begin(), order.end(), std::not_fn(is_absent));
  const auto up = static_cast<uint64_t>(absent - order.begin());
  if (up > 0) std::rotate(order.begin(), order.begin() + id_.low % up, absent);
  return order;
}

int FetchFragments::AskMore(const PlacementGroup& group, pb::NodeStatus status,
                            const ColumnRange& columns, int count, Step* step) {
  int asked = 0;
  absl::InlinedVector<uint32_t, kMaxFragments> sources = OrderSources(group);
  if (stalled_ != 0) {
    std::ranges::stable_partition(
        sources, [stalled = stalled_](uint32_t i) { return (stalled >> i & 1) == 0; });
  }
  for (const uint32_t i : sources) {
    if (asked >= count) break;
    const Slot& slot = slots_[i];
    const ColumnRange stored = Stored(i, columns);
    if (HolderOf(group, i).status != status || stored.empty()) continue;
    if (slot.state == Slot::kInFlight || slot.retry_at_ms > NowMs()) continue;
    if (slot.state == Slot::kHave && slot.range.Contains(stored)) continue;
    Ask(group, i, stored.Hull(wanted_[i]), step);
    ++asked;
  }
  return asked;
}

void FetchFragments::Ask(const PlacementGroup& group, uint32_t index, const ColumnRange& range,
                         Step* step) {
  Slot& slot = slots_[index];
  slot.state = Slot::kInFlight;
  slot.range = range;
  slot.bytes = Buffer();
  slot.sent_ms = NowMs();
  slot.node = HolderOf(group, index).node_id;
  slot.judge_at_ms = slot.sent_ms + hedge_ms_;
  slot.late = false;
  slot.store_id = HolderOf(group, index).store_id;
  slot.misplaced = misplaced_.holders.contains(index);
  slot.ask = ++last_ask_;
  ++in_flight_;
  step->fetches.push_back({HolderOf(group, index).client, index, range, slot.ask, slot.node});
}

void FetchFragments::Rebuild(uint32_t targets, uint32_t sources, const ColumnRange& columns) {
  std::vector<BufferList> lists;
  for (uint32_t i = 0; i < kMaxFragments; ++i) {
    if ((sources >> i & 1) == 0) continue;
    const ColumnRange stored = Stored(i, columns);
    lists.emplace_back();
    if (stored.empty()) continue;
    const Slot& slot = slots_[i];
    lists.back().push_back(
        slot.bytes.Slice(stored.begin - slot.range.begin, stored.end - stored.begin));
  }
  std::vector<Buffer> rebuilt =
      RebuildColumns(*stripe_.spec, sources, lists, targets, columns.end - columns.begin);
  ClientMetrics::Get().rebuilt_fragments.Add(std::popcount(targets & ~substituted_));
  size_t next = 0;
  for (uint32_t i = 0; i < kMaxFragments; ++i) {
    if ((targets >> i & 1) == 0) continue;
    Slot& slot = slots_[i];
    const Buffer whole = std::move(rebuilt[next++]);
    // A late answer that still comes is not needed any more; OnGet sees that by the state.
    slot.state = Slot::kHave;
    slot.range = wanted_[i];
    slot.bytes = whole.Slice(wanted_[i].begin - columns.begin, wanted_[i].end - wanted_[i].begin);
  }
}

// Fragments that are not where the map says may have moved since the map was made, or have stayed
// on a former member. A blob is lost only once every node that may have them has denied it.
void FetchFragments::JudgeLoss(const PlacementGroup& group, Step* step) {
  if (newest_membership_ != group.membership) {
    step->refresh_map = !std::exchange(map_asked_, true);
    step->membership = group.membership;
  } else if (search_ == Search::kNotBegun) {
    search_ = Search::kRunning;
    step->search = true;
  } else if (search_ == Search::kEnded) {
    const bool may_return = std::ranges::any_of(misplaced_.unheard, [&](NodeId id) {
      const auto node = group.all_nodes->find(id);
      return node != group.all_nodes->end() && node->second.status != pb::NODE_GONE;
    });
    Answer(may_return ? absl::UnavailableError("a data node that may have the blob is down")
                      : absl::DataLossError("too few fragments remain to read the blob"),
           step);
  }
}

void FetchFragments::OnMap(uint64_t membership, bool fresh) {
  {
    MutexLock lock(mu_);
    map_asked_ = false;
    if (fresh) newest_membership_ = membership;  // unless the new map has another one
    map_unknown_ = !fresh;
  }
  Wake();
}

// Reconciliation deletes a misplaced fragment only after copying it to its slot. The search may
// have come too late for it, so the slots are asked again.
void FetchFragments::OnSearched(MisplacedFragments misplaced) {
  {
    MutexLock lock(mu_);
    search_ = Search::kEnded;
    misplaced_ = std::move(misplaced);
    for (Slot& slot : slots_) {
      if (slot.state == Slot::kIdle && slot.lost) slot = Slot();
    }
  }
  Wake();
}

void FetchFragments::PlanTimer(Step* step) {
  const int64_t now_ms = NowMs();
  int64_t next_ms = deadline_ms_;
  for (const Slot& slot : slots_) {
    if (slot.state == Slot::kInFlight && !slot.late) {
      next_ms = std::min(next_ms, slot.judge_at_ms);
    } else if (slot.state == Slot::kIdle && slot.retry_at_ms > now_ms) {
      next_ms = std::min(next_ms, slot.retry_at_ms);
    }
  }
  if (wake_at_ms_ <= now_ms) wake_at_ms_ = INT64_MAX;  // that one has fired
  if (next_ms >= wake_at_ms_) return;
  wake_at_ms_ = next_ms;
  step->wake_in_ms = next_ms - now_ms;
}

void FetchFragments::Answer(absl::StatusOr<Fragments> result, Step* step) {
  answered_ = true;
  step->leave = admitted_ && turn_bytes_ != 0;
  in_flight_ -= static_cast<int>(step->fetches.size());  // not sent yet, and not needed
  step->fetches.clear();
  step->done = std::exchange(done_, nullptr);
  step->result = std::move(result);
  for (uint32_t i = 0; i < kMaxFragments; ++i) {
    slots_[i].bytes = Buffer();
    if (step->result.ok() && slots_[i].corrupt) step->corrupt |= uint32_t{1} << i;
  }
}

void FetchFragments::StartRepair(uint32_t corrupt) {
  if (!context_->BeginExtra()) return;
  const auto repaired = [context = context_](const absl::StatusOr<uint32_t>&) {
    context->EndExtra();  // if it failed, the next read tries again
  };
  std::make_shared<RepairBlob>(context_, *stripe_.spec, id_, stripe_.blob_length, corrupt, repaired)
      ->Start();
}

FetchFragments::Fragments FetchFragments::Collect() const {
  Fragments fragments;
  for (size_t i = 0; i < slots_.size(); ++i) {
    const Slot& slot = slots_[i];
    const ColumnRange& want = wanted_[i];
    if (want.empty()) continue;
    fragments[i] = slot.bytes.Slice(want.begin - slot.range.begin, want.end - want.begin);
  }
  return fragments;
}

uint32_t FetchFragments::MissingMask() const {
  uint32_t mask = 0;
  for (uint32_t i = 0; i < kMaxFragments; ++i) {
    const Slot& slot = slots_[i];
    const bool had = slot.state == Slot::kHave && slot.range.Contains(wanted_[i]);
    if (!wanted_[i].empty() && !had) mask |= uint32_t{1} << i;
  }
  return mask;
}

int FetchFragments::LostCount(const PlacementGroup* group) const {
  int lost = 0;
  for (size_t i = 0; group != nullptr && i < group->members.size(); ++i) {
    if (stripe_.LengthOf(static_cast<int>(i)) == 0) continue;  // nothing in it to lose
    const bool gone = HolderOf(*group, i).status == pb::NODE_GONE;
    if (slots_[i].state != Slot::kHave && (slots_[i].lost || gone)) ++lost;
  }
  return lost;
}

ColumnRange FetchFragments::Stored(uint32_t index, const ColumnRange& columns) const {
  const uint32_t length = stripe_.LengthOf(static_cast<int>(index));
  return {std::min(columns.begin, length), std::min(columns.end, length)};
}

void FetchFragments::OnGet(uint32_t index, uint64_t ask, absl::StatusOr<Buffer> bytes) {
  {
    MutexLock lock(mu_);
    Slot& slot = slots_[index];
    --in_flight_;
    if (slot.state == Slot::kInFlight && slot.ask == ask && !answered_) {
      const absl::Status& status = bytes.status();
      if (bytes.ok() && bytes->size() == slot.range.end - slot.range.begin) {
        slot.state = Slot::kHave;
        slot.bytes = *std::move(bytes);
        slot.failures = 0;
      } else {
        slot.state = Slot::kIdle;
        slot.lost = DeniesFragment(status);
        if (slot.lost && slot.misplaced) {  // its slot may have it by now
          misplaced_.holders.erase(index);
          slot.lost = false;
        }
        slot.corrupt = absl::IsDataLoss(status);
        slot.busy = absl::IsAborted(status);
        slot.retry_at_ms = NowMs() + BackoffMs(slot.failures++);
      }
    }
  }
  Wake();
}

}  // namespace openefs::datastore
