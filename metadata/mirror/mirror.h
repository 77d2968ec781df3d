// A second copy of the metadata on a data disk, for a node that is the only voter
// (docs/internals/mirror.md). It is a verified copy of the stores and the log
// since, and every acknowledgement waits for it. When its disk fails, the node goes on alone and
// makes a new copy on another data disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/mutex.h"
#include "common/periodic_worker.h"
#include "metadata/mirror/disk_mirror.h"
#include "metadata/mirror/mirror_source.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

class Mirror {
 public:
  explicit Mirror(MirrorSource source) : source_(std::move(source)) {}
  ~Mirror() { Stop(); }

  void Start();
  // Returns once writes wait for a copy, no disk can take one, or the time is over.
  void AwaitCopy(int64_t timeout_ms) const;
  // After the node's last entry, while its log can still be read.
  void Stop();

  // These three: any thread.
  pb::MetadataNodeStatus::Mirror Status() const;
  // Whether a damaged store can be replaced from it now.
  bool CanRepair() const;
  // Whether a recovery might use a copy that lacks entries, and so needs blobs that are garbage by
  // now. Also true while there is no copy.
  bool IsBehind() const;

 private:
  struct Disk {
    std::unique_ptr<DiskMirror> mirror;
    int64_t left_ms = 0;  // monotonic: when it was last given up; 0: never
  };
  using Reports = std::vector<DiskMirror::Report>;  // in the order of disks_

  void Tend();
  void AddDisks();
  void ChooseTarget(const Reports& reports) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Reports reports() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const MirrorSource source_;

  mutable Mutex mu_;                              // never held during I/O
  std::vector<Disk> disks_ ABSL_GUARDED_BY(mu_);  // the configured one is first
  bool is_needed_ ABSL_GUARDED_BY(mu_) = true;
  size_t target_ ABSL_GUARDED_BY(mu_) = 0;        // the disk that shall have the copy
  int64_t failing_ms_ ABSL_GUARDED_BY(mu_) = 0;   // monotonic: since when it fails; 0: it does not
  DiskMirror::Report left_ ABSL_GUARDED_BY(mu_);  // of the last target that has failed
  std::vector<std::string> replaced_ ABSL_GUARDED_BY(mu_);

  int64_t next_listing_ms_ = 0;  // the tender's thread; monotonic

  PeriodicWorker tender_;
};

}  // namespace openefs::metadata
