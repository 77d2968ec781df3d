// Detects that a node's directory was restored from an older image, as Active Directory detects a
// USN rollback. Raft cannot: restored nodes reuse terms and indexes for other entries.
//
// Every few seconds a node writes a new stamp to its file HISTORY, and only then sends the stamp to
// its peers. They store it, and return it in the next handshake. A node that is shown a stamp which
// its own file lacks has lost durable writes. Load, crashes and wrong clocks cannot cause that.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "proto/raft.pb.h"

namespace openefs::replication {

// Any thread. Only Start, Stop and Forget wait for the disk.
class DiskHistory {
 public:
  // An unreadable file is replaced, and no stamp from before that counts as lost.
  DiskHistory(const std::string& directory, const Clock* clock);
  ~DiskHistory() { Stop(); }

  void Start();
  void Stop();

  // Unset: this process has not been able to write one.
  std::optional<pb::DiskStamp> DurableStamp() const;

  void NotePeer(NodeId peer, const pb::DiskStamp& stamp);
  std::optional<pb::DiskStamp> LastSeen(NodeId peer) const;

  // Of a stamp that this node once sent.
  enum class Finding { kPresent, kLost, kLostAndHandled };
  Finding Find(const pb::DiskStamp& stamp) const;
  void NoteHandled(const pb::DiskStamp& lost);
  // In place of Start, for a recovery: no stamp up to now, or up to `until_ms`, counts as lost.
  absl::Status Forget(int64_t until_ms);
  // The time of the image that was last restored; 0: unknown, or none was.
  int64_t RolledBackToMs() const;

 private:
  void Write();

  const std::string path_;
  const Clock* const clock_;

  mutable Mutex mu_;
  pb::DiskHistory history_ ABSL_GUARDED_BY(mu_);
  std::optional<pb::DiskStamp> durable_ ABSL_GUARDED_BY(mu_);

  PeriodicWorker writer_;
};

}  // namespace openefs::replication
