#include "tests/sim/kernel/scheduler.h"

#include <algorithm>
#include <utility>

#include "tests/sim/kernel/random.h"

namespace openefs::sim {

void Scheduler::At(int64_t time_ns, Task task) {
  if (unused_.empty()) {
    unused_.push_back(tasks_.size());
    tasks_.emplace_back();
  }
  tasks_[unused_.back()] = std::move(task);
  heap_.push_back({std::max(time_ns, now_ns_), next_order_++, unused_.back()});
  unused_.pop_back();
  std::push_heap(heap_.begin(), heap_.end());
}

bool Scheduler::RunOne() {
  if (heap_.empty()) return false;
  std::pop_heap(heap_.begin(), heap_.end());
  const Entry entry = heap_.back();
  heap_.pop_back();
  Task task = std::move(tasks_[entry.task]);
  unused_.push_back(entry.task);
  now_ns_ = entry.time_ns;
  ++events_;
  Note(static_cast<uint64_t>(now_ns_));
  task();
  return true;
}

void Scheduler::RunUntil(int64_t time_ns) {
  while (!heap_.empty() && heap_.front().time_ns <= time_ns) RunOne();
  now_ns_ = std::max(now_ns_, time_ns);
}

void Scheduler::Clear() {
  heap_.clear();
  tasks_.clear();
  unused_.clear();
}

void Scheduler::Note(uint64_t what) { hash_ = Mix(hash_ ^ what); }

}  // namespace openefs::sim
