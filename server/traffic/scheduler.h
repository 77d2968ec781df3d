// Bounds what a front-end has in flight at each resource behind it, so that backlogs form here, in
// fair queues, and not in sockets and disks. A call waits only while its resource's gate is full
// (docs/internals/qos.md).
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "common/fair_queue.h"
#include "common/mutex.h"
#include "common/pool.h"

namespace openefs::traffic {

// The metadata of one file system, or the data nodes of one pool. Each has its own gates, so that
// an outage, a migration or a recall fills none that others need.
struct Resource {
  std::optional<FileSystemId> metadata_of = {};
  Pool pool = {};
  bool writes = false;

  friend auto operator<=>(const Resource&, const Resource&) = default;
};

// Smaller reads and writes go to data nodes at once.
inline constexpr uint64_t kLargeIoBytes = 128 << 10;

// Of each gate. 0: a default that grows with the processor cores.
struct Depths {
  uint64_t io_bytes = 0;
  uint64_t metadata_calls = 0;
};

// Times are a monotonic clock's nanoseconds. Any thread. It holds no more calls than the
// connections let in (server/rpc/connection.h).
class Scheduler {
 public:
  // A call that takes longer waits for something unavailable, and loses its slot. A hedged read
  // (BlobClientOptions::hedge_ms) has ended by then.
  static constexpr int64_t kOverdueNs = 250'000'000;

  // It must stay at its address until Leave.
  struct Call {
    Resource resource;
    Requester requester;
    uint64_t bytes = 0;
    // The call is overdue, or has entered while its file system is stalled. It runs at most once,
    // on any thread, under the scheduler's lock. May be null.
    std::function<void()> on_late = nullptr;

    // The scheduler sets these.
    int64_t admitted_ns = 0;
    std::optional<std::list<Call*>::iterator> slot = {};
  };

  explicit Scheduler(Depths depths = {});

  // True: the call runs now, until Leave. False: nothing has changed.
  bool TryEnter(Call* call, int64_t now_ns);
  // The call runs from `go` on, until Leave. `go` runs under a lock and must only wake the caller.
  void Wait(Call* call, absl::AnyInvocable<void()> go, int64_t now_ns);
  // `served`: the resource has answered.
  void Leave(Call* call, bool served, int64_t now_ns);
  // The depth of a pool's gate in bytes, or 0 while the gate is full.
  uint64_t OpenDepth(const Resource& pool);
  // Frees the slots of overdue calls. Every 100 ms.
  void Tick(int64_t now_ns);

 private:
  struct Queued {
    Call* call;
    absl::AnyInvocable<void()> go;
  };
  struct FileSystem {
    size_t calls = 0;  // that run or wait
    int64_t served_ns = INT64_MIN;
    // None of its calls was served since an overdue one began. Its calls then take no slots, or its
    // backlog would fill the gate again and again.
    bool stalled = false;
  };
  struct Gate {
    void Occupy(Call* call, int64_t now_ns);
    void Vacate(Call* call);
    void Dispatch(int64_t now_ns);

    int64_t room = 0;        // in cost. The last call to enter may overdraw it.
    int64_t batch = 0;       // by how much more calls that have waited may overdraw it
    std::list<Call*> slots;  // oldest first
    FairQueue<Queued> queue;
    absl::flat_hash_map<uint64_t, FileSystem> file_systems;
  };

  Gate& GateOf(const Resource& resource) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Depths depths_;

  Mutex mu_;
  std::map<Resource, Gate> gates_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::traffic
