// The lock waiters of one file system at one front-end (lock_notifier.h). It has no clock and makes
// no calls.
//
//            a change of the lock in the way            NextCheck             free, or no answer
//   blocked --------------------------------->  due  -------------> checking -------------------+
//      ^                                         ^                     |                        |
//      +------------------ denied ---------------|---------------------+                        v
//                                                +-- the range changes, or EndRest ------- resting
//
// Waiters for the same range form a queue, and a check is made for the first of them. So a lock
// that stays held costs nothing, however many wait for it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/functional/function_ref.h"
#include "proto/metadata.pb.h"

namespace openefs::nfs4 {

struct Session;  // server/nfs4/session_table.h

struct LockWaiter {
  std::shared_ptr<Session> session;
  pb::PollLock request;
  // As the client knows the file and itself.
  std::string handle;
  uint64_t wire_client_id = 0;
  int64_t denied_ms = 0;  // when its LOCK was last denied; the notifier sets it
};

// One thread at a time.
class LockQueues {
 public:
  // A client does not say when it gives up waiting. So whenever a notice has left the range free,
  // the next one goes to so many times more waiters: five rounds get past 300 that gave up.
  static constexpr size_t kNoticeGrowth = 4;

  // File, range, exclusive, and lock state. An owner's own locks are not in its way, so one that
  // has a lock state waits in a queue of its own.
  using Key = std::tuple<uint64_t, uint64_t, uint64_t, bool, std::string>;
  struct Check {
    Key key;
    uint64_t number = 0;
    pb::PollLock request;
    uint64_t owner = 0;  // tells the waiter apart within its queue
  };
  enum class Notice {
    kSent,
    kLater,  // the waiter keeps its place
    kNever,
  };

  // An owner that asks again keeps its place.
  void Add(LockWaiter waiter);
  // The waiter whose last denial is the oldest. There must be one.
  const LockWaiter& oldest() const { return waiters_.front().waiter; }
  void DropOldest() { Drop(waiters_.begin()); }
  size_t waiters() const { return waiters_.size(); }

  // The lock that begins, or began, at `offset` has changed.
  void NoteChange(uint64_t file, uint64_t offset);
  // Any lock may have changed. These checks come after all others.
  void CheckAll();

  // One of the next four calls ends each check.
  std::optional<Check> NextCheck();
  bool has_checks() const { return !urgent_.empty() || !routine_.empty(); }
  // The lock that begins at `offset` is in the way.
  void OnDenied(const Check& check, uint64_t offset);
  // The checked waiter's client or state is gone.
  void OnRefused(const Check& check);
  // After these two the queue rests, and the caller owes it an EndRest.
  void OnFree(const Check& check, absl::FunctionRef<Notice(const LockWaiter&)> notify);
  void OnUnanswered(const Check& check);

  // Does nothing if a change has ended the rest before.
  void EndRest(const Check& check);

 private:
  enum class State { kBlocked, kDue, kChecking, kResting };
  struct Queue;
  struct Waiting;
  using Waiters = std::list<Waiting>;
  using Line = std::list<Waiters::iterator>;
  using Due = std::list<Queue*>;
  // File and offset of a lock.
  using Place = std::pair<uint64_t, uint64_t>;

  struct Waiting {
    LockWaiter waiter;
    uint64_t owner = 0;
    Queue* queue = nullptr;
    Line::iterator in_line = {};
  };
  struct Queue {
    Key key;
    Line line;  // empty only while it is being checked
    std::map<uint64_t, Waiters::iterator> owners;
    State state = State::kBlocked;
    Due* due = nullptr;  // the list that has it
    Due::iterator in_due;
    std::optional<Place> awaited;  // as in awaited_
    uint64_t check = 0;            // the number of the latest
    size_t notices = 1;            // in the next round
    // The answer to the check under way may be older than these changes.
    std::set<uint64_t> changed_offsets;
    bool may_have_changed = false;
  };

  void Drop(Waiters::iterator waiting);
  void Await(Queue& queue, std::optional<uint64_t> offset);
  void Schedule(Queue& queue, Due* due);
  // Null: the queue has no waiters any more, and is gone.
  Queue* EndCheck(const Check& check);
  void Rest(Queue& queue);
  void Erase(Queue& queue);

  Waiters waiters_;  // by their last denial
  std::map<Key, Queue> queues_;
  std::set<std::pair<Place, Queue*>> awaited_;  // a change there makes the queue due
  Due urgent_;
  Due routine_;
  std::set<Queue*> checking_;
  uint64_t checks_ = 0;
};

}  // namespace openefs::nfs4
