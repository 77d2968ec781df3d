#include "server/nfs4/lock_queues.h"

#include <algorithm>
#include <string_view>

#include "absl/hash/hash.h"
#include "common/snapshots.h"

namespace openefs::nfs4 {
namespace {

// During one check. Beyond it, the check is repeated whatever has changed.
constexpr size_t kMaxChangedOffsets = 256;

LockQueues::Key QueueKeyOf(const pb::PollLock& request) {
  const pb::Lock& lock = request.lock();
  return {FileIdOf(request.file()), lock.range().offset(), lock.range().length(), lock.exclusive(),
          lock.lock_stateid().other()};
}

// An owner's name may have a KiB. Two with the same hash would cost one of them its notice.
uint64_t HashOfLockOwner(const pb::PollLock& request) {
  using Owner = std::pair<uint64_t, std::string_view>;
  return absl::Hash<Owner>()({request.client_id(), request.lock().owner().owner()});
}

uint64_t FileOfQueue(const LockQueues::Key& key) { return std::get<0>(key); }
uint64_t OffsetOfQueue(const LockQueues::Key& key) { return std::get<1>(key); }

}  // namespace

void LockQueues::Add(LockWaiter waiter) {
  const auto [found, is_new] = queues_.try_emplace(QueueKeyOf(waiter.request));
  Queue& queue = found->second;
  if (is_new) {
    queue.key = found->first;
    Schedule(queue, &urgent_);  // the lock may have been released since the denial
  }
  const uint64_t owner = HashOfLockOwner(waiter.request);
  if (const auto known = queue.owners.find(owner); known != queue.owners.end()) {
    known->second->waiter = std::move(waiter);
    return waiters_.splice(waiters_.end(), waiters_, known->second);
  }
  const auto added = waiters_.insert(waiters_.end(), Waiting{std::move(waiter), owner, &queue});
  added->in_line = queue.line.insert(queue.line.end(), added);
  queue.owners[owner] = added;
}

void LockQueues::NoteChange(uint64_t file, uint64_t offset) {
  for (Queue* queue : checking_) {
    if (FileOfQueue(queue->key) != file) continue;
    queue->may_have_changed |= queue->changed_offsets.size() == kMaxChangedOffsets;
    if (!queue->may_have_changed) queue->changed_offsets.insert(offset);
  }
  const Place place(file, offset);
  auto next = awaited_.lower_bound({place, nullptr});
  while (next != awaited_.end() && next->first == place) {
    Queue& queue = *(next++)->second;
    queue.notices = 1;
    Await(queue, std::nullopt);
    Schedule(queue, &urgent_);
  }
}

void LockQueues::CheckAll() {
  for (auto& [key, queue] : queues_) {
    if (queue.state == State::kBlocked) Schedule(queue, &routine_);
    queue.may_have_changed = true;
  }
}

std::optional<LockQueues::Check> LockQueues::NextCheck() {
  if (!has_checks()) return std::nullopt;
  Queue& queue = *(urgent_.empty() ? routine_ : urgent_).front();
  Schedule(queue, nullptr);
  Await(queue, std::nullopt);
  queue.state = State::kChecking;
  queue.check = ++checks_;
  queue.may_have_changed = false;
  checking_.insert(&queue);
  const Waiting& first = *queue.line.front();
  return Check{queue.key, queue.check, first.waiter.request, first.owner};
}

void LockQueues::OnDenied(const Check& check, uint64_t offset) {
  const bool has_changed = queues_.at(check.key).changed_offsets.contains(offset);
  Queue* const queue = EndCheck(check);
  if (queue == nullptr) return;
  queue->notices = 1;
  if (has_changed) return Schedule(*queue, &urgent_);
  Await(*queue, offset);
  if (queue->may_have_changed) Schedule(*queue, &routine_);
}

void LockQueues::OnRefused(const Check& check) {
  const Queue& checked = queues_.at(check.key);
  if (checked.owners.contains(check.owner)) Drop(checked.owners.at(check.owner));
  if (Queue* const queue = EndCheck(check)) Schedule(*queue, &urgent_);
}

// Shared locks do not exclude each other, so all their waiters hear at once.
void LockQueues::OnFree(const Check& check, absl::FunctionRef<Notice(const LockWaiter&)> notify) {
  Queue& checked = queues_.at(check.key);
  const size_t wanted = check.request.lock().exclusive() ? checked.notices : SIZE_MAX;
  size_t sent = 0;
  for (auto next = checked.line.begin(); next != checked.line.end() && sent < wanted;) {
    const Waiters::iterator waiting = *next++;
    const Notice notice = notify(waiting->waiter);
    if (notice == Notice::kSent) ++sent;
    if (notice != Notice::kLater) Drop(waiting);
  }
  checked.notices = std::max(checked.notices, sent * kNoticeGrowth);
  if (Queue* const queue = EndCheck(check)) Rest(*queue);
}

void LockQueues::OnUnanswered(const Check& check) {
  if (Queue* const queue = EndCheck(check)) Rest(*queue);
}

void LockQueues::EndRest(const Check& check) {
  const auto found = queues_.find(check.key);
  if (found == queues_.end()) return;
  Queue& queue = found->second;
  if (queue.state == State::kResting && queue.check == check.number) Schedule(queue, &urgent_);
}

void LockQueues::Drop(Waiters::iterator waiting) {
  Queue& queue = *waiting->queue;
  queue.line.erase(waiting->in_line);
  queue.owners.erase(waiting->owner);
  waiters_.erase(waiting);
  if (queue.line.empty() && queue.state != State::kChecking) Erase(queue);
}

void LockQueues::Await(Queue& queue, std::optional<uint64_t> offset) {
  if (queue.awaited.has_value()) awaited_.erase({*queue.awaited, &queue});
  queue.awaited.reset();
  if (!offset.has_value()) return;
  queue.awaited = Place(FileOfQueue(queue.key), *offset);
  awaited_.emplace(*queue.awaited, &queue);
}

// Null takes it off its list.
void LockQueues::Schedule(Queue& queue, Due* due) {
  if (queue.due == due) return;
  if (queue.due != nullptr) queue.due->erase(queue.in_due);
  queue.due = due;
  if (due == nullptr) return;
  queue.in_due = due->insert(due->end(), &queue);
  queue.state = State::kDue;
}

LockQueues::Queue* LockQueues::EndCheck(const Check& check) {
  Queue& queue = queues_.at(check.key);
  checking_.erase(&queue);
  queue.changed_offsets.clear();
  queue.state = State::kBlocked;
  if (!queue.line.empty()) return &queue;
  Erase(queue);
  return nullptr;
}

// A waiter that takes the range changes the lock at its offset.
void LockQueues::Rest(Queue& queue) {
  queue.state = State::kResting;
  Await(queue, OffsetOfQueue(queue.key));
}

void LockQueues::Erase(Queue& queue) {
  Await(queue, std::nullopt);
  Schedule(queue, nullptr);
  queues_.erase(queues_.find(queue.key));
}

}  // namespace openefs::nfs4
