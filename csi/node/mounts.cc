#include "csi/node/mounts.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "common/snapshots.h"
#include "csi/node/mount_calls.h"

namespace openefs::csi {
namespace {

// kubelet would wait for two minutes.
constexpr int64_t kStatsTimeoutMs = 10'000;

absl::Status CheckVolumeAndPath(const std::string& volume, const std::string& path,
                                const char* role) {
  if (volume.empty()) return absl::InvalidArgumentError("The volume id is missing.");
  if (path.starts_with('/')) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("The ", role, " path must be absolute."));
}

bool GoesThrough(const MountEntry& mount, const relay::Tunnel& tunnel) {
  return mount.source.starts_with(tunnel.entrance.address + ":");
}

std::string SecondTunnelOf(const std::string& volume) { return "second:" + volume; }

bool Carries(const relay::Tunnel& tunnel, const std::string& volume) {
  return tunnel.name == volume || tunnel.name == SecondTunnelOf(volume);
}

absl::StatusOr<std::string> PathToMount(const v1::NodeStageVolumeRequest& request,
                                        const VolumeId& id) {
  if (id.snapshot.empty()) return id.path;
  const auto name = request.volume_context().find(kSnapshotNameKey);
  if (name == request.volume_context().end() || name->second.find('/') != std::string::npos ||
      name->second.find_first_not_of('.') == std::string::npos) {
    return absl::InvalidArgumentError(
        absl::StrCat("The volume attribute ", kSnapshotNameKey, " must name the snapshot."));
  }
  return absl::StrCat("/", kSnapshotDirectoryName, "/", name->second);
}

absl::Status ApplyFsGroup(const v1::NodePublishVolumeRequest& request,
                          const std::string& directory) {
  const std::string& text = request.volume_capability().mount().volume_mount_group();
  if (text.empty()) return absl::OkStatus();
  gid_t group = 0;
  if (!absl::SimpleAtoi(text, &group))
    return absl::InvalidArgumentError(absl::StrCat("The group '", text, "' is not a number."));
  absl::Status status = ShareWithGroup(directory, group);
  if (!absl::IsPermissionDenied(status)) return status;
  // An access point, a policy or a replica keeps root from that. The pod may have access anyway.
  Log(LogLevel::kWarning, "csi.fs_group_refused", {{"path", directory}, {"group", group}});
  return absl::OkStatus();
}

void AddUsage(v1::VolumeUsage::Unit unit, uint64_t total, uint64_t free, uint64_t available,
              v1::NodeGetVolumeStatsResponse* response) {
  const auto clamp = [](uint64_t n) {
    return static_cast<int64_t>(std::min<uint64_t>(n, INT64_MAX));
  };
  v1::VolumeUsage& usage = *response->add_usage();
  usage.set_unit(unit);
  usage.set_total(clamp(total));
  usage.set_used(clamp(total - std::min(free, total)));
  usage.set_available(clamp(available));
}

}  // namespace

absl::Status Mounts::ReleaseUnmounted() {
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<MountEntry> table, ReadMountTable());
  for (const relay::Tunnel& tunnel : relay_.Tunnels()) {
    const auto uses_it = [&](const MountEntry& mount) { return GoesThrough(mount, tunnel); };
    if (std::ranges::none_of(table, uses_it)) OPENEFS_RETURN_IF_ERROR(relay_.Release(tunnel.name));
  }
  return absl::OkStatus();
}

bool Mounts::IsMountOf(const MountEntry& mount, const std::string& volume) const {
  return std::ranges::any_of(relay_.Tunnels(), [&](const relay::Tunnel& tunnel) {
    return Carries(tunnel, volume) && GoesThrough(mount, tunnel);
  });
}

absl::Status Mounts::Stage(const v1::NodeStageVolumeRequest& request, Deadline deadline) {
  OPENEFS_RETURN_IF_ERROR(
      CheckVolumeAndPath(request.volume_id(), request.staging_target_path(), "staging"));
  OPENEFS_RETURN_IF_ERROR(CheckCapability(request.volume_capability()));
  OPENEFS_ASSIGN_OR_RETURN(const VolumeId id, ParseVolumeId(request.volume_id()));
  return operations_.Run(request.volume_id(), deadline,
                         [this, request, id] { return MountVolume(request, id); });
}

