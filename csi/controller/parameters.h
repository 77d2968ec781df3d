// What a claim and its StorageClass ask for, in the terms of the API. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "csi/controller/storage_api.h"
#include "csi/service/capability.h"

namespace openefs::csi {

inline constexpr char kCapacityTag[] = "openefs:quota-bytes";

struct VolumeSettings {
  boost::json::object members;  // of CreateFileSystem
  Tags tags;
  std::string digest;  // equal for requests that mean the same volume, whatever their sizes
};

// INVALID_ARGUMENT names the parameter. The API checks the values that it alone can judge.
absl::StatusOr<VolumeSettings> ReadVolumeSettings(const v1::CreateVolumeRequest& request);

// Snapshots have no parameters.
absl::Status CheckSnapshotParameters(const v1::CreateSnapshotRequest& request);

// The size of a new or expanded volume. INVALID_ARGUMENT or OUT_OF_RANGE.
absl::StatusOr<int64_t> ChooseCapacity(const v1::CapacityRange& range);

// 0: the file system has no limit.
int64_t CapacityOf(const FileSystemInfo& file_system);

}  // namespace openefs::csi
