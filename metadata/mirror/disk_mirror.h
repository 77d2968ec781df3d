// The part of a mirror that lies on one data disk: its witness, and at most one copy that counts.
// All I/O is on the disk's own threads, so a disk that hangs holds up no other.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "common/disk/physical_disks.h"
#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "metadata/mirror/log_follower.h"
#include "metadata/mirror/mirror_source.h"
#include "proto/mirror.pb.h"

namespace openefs::metadata {

// Any thread. Only the destructor waits for the disk.
class DiskMirror {
 public:
  // `files` has this disk's directory for the mirror. `source` outlives the object.
  DiskMirror(const MirrorSource* source, NodeFiles files);
  // After the node's last entry, while its log can still be read.
  ~DiskMirror();

  enum class Duty {
    kWait,    // for the node to take part
    kHold,    // keep following a copy that is there
    kBuild,   // also make and renew it
    kClear,   // another disk has the mirror
    kRetire,  // other hosts vote
  };
  void SetDuty(Duty duty);

  struct Report {
    std::string directory;
    absl::Status disk;     // whether it takes the witness
    absl::Status problem;  // of the disk or the copy
    bool is_examined = false;
    bool has_copy = false;
    bool is_in_step = false;  // as LogFollower::State
    bool is_verified = false;
    int64_t current_ms = 0;  // as LogFollower::State
    uint64_t volume_id = 0;
    DiskNames disks;
    bool shares_disk = false;  // with the node's own directory

    bool IsSound() const { return is_in_step && is_verified && problem.ok(); }
  };
  Report report() const;

 private:
  // The witness's thread, which can use no file or socket that another thread has opened.
  void Attest();
  absl::Status RenewWitness(bool retires);

  // The builder's thread.
  void Tend();
  absl::Status Adopt();
  absl::Status Scrub();
  void Clear();
  bool NeedsNewCopy();
  absl::Status MakeCopy();
  absl::Status FillCopy(const std::string& copy, const LogPositions& starts, LogFollower& follower);
  absl::Status CheckRoom() const;
  void SetCopy(std::string copy, std::shared_ptr<LogFollower> follower);
  std::optional<LogFollower::State> FollowerState() const;

  const MirrorSource& source_;
  const NodeFiles files_;
  std::atomic<Duty> duty_ = Duty::kWait;

  mutable Mutex mu_;  // never held during I/O
  Report report_ ABSL_GUARDED_BY(mu_);
  int64_t attested_ms_ ABSL_GUARDED_BY(mu_) = 0;  // monotonic: the end of the last round
  // It is mounted, and its witness does not contradict the node.
  bool is_trusted_ ABSL_GUARDED_BY(mu_) = false;
  absl::Status copying_ ABSL_GUARDED_BY(mu_);                   // of the last attempt at a new copy
  std::shared_ptr<LogFollower> follower_ ABSL_GUARDED_BY(mu_);  // null: no copy can go on

  // The witness's thread.
  std::string witnessed_;  // the last stamp there that the node is known to have

  // The builder's thread. Times are monotonic.
  std::string copy_;  // the complete one; empty: there is none
  bool has_adopted_ = false;
  bool is_clear_ = false;
  int64_t next_copy_ms_ = 0;
  int64_t renew_ms_ = 0;
  int64_t scrub_ms_ = 0;

  PeriodicWorker witness_;
  PeriodicWorker builder_;
};

}  // namespace openefs::metadata
