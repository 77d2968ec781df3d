// The life of volumes. A volume is a file system, or a hold on a snapshot for a read-only restore.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "csi/controller/ownership.h"
#include "csi/controller/parameters.h"
#include "csi/controller/storage_api.h"
#include "csi/service/capability.h"
#include "csi/service/operations.h"

namespace openefs::csi {

// Any thread, and any number of processes. Every call is idempotent.
class Volumes {
 public:
  Volumes(StorageApi* api, const Ownership* ownership) : api_(*api), ownership_(*ownership) {}

  // ABORTED: the volume is not ready by the deadline, and its creation goes on.
  absl::StatusOr<v1::CreateVolumeResponse> Create(const v1::CreateVolumeRequest& request,
                                                  Deadline deadline);
  absl::Status Delete(const v1::DeleteVolumeRequest& request);
  absl::StatusOr<v1::ControllerExpandVolumeResponse> Expand(
      const v1::ControllerExpandVolumeRequest& request, Deadline deadline);
  absl::StatusOr<v1::ValidateVolumeCapabilitiesResponse> Validate(
      const v1::ValidateVolumeCapabilitiesRequest& request);

  // NOT_FOUND also if the volume is deleted and only its snapshots remain.
  absl::StatusOr<FileSystemInfo> Find(const std::string& file_system);
  // Deletes the file system of a deleted volume, unless it still has snapshots or is mounted.
  absl::Status Collect(const std::string& file_system);

 private:
  absl::StatusOr<v1::Volume> RestoreReadOnly(const std::string& name, const SnapshotId& source,
                                             int64_t capacity);
  absl::StatusOr<v1::Volume> CreateWritable(const v1::CreateVolumeRequest& request,
                                            const std::optional<SnapshotId>& source,
                                            VolumeSettings settings, int64_t capacity,
                                            Deadline deadline);
  absl::Status CheckCloneFits(const std::string& source, int64_t capacity);
  absl::Status AwaitAvailable(FileSystemInfo file_system, Deadline deadline);
  absl::Status KeepForSnapshots(const std::string& file_system, const absl::Status& refusal);
  absl::Status RaiseQuota(const std::string& file_system, int64_t capacity, Deadline deadline);
  absl::Status NotOurs(const std::string& volume) const;

  StorageApi& api_;
  const Ownership& ownership_;
  Operations expansions_;  // two at once could leave the smaller size
};

}  // namespace openefs::csi
