// The one thread that changes a data node: takes everything that waits, writes it in one go, syncs
// once, brings the index up to date and then answers all of it (group commit).
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/buffer.h"
#include "common/disk_reserve.h"
#include "common/fair_queue.h"
#include "common/file_system.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "common/turn.h"
#include "datastore/node/disk_health.h"
#include "datastore/node/index.h"
#include "datastore/node/node_metrics.h"
#include "datastore/node/recovery.h"
#include "datastore/node/segment_appender.h"
#include "datastore/node/segment_files.h"
#include "datastore/node/segment_set.h"

namespace openefs::datastore {

struct PutWork {
  FragmentId id;
  BufferList bytes;
  BlockCrcs crcs;
  Requester requester = {};
};
struct DeleteWork {
  std::vector<FragmentId> ids;
};
// Compaction: the same fragment again at the end of the log, if it is still where it was.
struct MoveWork {
  StoredRecord from;
  IndexEntry entry;
  Buffer bytes;
};
struct MoveTombstoneWork {
  StoredRecord from;
};
// A block of the fragment did not match or cannot be read, so that it may be replaced from now on;
// or all of it was found to be well after all.
struct MarkWork {
  FragmentId id;
  Location at;
  bool corrupt = true;
};
// Compaction: a segment in which nothing is alive any more is about to go.
struct DropSegmentWork {
  uint64_t segment = 0;
};
// Ends the segment that is written to, so that it can be compacted.
struct SealWork {};
using Work = std::variant<PutWork, DeleteWork, MoveWork, MoveTombstoneWork, MarkWork,
                          DropSegmentWork, SealWork>;

struct SegmentWriterOptions {
  NodeId node_id = 0;
  std::string store_id;
  uint64_t segment_bytes = 0;
  uint64_t reserve_bytes = 0;
  // Where the index is, if that is outside the data directory. The reserve holds there too.
  std::string index_directory = {};
  FileSystem* index_files = nullptr;
};

class SegmentWriter {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;

  SegmentWriter(SegmentWriterOptions options, SegmentFiles* files, Index* index,
                SegmentSet* segments, const Recovered& recovered, DiskHealth* health,
                NodeMetrics* metrics);
  ~SegmentWriter();  // finishes what was submitted

  // `done` runs once, on the writer's thread, or inside the call if nothing can be queued:
  // UNAVAILABLE when too much waits, INTERNAL once the disk has failed. Any thread.
  // Puts share the disk by their requesters, marks go first, and all other work keeps its order.
  void Submit(Work work, Done done);

  bool failing() const { return health_->failing(); }

  // Asks the disks what is free, and decides by it whether puts are refused from now on. Returns
  // what is free for segments; 0: it cannot tell.
  uint64_t CheckSpace();
  uint64_t index_free_bytes() const { return index_free_bytes_; }  // at the last CheckSpace
  bool segments_full() const { return reserve_.full(); }
  bool index_full() const { return index_reserve_.full(); }
  bool full() const { return segments_full() || index_full(); }
  const SegmentWriterOptions& options() const { return options_; }

  uint64_t active_segment() const { return active_id_; }

 private:
  struct Item {
    Work work;
    uint64_t bytes;  // of log, at most
    Done done;
    absl::Status result;
  };

  // Wakes the writer when a thread has submitted all puts of one message, so that they share a
  // sync.
  struct Wakeup final : Deferred {
    void OnTurnEnd() override { condition.Signal(); }
    CondVar condition;
  };

  void Run();
  std::vector<Item> Take();
  void Commit(std::vector<Item>& items);
  absl::Status MakeRoom(uint64_t bytes);
  absl::Status Roll();
  void Preallocate(uint64_t end);
  absl::Status Append(std::vector<iovec> pieces, uint64_t bytes, bool is_direct);
  void TellSpace(const DiskReserve& reserve, const std::string& directory,
                 uint64_t free_bytes) const;
  absl::Status Fail(const absl::Status& why);

  // Constant.
  const SegmentWriterOptions options_;
  SegmentFiles* const files_;
  Index* const index_;
  SegmentSet* const segments_;
  DiskHealth* const health_;
  NodeMetrics* const metrics_;

  // Writer thread only.
  std::shared_ptr<File> active_;
  uint64_t tail_;
  uint64_t allocated_;  // size of the active file
  SegmentAppender appender_;

  DiskReserve reserve_{options_.reserve_bytes};
  DiskReserve index_reserve_{options_.reserve_bytes};
  std::atomic<uint64_t> index_free_bytes_{0};
  std::atomic<uint64_t> active_id_;

  Mutex mu_;
  const std::shared_ptr<Wakeup> work_ = std::make_shared<Wakeup>();
  FairQueue<Item> queue_ ABSL_GUARDED_BY(mu_);
  uint64_t queued_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;

  std::thread thread_;  // last: it uses all of the above
};

}  // namespace openefs::datastore
