#include "server/cache/holder.h"

#include <algorithm>
#include <utility>

namespace openefs::cache {
namespace {

// Null: the call has no result, and is repeated.
const pb::OperationResult* ResultOfCall(const Holder::Response& response) {
  if (!response.ok() || (*response)->results_size() != 1) return nullptr;
  const pb::OperationResult& result = (*response)->results(0);
  return result.error() == pb::FS_DELAY ? nullptr : &result;
}

}  // namespace

bool Holder::IsValid(int64_t now_ms) const {
  return now_ms < valid_until_ms_ || (id_ != 0 && shared_.Injects(PlantedBug::kCacheOutlivesLease));
}

pb::LeasedRead Holder::NextRead(int64_t now_ms) const {
  pb::LeasedRead read;
  read.set_holder(id_);
  read.set_sequence(sequence_);
  if (replica_backoff_.IsOver(now_ms)) read.set_replica(near_replica_);
  return read;
}

Holder::Call Holder::MakeCall(int64_t now_ms) const {
  auto request = std::make_unique<pb::SegmentRequest>();
  request->set_fs_id(fs_);
  request->set_group(group_);
  return {std::move(request), tenure_, now_ms};
}

std::optional<pb::ChangeLeases> Holder::MakeChange(int64_t now_ms) {
  if (id_ == 0) {
    if (is_stopping_ || !blocks_.has_wants() || !backoff_.IsOver(now_ms)) return std::nullopt;
    return pb::ChangeLeases();
  }
  const bool leaves = must_leave_ || is_stopping_;
  if (!leaves && !blocks_.has_wants() && !blocks_.has_returns() && !opens_.has_changes())
    return std::nullopt;
  pb::ChangeLeases change;
  change.set_leaves(leaves);
  if (leaves) {
    blocks_.DropAll();
  } else {
    blocks_.Fill(&change, now_ms);
  }
  opens_.Fill(&change);
  if (change.ByteSizeLong() == 0) return std::nullopt;
  change.set_holder(id_);
  change.set_sequence(sequence_ + 1);
  return change;
}

Holder::Call Holder::NextChange(int64_t now_ms) {
  if (change_progress_ != Progress::kReady) return {};
  if (!change_.has_value()) change_ = MakeChange(now_ms);
  if (!change_.has_value()) return {};
  change_progress_ = Progress::kInFlight;
  Call call = MakeCall(now_ms);
  *call.request->add_operations()->mutable_change_leases() = *change_;
  return call;
}

void Holder::OnChanged(const Call& call, const Response& response, int64_t now_ms) {
  if (call.tenure != tenure_) return;
  const pb::OperationResult* const result = ResultOfCall(response);
  if (result == nullptr && id_ != 0) {
    change_progress_ = Progress::kFailed;
    return;
  }
  if (result == nullptr || result->error() != pb::FS_OK || change_->leaves()) {
    if (id_ != 0 && !change_->leaves()) ++shared_.stats.expiries;
    return EndTenure(now_ms);
  }
  if (id_ == 0) id_ = result->leases().holder();
  sequence_ = change_->sequence();
  blocks_.OnChanged(*change_, result->leases());
  opens_.OnChanged(*change_, result->leases(), now_ms);
  change_.reset();
  change_progress_ = Progress::kReady;
}

// A watch waits for a quarter of the lease, so the next one is answered long before the lease ends.
Holder::Call Holder::NextWatch(int64_t now_ms) {
  if (id_ == 0 || watch_progress_ != Progress::kReady) return {};
  watch_progress_ = Progress::kInFlight;
  Call call = MakeCall(now_ms);
  pb::WatchLeases& watch = *call.request->add_operations()->mutable_watch_leases();
  watch.set_holder(id_);
  watch.set_sequence(sequence_);
  watch.set_known_recalls(known_recalls_);
  watch.set_zone(shared_.options.zone);
  if (valid_until_ms_ > now_ms + lease_ms_ / 2) {
    call.request->set_wait_ms(lease_ms_ / 4);
    call.request->set_poll_index(1);  // tells the metadata client to expect the wait
  }
  return call;
}

void Holder::OnWatched(const Call& call, const Response& response, int64_t now_ms) {
  if (call.tenure != tenure_) return;
  watch_progress_ = Progress::kFailed;
  const pb::OperationResult* const result = ResultOfCall(response);
  if (result == nullptr) return;
  if (result->error() != pb::FS_OK) {
    if (!change_.has_value() || !change_->leaves()) ++shared_.stats.expiries;
    return EndTenure(now_ms);
  }
  const pb::LeaseRecallsResult& recalls = result->lease_recalls();
  TakeRecalls(recalls, now_ms);
  if (recalls.lease_ms() == 0) return;
  watch_progress_ = Progress::kReady;
  lease_ms_ = recalls.lease_ms();
  const int64_t from_ms = shared_.Injects(PlantedBug::kLeaseFromReply) ? now_ms : call.sent_ms;
  valid_until_ms_ = std::max(valid_until_ms_, from_ms + lease_ms_);
  near_replica_ = recalls.near_replica();
}

void Holder::TakeRecalls(const pb::LeaseRecallsResult& recalls, int64_t now_ms) {
  known_recalls_ = recalls.recalls();
  for (const pb::LeasedBlock& block : recalls.blocks()) {
    blocks_.NoteRecall(block.block(), metadata::DecodeInodeSet(block.inodes()), now_ms);
  }
  for (const uint64_t client : recalls.clients()) opens_.NoteRecall(client, now_ms);
  if (recalls.everything() && !std::exchange(must_leave_, true)) ++shared_.stats.recalls;
}

void Holder::Tend(int64_t now_ms) {
  for (Progress* progress : {&change_progress_, &watch_progress_}) {
    if (*progress == Progress::kFailed) *progress = Progress::kReady;
  }
  blocks_.Tend(now_ms);
  opens_.Tend(now_ms);
  must_leave_ |= id_ != 0 && blocks_.IsIdle();
}

// Forgetting leases is always safe: the group keeps them until it expires the holder.
void Holder::EndTenure(int64_t now_ms) {
  blocks_.DropAll();
  opens_.DropAll();
  shared_.BackOff(&backoff_, now_ms);
  tenure_ = shared_.random.Next64();
  id_ = sequence_ = known_recalls_ = 0;
  change_.reset();
  change_progress_ = watch_progress_ = Progress::kReady;
  must_leave_ = false;
  valid_until_ms_ = INT64_MIN;
}

}  // namespace openefs::cache
