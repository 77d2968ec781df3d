// Reads that have passed their barrier, or need none. Each runs once: it begins on the thread that
// has it, and goes on on a worker from the row at which it needs the disk or has become long.
// Those that pass their barrier in one turn of a thread are served together, by workers if they are
// many.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "common/mutex.h"
#include "common/turn.h"
#include "common/worker_pool.h"
#include "metadata/client/metadata_client.h"
#include "metadata/kv/fiber.h"

namespace openefs::metadata {

// What the thread of a barrier serves itself in one turn: less than a millisecond, which holds up
// no heartbeat, and cheaper than waking a worker.
inline constexpr size_t kReadsAtOnce = 64;
// A worker's share: enough that waking it costs little, few enough for others to help it.
inline constexpr size_t kReadsPerJob = 16;

class ReadyReads final : public Deferred, public std::enable_shared_from_this<ReadyReads> {
 public:
  // Runs in a fiber.
  using Serve = std::function<void(const pb::SegmentRequest&, pb::SegmentResponse*)>;

  // `workers` outlives the last Begin and Add.
  ReadyReads(WorkerPool* workers, Serve serve) : workers_(workers), serve_(std::move(serve)) {}

  // Any thread; never blocks. Answers inside the call or by a worker; with UNAVAILABLE if too many
  // reads wait.
  void Begin(SharedRequest request, SegmentCallback done);
  // The same at the end of the turn. If the thread is in none, a worker does it all.
  void Add(SharedRequest request, SegmentCallback done);

  void OnTurnEnd() override;

  // After the last Add. Leaves no read to a thread that is not a worker, though its turn has not
  // ended yet: in one process that may be a thread of another node.
  void Drain();

 private:
  struct Read {
    SharedRequest request;
    SegmentCallback done;
    std::unique_ptr<pb::SegmentResponse> response;
    Fiber fiber;  // goes first: its task uses the others
  };

  Read MakeRead(SharedRequest request, SegmentCallback done) const;
  std::vector<Read> Take();
  // True: the read is answered.
  static bool Start(Read& read);
  void Submit(std::vector<Read> reads);
  void SubmitShare(const Requester& requester, std::vector<Read> share);

  WorkerPool* const workers_;
  const Serve serve_;

  std::atomic<int> ending_turns_ = 0;

  Mutex mu_;
  std::vector<Read> waiting_ ABSL_GUARDED_BY(mu_);  // for the end of a turn
};

}  // namespace openefs::metadata
