#include "cli/cluster/damage_report.h"

#include <cstdio>

#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/transfer/damaged_files.h"
#include "proto/efs_keys.h"

namespace openefs::cli {
namespace {

void PrintDamagedSnapshot(const std::string& fs, const control::DamagedFiles::InSnapshot& in) {
  const pb::EfsSnapshot& snapshot = in.snapshot;
  const std::string& name = snapshot.name().empty() ? snapshot.id() : snapshot.name();
  for (const std::string& path : in.paths)
    SafePrintf("unreadable in snapshot %s: %s %s\n", name, fs, path);
  SafePrintf("snapshot %s has %d unreadable file%s; ", name, in.files, in.files == 1 ? "" : "s");
  if (snapshot.origin() == pb::EfsSnapshot::BACKUP) {
    SafePrintf("the next backup replaces it: `openefs backup create %s`\n", fs);
  } else if (snapshot.origin() == pb::EfsSnapshot::REPLICATION) {
    std::puts("the next sync replaces it");
  } else {
    SafePrintf("if you do not need the rest: `openefs snapshot delete %s %s`\n", fs, snapshot.id());
  }
}

}  // namespace

absl::StatusOr<bool> ReportDamagedFiles(metadata::MetadataClient& client,
                                        const control::DataCheck& check) {
  const std::function<bool(BlobId)> is_unreadable = [&check](BlobId id) {
    return check.unreadable_blobs.contains(id) ||
           check.unreadable_groups.contains(id.placement_group());
  };
  metadata::RecordStore records(&client);
  OPENEFS_ASSIGN_OR_RETURN(const auto file_systems, control::ListTyped<pb::EfsFileSystem>(
                                                        records, efs_keys::AllFileSystems()));
  bool has_files = false;
  bool has_snapshots = false;
  for (const pb::EfsFileSystem& fs : file_systems) {
    if (fs.fs_id() == 0 || fs.state() == pb::EFS_DELETING) continue;
    OPENEFS_ASSIGN_OR_RETURN(const control::DamagedFiles found,
                             control::FindDamagedFiles(client, fs, is_unreadable));
    for (const std::string& path : found.paths) SafePrintf("unreadable: %s %s\n", fs.id(), path);
    for (const auto& in : found.snapshots) PrintDamagedSnapshot(fs.id(), in);
    has_files |= !found.paths.empty();
    has_snapshots |= !found.snapshots.empty();
  }
  if (has_files) {
    std::puts(
        "Unless a data node that is down has their data, first replace these files from a backup, "
        "or remove them.");
  }
  return has_files || has_snapshots;
}

}  // namespace openefs::cli
