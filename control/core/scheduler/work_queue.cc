#include "control/core/scheduler/work_queue.h"

#include <algorithm>
#include <utility>

#include "common/check.h"

namespace openefs::control {

void WorkQueue::Add(const std::string& key, const std::string& lane, int64_t due_ms) {
  Item& item = items_.try_emplace(key, Item{lane, options_.backoff}).first->second;
  const bool is_backing_off = item.position && item.backoff.active();
  Unlink(item);
  item.lane = lane;
  if (!is_backing_off) item.due_ms = std::min(item.due_ms, due_ms);
  if (!running_.contains(key)) Link(key, item);
}

void WorkQueue::Remove(const std::string& key) {
  if (const auto item = items_.extract(key)) Unlink(item.mapped());
}

std::optional<std::string> WorkQueue::Take(int64_t now_ms) {
  const Waiting::value_type* next = Next();
  if (next == nullptr || next->first > now_ms) return std::nullopt;
  std::string key = next->second;
  Item& item = items_.at(key);
  running_[key] = item.lane;
  ++lanes_.at(item.lane).running;
  Unlink(item);
  item.due_ms = kNever;
  return key;
}

void WorkQueue::Finish(const std::string& key, int64_t next_due_ms) {
  Item* item = EndRun(key);
  if (item == nullptr) return;
  item->backoff.Reset();
  item->due_ms = std::min(item->due_ms, next_due_ms);
  if (item->due_ms == kNever) return Remove(key);
  Link(key, *item);
}

void WorkQueue::Fail(const std::string& key, int64_t now_ms) {
  Item* item = EndRun(key);
  if (item == nullptr) return;
  item->due_ms = now_ms + item->backoff.NextMs();
  Link(key, *item);
}

int64_t WorkQueue::NextDueMs() const {
  const Waiting::value_type* next = Next();
  return next == nullptr ? kNever : next->first;
}

const WorkQueue::Waiting::value_type* WorkQueue::Next() const {
  if (running_.size() >= options_.max_running) return nullptr;
  const Waiting::value_type* next = nullptr;
  for (const auto& [name, lane] : lanes_) {
    if (lane.waiting.empty() || lane.running >= options_.max_running_per_lane) continue;
    const Waiting::value_type& head = *lane.waiting.begin();
    if (next == nullptr || head.first < next->first) next = &head;
  }
  return next;
}

void WorkQueue::Link(const std::string& key, Item& item) {
  OPENEFS_CHECK(!item.position);
  item.position = lanes_[item.lane].waiting.emplace(item.due_ms, key);
}

void WorkQueue::Unlink(Item& item) {
  if (!item.position) return;
  lanes_.at(item.lane).waiting.erase(*std::exchange(item.position, std::nullopt));
  EraseIfUnused(item.lane);
}

WorkQueue::Item* WorkQueue::EndRun(const std::string& key) {
  const auto run = running_.extract(key);
  OPENEFS_CHECK(!run.empty());
  --lanes_.at(run.mapped()).running;
  EraseIfUnused(run.mapped());
  const auto found = items_.find(key);
  return found == items_.end() ? nullptr : &found->second;
}

void WorkQueue::EraseIfUnused(const std::string& lane) {
  const auto found = lanes_.find(lane);
  if (found->second.waiting.empty() && found->second.running == 0) lanes_.erase(found);
}

}  // namespace openefs::control