absl::Status Mounts::MountVolume(const v1::NodeStageVolumeRequest& request, VolumeId id) {
  const std::string& volume = request.volume_id();
  const std::string& directory = request.staging_target_path();
  OPENEFS_ASSIGN_OR_RETURN(const auto mounted, FindMount(directory));
  if (mounted && IsMountOf(*mounted, volume)) return absl::OkStatus();
  if (mounted) return absl::AlreadyExistsError("Something else is mounted on " + directory + ".");

  OPENEFS_ASSIGN_OR_RETURN(id.path, PathToMount(request, id));
  std::vector<std::string> options = MountOptionsOf(request.volume_capability());
  if (!id.snapshot.empty()) options.emplace_back("ro");
  absl::Status status = MountThrough(volume, id, options, directory);
  if (status.ok()) {
    Log(LogLevel::kInfo, "csi.volume_staged", {{"volume", volume}, {"path", directory}});
  } else {
    status.Update(relay_.Release(volume));
  }
  return status;
}

absl::Status Mounts::MountThrough(const std::string& tunnel, const VolumeId& id,
                                  const std::vector<std::string>& options,
                                  const std::string& directory) {
  const relay::Target target{id.file_system, id.access_point};
  absl::Status admission = relay_.Check(target);
  // A read-only restore holds its snapshot, and thereby the file system of a deleted volume.
  const bool is_held = !id.snapshot.empty() && absl::IsFailedPrecondition(admission);
  if (!admission.ok() && !is_held) return admission;
  OPENEFS_ASSIGN_OR_RETURN(const relay::Entrance entrance, relay_.Open(tunnel, target));
  OPENEFS_ASSIGN_OR_RETURN(const auto arguments,
                           relay::MakeMountArguments(entrance, id.path, options));
  return MountNfs(arguments, directory);
}

absl::Status Mounts::Unstage(const v1::NodeUnstageVolumeRequest& request, Deadline deadline) {
  const std::string& volume = request.volume_id();
  const std::string& directory = request.staging_target_path();
  OPENEFS_RETURN_IF_ERROR(CheckVolumeAndPath(volume, directory, "staging"));
  return operations_.Run(volume, deadline, [this, volume, directory] {
    OPENEFS_RETURN_IF_ERROR(UnmountVolume(volume, directory));
    Log(LogLevel::kInfo, "csi.volume_unstaged", {{"volume", volume}});
    OPENEFS_RETURN_IF_ERROR(relay_.Release(SecondTunnelOf(volume)));
    return relay_.Release(volume);
  });
}

absl::Status Mounts::UnmountVolume(const std::string& volume, const std::string& directory) {
  OPENEFS_ASSIGN_OR_RETURN(const auto mounted, FindMount(directory));
  if (!mounted) return absl::OkStatus();
  // A mount whose record was lost has no tunnel, and must not keep its pod from ending.
  const auto tunnels = relay_.Tunnels();
  const auto is_another_volume = [&](const relay::Tunnel& tunnel) {
    return !Carries(tunnel, volume) && GoesThrough(*mounted, tunnel);
  };
  if (!mounted->source.starts_with("127.") || std::ranges::any_of(tunnels, is_another_volume))
    return absl::FailedPreconditionError("Something else is mounted on " + directory + ".");
  return UnmountAll(directory);
}

absl::Status Mounts::Publish(const v1::NodePublishVolumeRequest& request, Deadline deadline) {
  OPENEFS_RETURN_IF_ERROR(CheckVolumeAndPath(request.volume_id(), request.target_path(), "target"));
  OPENEFS_RETURN_IF_ERROR(CheckCapability(request.volume_capability()));
  OPENEFS_RETURN_IF_ERROR(
      CheckVolumeAndPath(request.volume_id(), request.staging_target_path(), "staging"));
  return operations_.Run(request.target_path(), deadline,
                         [this, request] { return PublishVolume(request); });
}

