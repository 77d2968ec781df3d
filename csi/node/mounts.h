// The volumes of one node. Staging mounts a volume through its tunnel, once per node. Publishing
// binds that mount into a pod's directory.
//
// kubelet stages a volume id once, even if a read-only and a writable PersistentVolume share it.
// Pods that need the other access than the staged mount has get NFS mounts through a second tunnel.
// A read-only bind would not do, since a container runtime may clear that flag. Neither would the
// same tunnel: its one NFS client would have two caches, and its writes recall no own delegation.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "csi/node/mount_table.h"
#include "csi/service/capability.h"
#include "csi/service/ids.h"
#include "csi/service/operations.h"
#include "server/relay/relay.h"

namespace openefs::csi {

// Any thread. Every call is idempotent. Deadlines are as in Operations::Run.
class Mounts {
 public:
  explicit Mounts(relay::Relay* relay) : relay_(*relay) {}

  // Ends the tunnels whose mounts a reboot or a crash has taken. Call it before anything else.
  absl::Status ReleaseUnmounted();

  absl::Status Stage(const v1::NodeStageVolumeRequest& request, Deadline deadline);
  absl::Status Unstage(const v1::NodeUnstageVolumeRequest& request, Deadline deadline);
  absl::Status Publish(const v1::NodePublishVolumeRequest& request, Deadline deadline);
  absl::Status Unpublish(const v1::NodeUnpublishVolumeRequest& request, Deadline deadline);
  absl::StatusOr<v1::NodeGetVolumeStatsResponse> Stats(const v1::NodeGetVolumeStatsRequest& request,
                                                       Deadline deadline);

 private:
  absl::Status MountVolume(const v1::NodeStageVolumeRequest& request, VolumeId id);
  absl::Status MountThrough(const std::string& tunnel, const VolumeId& id,
                            const std::vector<std::string>& options, const std::string& directory);
  absl::Status PublishVolume(const v1::NodePublishVolumeRequest& request);
  absl::Status PublishSeparately(const v1::NodePublishVolumeRequest& request, const VolumeId& id);
  // FAILED_PRECONDITION: something else is mounted there.
  absl::Status UnmountVolume(const std::string& volume, const std::string& directory);
  bool IsMountOf(const MountEntry& mount, const std::string& volume) const;

  relay::Relay& relay_;  // its tunnels are named by volume id
  Operations operations_;
};

}  // namespace openefs::csi
