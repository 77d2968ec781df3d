#include "control/api/efs/delete_file_system.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/errors.h"
#include "control/api/efs/mount_target_places.h"
#include "control/api/efs/procedure.h"
#include "control/api/efs/resources.h"
#include "control/core/resources/metadata_error.h"
#include "control/core/resources/mount_target_removal.h"
#include "control/file_systems/holders/mounts.h"
#include "control/file_systems/transfer/copy.h"
#include "proto/efs_keys.h"

namespace openefs::control::efs {
namespace {

// The id of a file system that is being filled from `source`; empty: there is none.
std::string FindRunningCopy(const Call& call, const pb::EfsFileSystem& source) {
  call.records.FindText(efs_keys::LastDependent(source.account(), source.id()));
  const std::string prefix = RunningCopiesOf(source.account(), source.id());
  const auto page = call.records.List(prefix, "", 1);
  return page.records.empty() ? "" : page.records.front().key.substr(prefix.size());
}

// EFS has a mount target behind every mount. Here tunnels and the hosts' own addresses need none.
std::optional<ApiError> RefuseIfMounted(const Call& call, const pb::EfsFileSystem& file_system,
                                        const char* code) {
  if (call.input.Flag("EvenIfMounted")) return std::nullopt;
  const absl::StatusOr<bool> is_mounted = IsMounted(
      call.services.metadata, file_system, static_cast<uint64_t>(call.services.clock.WallMs()));
  if (!is_mounted.ok()) return ErrorOf(is_mounted.status());
  if (!*is_mounted) return std::nullopt;
  return ApiError{409,
                  code,
                  absl::StrCat("File system '", file_system.id(),
                               "' is mounted. Unmount it first; a dead client counts until its "
                               "lease has expired. Or disconnect its clients: `openefs fs delete ",
                               file_system.id(), " --mounted`."),
                  {}};
}

// A file system that has never been available has only those that were created with it.
std::optional<ApiError> CheckMountTargets(const Call& call, const pb::EfsFileSystem& file_system) {
  if (file_system.mount_targets() == 0) return std::nullopt;
  if (file_system.state() == pb::EFS_AVAILABLE && !call.input.Flag("WithMountTargets")) {
    return ApiError{409,
                    "FileSystemInUse",
                    absl::StrCat("File system '", file_system.id(), "' has mount targets (",
                                 file_system.mount_targets(), "); delete them first."),
                    {}};
  }
  // Policies name a mount target by its file system, so one stands for all.
  const auto ids = MountTargetIdsAt(call, efs_keys::MountTargetsOf(file_system.id()), 1);
  if (ids.empty()) return std::nullopt;
  return AuthorizeStep(call, "DeleteMountTarget", {{"MountTargetId", ids.front()}});
}

}  // namespace

ApiResult DeleteFileSystem(const Call& call) { return DeleteOrRefuse(call, "FileSystemInUse"); }

// A background job removes its files, and then the records.
ApiResult DeleteOrRefuse(const Call& call, const char* code_if_mounted) {
  const std::string id = call.input.Text("FileSystemId");
  auto file_system = FindFileSystem(call, id);
  if (!file_system && call.records.again()) return Reply(204);
  if (!file_system) return FileSystemNotFound(id);
  if (file_system->deletion_protection()) {
    // Clients would retry FileSystemInUse.
    return BadRequest(
        absl::StrCat("File system '", file_system->id(),
                     "' has deletion protection; turn it off with `openefs fs update ",
                     file_system->id(), " --deletion-protection off`."));
  }
  if (file_system->replication_source() || file_system->replication_destination()) {
    return ApiError{409,
                    "FileSystemInUse",
                    "File system '" + id + "' has a replication configuration; delete that first.",
                    {}};
  }
  if (const std::string copy = FindRunningCopy(call, *file_system); !copy.empty()) {
    return ApiError{409,
                    "FileSystemInUse",
                    absl::StrCat("File system '", file_system->id(), "' is being copied to '", copy,
                                 "'; wait for that, or delete the copy."),
                    {}};
  }
  if (auto error = CheckMountTargets(call, *file_system)) return *error;
  if (call.records.FindText(efs_keys::FirstFileSystem()) == file_system->id()) {
    return ApiError{409,
                    "FileSystemInUse",
                    absl::StrCat("File system '", file_system->id(),
                                 "' is the cluster's first and cannot be deleted: front-ends serve "
                                 "it at their own addresses."),
                    {}};
  }
  if (auto error = RefuseIfMounted(call, *file_system, code_if_mounted)) return *error;
  file_system->set_state(pb::EFS_DELETING);
  Store(call, *file_system);
  // They may be too many for this commit. The job removes those that are left.
  call.records.AfterCommit([records = &call.services.records, id = file_system->id(),
                            now_ms = static_cast<uint64_t>(call.services.clock.WallMs())] {
    RemoveSomeMountTargets(*records, id, now_ms).IgnoreError();
  });
  return Reply(204);
}

}  // namespace openefs::control::efs
