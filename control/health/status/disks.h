// The disks of a cluster under the names that operators know, and how much still fits on them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/calls/revocation_list.h"
#include "control/health/status/observation.h"

namespace openefs::control {

// From here on, status and notices call a disk filling.
inline constexpr int kFillingPercent = 85;

// Of one metadata node or data node. Several can share a volume.
struct ClusterDisk {
  calls::NodeName node;
  std::string host;
  std::string path;  // empty: the node has never told it
  uint64_t volume_id = 0;
  uint64_t total_bytes = 0;
  std::optional<int> used_percent = {};  // 100 at the reserve; nothing: the node does not answer
  bool is_usable = false;
  std::string state = {};               // "ok", "down", "rebuilding, 40% done"
  std::vector<std::string> disks = {};  // beneath it: common/disk/physical_disks.h

  std::string Name() const;  // "10.0.1.11:/mnt/disk1"
};

// By host. Pure, as are the next three.
std::vector<ClusterDisk> DisksOf(const Observation& seen);
// Of the disks that answer and share a volume, only the first.
std::vector<ClusterDisk> VolumesOf(const Observation& seen);

// "/mnt/disk1"; empty: unknown.
std::string DiskPathOf(const Observation& seen, calls::NodeName node);

struct PoolSpace {
  Pool pool;
  uint64_t available_bytes = 0;
  uint64_t total_bytes = 0;
  std::string fills_first;  // the name of a disk
};
std::vector<PoolSpace> UsableSpacesOf(const Observation& seen);

// Stores the directories that differ from `seen.directories`, so that a dead disk has its name.
absl::Status RecordDirectories(metadata::RecordStore& records, const Observation& seen);

}  // namespace openefs::control
