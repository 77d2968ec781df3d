// A keyed work queue, as Kubernetes controllers use: a key is queued at most once, is never handed
// out twice at a time, and backs off on its own after a failure.
//
// Keys that depend on the same thing, such as a store or a peer, share a lane. A lane has a limit
// of its own, so that a dependency that hangs cannot occupy every worker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "common/backoff.h"

namespace openefs::control {

struct WorkQueueOptions {
  size_t max_running = 16;
  size_t max_running_per_lane = 4;
  Backoff backoff = {1'000, 30'000};
};

// One thread. Times are monotonic.
class WorkQueue {
 public:
  static constexpr int64_t kNever = INT64_MAX;

  explicit WorkQueue(WorkQueueOptions options) : options_(options) {}

  // Makes `key` due at `due_ms` at the latest, unless it is backing off. A running key runs again.
  void Add(const std::string& key, const std::string& lane, int64_t due_ms);
  // Also forgets the backoff.
  void Remove(const std::string& key);

  // The key that has been due longest and that the limits admit. It runs until Finish or Fail.
  std::optional<std::string> Take(int64_t now_ms);
  void Finish(const std::string& key, int64_t next_due_ms);
  void Fail(const std::string& key, int64_t now_ms);

  // When Take will next return a key, unless a running one ends first.
  int64_t NextDueMs() const;
  bool contains(const std::string& key) const { return items_.contains(key); }
  std::string LaneOf(const std::string& key) const { return items_.at(key).lane; }

 private:
  using Waiting = std::multimap<int64_t, std::string>;  // keys by due time, then by arrival
  struct Lane {
    Waiting waiting;
    size_t running = 0;
  };
  struct Item {
    std::string lane;
    Backoff backoff;
    int64_t due_ms = kNever;
    std::optional<Waiting::iterator> position = {};  // unset while it runs
  };

  const Waiting::value_type* Next() const;
  void Link(const std::string& key, Item& item);
  void Unlink(Item& item);
  // Null: the key was removed while it ran.
  Item* EndRun(const std::string& key);
  void EraseIfUnused(const std::string& lane);

  const WorkQueueOptions options_;
  std::map<std::string, Item> items_;
  std::map<std::string, Lane> lanes_;
  std::map<std::string, std::string> running_;  // the lane in which each key was taken
};

}  // namespace openefs::control