absl::Status Mounts::PublishVolume(const v1::NodePublishVolumeRequest& request) {
  // Otherwise the pod would write to the node's own disk.
  OPENEFS_ASSIGN_OR_RETURN(const auto staged, FindMount(request.staging_target_path()));
  if (!staged || !IsMountOf(*staged, request.volume_id())) {
    return absl::FailedPreconditionError(
        absl::StrCat("The volume is not staged at ", request.staging_target_path(), "."));
  }
  OPENEFS_ASSIGN_OR_RETURN(const VolumeId id, ParseVolumeId(request.volume_id()));
  const bool read_only =
      request.readonly() || !id.snapshot.empty() || MountsReadOnly(request.volume_capability());
  // The container runtime knows of `readonly`, and keeps that flag on a bind.
  const bool bind_is_read_only = request.readonly() || staged->Has("ro");
  OPENEFS_ASSIGN_OR_RETURN(const auto published, FindMount(request.target_path()));
  if (published) {
    // 0.2.0 gave every pod a bind, and kubelet publishes again for running pods when it restarts.
    const bool is_bind = published->device == staged->device;
    if (IsMountOf(*published, request.volume_id()) &&
        published->Has("ro") == (is_bind ? bind_is_read_only : read_only)) {
      return absl::OkStatus();
    }
    return absl::AlreadyExistsError(absl::StrCat(
        request.target_path(), " already has another volume, or this one with other access."));
  }
  if (read_only != bind_is_read_only) return PublishSeparately(request, id);
  if (!read_only) OPENEFS_RETURN_IF_ERROR(ApplyFsGroup(request, staged->directory));
  return BindMount(*staged, request.target_path(), read_only);
}

absl::Status Mounts::PublishSeparately(const v1::NodePublishVolumeRequest& request,
                                       const VolumeId& id) {
  if (!id.snapshot.empty())
    return absl::FailedPreconditionError("The snapshot's staged mount is no longer read-only.");
  const v1::VolumeCapability& capability = request.volume_capability();
  const std::string& directory = request.target_path();
  OPENEFS_RETURN_IF_ERROR(
      MountThrough(SecondTunnelOf(request.volume_id()), id, MountOptionsOf(capability), directory));
  if (MountsReadOnly(capability)) return absl::OkStatus();
  absl::Status status = ApplyFsGroup(request, directory);
  // The next attempt would take the mount for a success.
  if (!status.ok()) status.Update(UnmountAll(directory));
  return status;
}

absl::Status Mounts::Unpublish(const v1::NodeUnpublishVolumeRequest& request, Deadline deadline) {
  const std::string& volume = request.volume_id();
  const std::string& directory = request.target_path();
  OPENEFS_RETURN_IF_ERROR(CheckVolumeAndPath(volume, directory, "target"));
  return operations_.Run(directory, deadline, [this, volume, directory] {
    OPENEFS_RETURN_IF_ERROR(UnmountVolume(volume, directory));
    return RemoveMountPoint(directory);
  });
}

absl::StatusOr<v1::NodeGetVolumeStatsResponse> Mounts::Stats(
    const v1::NodeGetVolumeStatsRequest& request, Deadline deadline) {
  if (request.volume_id().empty() || request.volume_path().empty())
    return absl::InvalidArgumentError("The volume id or path is missing.");
  OPENEFS_ASSIGN_OR_RETURN(const auto mounted, FindMount(request.volume_path()));
  if (!mounted || !IsMountOf(*mounted, request.volume_id())) {
    return absl::NotFoundError(
        absl::StrCat("The volume is not mounted on ", request.volume_path(), "."));
  }
  const auto usage = std::make_shared<struct statvfs>();
  OPENEFS_RETURN_IF_ERROR(
      operations_.Run("the usage of " + request.volume_id(),
                      Deadline::After(std::min(deadline.LeftMs(), kStatsTimeoutMs)),
                      [usage, directory = mounted->directory]() -> absl::Status {
                        OPENEFS_ASSIGN_OR_RETURN(*usage, UsageOf(directory));
                        return absl::OkStatus();
                      }));
  v1::NodeGetVolumeStatsResponse response;
  const uint64_t block = usage->f_frsize;
  AddUsage(v1::VolumeUsage::BYTES, usage->f_blocks * block, usage->f_bfree * block,
           usage->f_bavail * block, &response);
  AddUsage(v1::VolumeUsage::INODES, usage->f_files, usage->f_ffree, usage->f_ffree, &response);
  return response;
}

}  // namespace openefs::csi
