// Hands each write of a node's log to the followers of its mirror, and holds the acknowledgement
// until they have it. A follower that keeps the log's writer waiting is dropped.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "common/mutex.h"
#include "replication/log/log_archive.h"
#include "replication/log/log_copy.h"

namespace openefs::metadata {

// Clients wait so long for a disk that hangs. A busy disk that works answers sooner.
inline constexpr int64_t kMirrorPatienceMs = 3'000;

class LogTee final : public replication::LogCopy {
 public:
  // The newest write of the log.
  struct Write {
    uint64_t number = 0;
    std::shared_ptr<const replication::EntriesByGroup> entries;  // null: there was none yet
    bool is_durable = true;                                      // on the node's own disk
    std::map<GroupId, uint64_t> durable_ends;                    // of the groups that were written
  };

  // A follower's place. Any thread.
  class Seat {
   public:
    explicit Seat(LogTee* tee) : tee_(*tee) {}
    ~Seat() { Leave(); }
    Seat(const Seat&) = delete;
    Seat& operator=(const Seat&) = delete;

    // From now on, the writer waits for Done.
    void Join();
    void Leave();
    // False after Leave, and once the seat was dropped.
    bool IsAwaited() const;

    // Returns at once if the writer waits for this seat, and else after `pause_ms` or Wake.
    Write Take(int64_t pause_ms);
    void Wake();
    // The follower has everything up to that write.
    void Done(uint64_t number);

   private:
    friend class LogTee;
    LogTee& tee_;
    CondVar work_;
    // Guarded by tee_.mu_.
    bool is_woken_ = false;
    uint64_t done_ = 0;
    int64_t patience_ms_ = 0;
  };

  explicit LogTee(int64_t patience_ms = kMirrorPatienceMs) : patience_ms_(patience_ms) {}

  void Begin(absl::Span<const replication::GroupWrite> writes) override;
  void Finish() override;

 private:
  const int64_t patience_ms_;

  mutable Mutex mu_;
  CondVar done_;
  Write newest_ ABSL_GUARDED_BY(mu_);
  std::set<Seat*> awaited_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::metadata
