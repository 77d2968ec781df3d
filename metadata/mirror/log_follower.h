// Appends a node's entries to one copy of its mirror, on a thread of its own.
//
// It catches up from the node's log. Once it has joined, it gets a sole voter's entries while the
// node writes them, and their acknowledgement waits for it. The copy's last write may therefore be
// one that the node lost in a crash, but never an earlier one (copy_history.h).
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "metadata/mirror/mirror_copy.h"
#include "metadata/mirror/mirror_source.h"
#include "replication/log/log_archive.h"

namespace openefs::metadata {

// Any thread. Only the destructor waits for the disk.
class LogFollower {
 public:
  // The copy has everything up to `ends`. `source` outlives the follower.
  LogFollower(const MirrorSource* source, std::string copy, LogPositions ends);
  ~LogFollower();

  // From now on writes wait for the copy, whenever it has caught up.
  void Join();

  struct State {
    bool is_in_step = false;  // it has every acknowledged entry, and will have the next ones
    bool has_ended = false;   // the node's log cannot continue the copy
    absl::Status trouble;
    int64_t current_ms = 0;  // monotonic: when it last had everything
    LogPositions ends;
  };
  State state() const;

 private:
  // The follower's thread.
  bool Follow();
  absl::StatusOr<bool> Advance(const LogTee::Write& write, const std::vector<GroupId>& groups,
                               bool is_awaited);
  absl::Status Append(const replication::EntriesByGroup& news);
  absl::Status RenewIdentity();
  void Rejoin(int64_t now_ms);

  const MirrorSource& source_;
  const std::string copy_;
  LogTee::Seat seat_;
  std::atomic<bool> may_join_ = false;

  mutable Mutex mu_;  // never held during I/O
  State state_ ABSL_GUARDED_BY(mu_);

  // The follower's thread.
  replication::LogArchive archive_;
  LogPositions ends_;
  std::string identity_;     // as it was last copied
  uint64_t last_write_ = 0;  // the number of the last one whose entries were taken from the tee
  int64_t next_survey_ms_ = 0;
  bool has_joined_ = false;  // and has not left by itself
  int64_t joined_ms_ = 0;
  int64_t rest_ms_ = 0;
  int64_t join_again_ms_ = 0;

  PeriodicWorker worker_;
};

}  // namespace openefs::metadata
