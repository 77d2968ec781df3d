// What all operations of a blob client share: the cluster map of the moment, timers, and a way to
// be woken when something changed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "datastore/client/admission.h"
#include "datastore/client/blob_client.h"
#include "datastore/client/client_metrics.h"
#include "datastore/client/node_loads.h"
#include "datastore/client/placement.h"

namespace openefs::datastore {

// An operation is a state machine: whatever happens (an answer, a timer, a new map), it looks at
// where it stands and does what is to be done next. Held by the callbacks it waits for.
class Operation : public std::enable_shared_from_this<Operation> {
 public:
  virtual ~Operation() = default;
  // Looks again. Any thread; callers hold no locks.
  virtual void Wake() = 0;
};

// Blobs being written hold their bytes and their parity. Enough for 128 writes of the largest size
// under way at once; beyond it they wait for each other, and beyond 512 in all they are refused.
inline constexpr uint64_t kMaxWriteBytes = 128u << 20;
inline constexpr uint64_t kMaxWaitingWriteBytes = 384u << 20;

// Reads under way, by what they are to return. Those that wait hold no bytes yet, only themselves:
// each counts as at least kMinReadBytes, so that there are 65,536 of them at most.
inline constexpr uint64_t kMaxReadBytes = 256u << 20;
inline constexpr uint64_t kMaxWaitingReadBytes = uint64_t{1} << 30;
inline constexpr uint64_t kMinReadBytes = 16u << 10;

// Reads and writes that wait for the nodes of One Zone or of a colder class. Their callers hold
// memory meanwhile that other file systems need, so more than these are refused at once. Each
// counts as at least kMinStrandedBytes, which a front-end holds for any request.
inline constexpr uint64_t kMaxStrandedBytes = 16u << 20;
inline constexpr uint64_t kMinStrandedBytes = 64u << 10;

// So many operations under way are a crowd: a quarter of the slots of one NFS session.
inline constexpr size_t kCrowd = 16;

// An operation in a crowd outlasts its deadline in such steps while its nodes are only busy. Giving
// up would waste their work, and the client's retry would add more.
inline constexpr int64_t kBusyExtensionMs = 500;

// Repairs that reads start of themselves. A few at a time: they are no hurry, and where everything
// is corrupt they must not crowd out the reads.
inline constexpr int kMaxExtra = 4;

// What operations know of their client.
class ClientContext : public std::enable_shared_from_this<ClientContext> {
 public:
  explicit ClientContext(BlobClientOptions options) : options(options) {}

  std::shared_ptr<const Placement> placement() const;  // null: no map yet
  void SetPlacement(std::shared_ptr<const Placement> placement);

  // Gets the newest map and calls back when it is in place, or with false if nobody can tell it.
  // Where nobody said how, every map is taken for the newest.
  void RefreshMap(std::function<void(bool fresh)> done);
  void SetMapRefresher(BlobClient::MapRefresher refresher);

  // A node refused a fragment because it is full. The map will say so in a moment; until then, and
  // no longer, everybody here knows it from this.
  void NoteFull(const std::string& store_id);

  // Until when a read or write that begins now may wait, as NowMs counts.
  int64_t DeadlineMs() const;

  // From Begin to End an operation is woken by every change of the map and keeps the client from
  // going away.
  void Begin(const std::shared_ptr<Operation>& operation);
  void End(Operation* operation);

  // For work that nobody waits for: false if there is enough of it already. Pair with EndExtra.
  bool BeginExtra();
  void EndExtra();

  // Wakes the operation after `ms`, if it still lives.
  void WakeAfter(int64_t ms, const std::shared_ptr<Operation>& operation);

  // The client goes: operations give up what only time would bring.
  bool stopping() const;
  // Wakes all operations with stopping() set and no nodes to go on with, and waits until each has
  // ended.
  void StopAndWait();

  const BlobClientOptions options;
  Admission writes{kMaxWriteBytes, kMaxWaitingWriteBytes, &ClientMetrics::Get().writes_waiting};
  Admission reads{kMaxReadBytes, kMaxWaitingReadBytes, &ClientMetrics::Get().reads_waiting};
  Admission stranded{kMaxStrandedBytes, 0, nullptr};
  NodeLoads loads{options.hedge_ms};

 private:
  void ForgetFull(const std::shared_ptr<const Placement>& mapped);
  void WakeAll();

  mutable Mutex mu_;
  CondVar ended_;
  std::shared_ptr<const Placement> mapped_ ABSL_GUARDED_BY(mu_);     // by the map alone
  std::shared_ptr<const Placement> placement_ ABSL_GUARDED_BY(mu_);  // with what NoteFull added
  absl::flat_hash_map<Operation*, std::shared_ptr<Operation>> running_ ABSL_GUARDED_BY(mu_);
  BlobClient::MapRefresher refresher_ ABSL_GUARDED_BY(mu_);
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  int extra_ ABSL_GUARDED_BY(mu_) = 0;
};

// What deadlines are counted in.
inline int64_t NowMs() { return SystemClock::Get()->MonotonicMs(); }

// The wait before the next try of something that failed `attempts` times in a row: short at first,
// because most failures are a reconnect; never so long that a node which is back waits noticeably.
inline int64_t BackoffMs(int attempts) {
  constexpr int64_t kFirstMs = 20;
  constexpr int64_t kMaxMs = 1000;
  return attempts >= 6 ? kMaxMs : kFirstMs << attempts;
}

}  // namespace openefs::datastore
