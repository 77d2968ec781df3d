// The life of volume snapshots. One is a named snapshot of its volume's file system.
#pragma once

#include <deque>
#include <string>

#include "absl/status/statusor.h"
#include "common/mutex.h"
#include "csi/controller/volumes.h"

namespace openefs::csi {

// Any thread, and any number of processes. Every call is idempotent.
class Snapshots {
 public:
  Snapshots(StorageApi* api, const Ownership* ownership, Volumes* volumes)
      : api_(*api), ownership_(*ownership), volumes_(*volumes) {}

  absl::StatusOr<v1::CreateSnapshotResponse> Create(const v1::CreateSnapshotRequest& request);
  // FAILED_PRECONDITION: a read-only restore or a running copy needs the snapshot.
  absl::Status Delete(const v1::DeleteSnapshotRequest& request);

 private:
  absl::Status CheckNameIsFree(const SnapshotId& wanted);

  StorageApi& api_;
  const Ownership& ownership_;
  Volumes& volumes_;
  Mutex mu_;
  std::deque<SnapshotId> recent_ ABSL_GUARDED_BY(mu_);  // by name, newest first
};

}  // namespace openefs::csi
