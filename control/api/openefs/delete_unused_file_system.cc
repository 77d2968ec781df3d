#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/volume_tags.h"
#include "control/api/efs/actions.h"
#include "control/api/efs/feature_version.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshots.h"
#include "control/holders/clients.h"
#include "control/resources/metadata_error.h"
#include "metadata/contract/features.h"
#include "proto/efs_keys.h"

namespace openefs::control::api {
namespace {

// The CSI driver asks for this when a snapshot expires, and nobody expects that to end a mount.
ApiResult DeleteUnlessMounted(const efs::Call& call, const pb::EfsFileSystem& file_system) {
  constexpr size_t kMaxClientsRead = 500;  // with more, it counts as mounted
  const auto page = ListNfsClients(call.services.metadata, file_system.fs_id(), 0, kMaxClientsRead);
  if (!page.ok()) return ErrorOf(page.status());
  const auto is_gone = [](const pb::Holder& one) { return one.lease() == pb::Holder::EXPIRED; };
  if (!page->more && std::ranges::all_of(page->clients, is_gone))
    return efs::DeleteFileSystem(call);
  return ApiError{409,
                  "FileSystemMounted",
                  absl::StrCat("File system '", file_system.id(), "' is still mounted."),
                  {}};
}

}  // namespace

// DeleteFileSystem, unless users have snapshots of it. An option of that action would be ignored by
// an API server of an earlier release.
ApiResult DeleteUnusedFileSystem(const efs::Call& call) {
  const auto file_system = efs::FindFileSystem(call, call.input.Text("FileSystemId"));
  if (!file_system || file_system->state() == pb::EFS_DELETING) return efs::DeleteFileSystem(call);
  if (auto error = efs::RefuseBeforeUpgrade(call, metadata::kRulesVolumes, "This deletion"))
    return *error;
  call.records.FindText(efs_keys::LastDependent(file_system->account(), file_system->id()));
  const auto snapshots = CatalogOf(call, *file_system).List();
  if (!snapshots.ok()) return SnapshotError(snapshots.status());
  const auto wanted = std::ranges::count_if(*snapshots, IsWantedByUser);
  if (wanted == 0 && IsKeptForSnapshots(*file_system))
    return DeleteUnlessMounted(call, *file_system);
  if (wanted == 0) return efs::DeleteFileSystem(call);
  return ApiError{409,
                  "FileSystemHasSnapshots",
                  absl::StrCat("File system '", file_system->id(), "' has snapshots (", wanted,
                               ") that users have taken or hold; delete them first."),
                  {}};
}

}  // namespace openefs::control::api
