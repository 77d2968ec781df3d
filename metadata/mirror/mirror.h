// A second copy of the metadata on a data disk, for a node that is the only voter
// (docs/decisions/0100-a-mirror-for-one-host.md). It is a verified copy of the stores and the log
// since. No request waits for it, and no fault of its disk stops the node.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "metadata/mirror/log_follower.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

class Mirror {
 public:
  // Everything must work from any thread until Stop.
  struct Source {
    NodeFiles files;
    NodeKeyPtr node_key;
    const replication::ReplicaNode* node = nullptr;
    std::function<std::vector<GroupId>()> groups;
    // As ScrubbableKv::Duplicate, with all entries that were applied before the call.
    std::function<absl::Status(GroupId, const std::string&, const std::function<bool()>&)>
        duplicate;
  };

  Mirror(Source source, const Clock* clock) : source_(std::move(source)), clock_(*clock) {}
  ~Mirror() { Stop(); }

  void Start();
  // After the node's last entry, while its log can still be read.
  void Stop();

  // These three: any thread.
  pb::MetadataNodeStatus::Mirror Status() const;
  // Whether a damaged store can be replaced from it now.
  bool CanRepair() const;
  // Whether its files may still use blobs that are garbage by now.
  bool IsFarBehind() const;

 private:
  struct Progress {
    bool is_needed = true;
    std::string copy;  // the complete one; empty: there is none
    bool is_verified = false;
    int64_t in_step_ms = 0;  // monotonic: when it last had everything
    absl::Status following;  // of the last write to it
    absl::Status renewing;   // of the last attempt at a new copy
    uint64_t volume_id = 0;
    bool shares_volume = false;
    std::vector<std::string> replaced;
  };

  // The follower's thread. False: it has more to write.
  bool Follow();

  // The builder's thread.
  void Tend();
  void Retire();
  absl::Status Adopt();
  bool NeedsNewCopy();
  absl::Status MakeCopy();
  absl::Status CopyStores(const std::string& copy, const LogPositions& starts);
  absl::Status CheckRoom() const;
  void NoteVolume();

  Progress progress() const;

  const Source source_;
  const Clock& clock_;

  mutable Mutex mu_;  // never held during I/O
  Progress progress_ ABSL_GUARDED_BY(mu_);

  Mutex followers_mu_;
  std::unique_ptr<LogFollower> current_ ABSL_GUARDED_BY(followers_mu_);  // null: it cannot go on
  std::unique_ptr<LogFollower> next_ ABSL_GUARDED_BY(followers_mu_);     // of the copy being made
  // The complete copy has what the node lost.
  bool is_ahead_ ABSL_GUARDED_BY(followers_mu_) = false;

  // The builder's thread.
  bool has_adopted_ = false;
  int64_t next_copy_ms_ = 0;  // monotonic
  int64_t renew_ms_ = 0;      // monotonic

  PeriodicWorker follower_;
  PeriodicWorker builder_{PeriodicWorker::Priority::kBackground};
};

}  // namespace openefs::metadata
