#include "host/stores/store_directory.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/disk/physical_disks.h"
#include "common/files.h"
#include "common/paths.h"
#include "common/return_if_error.h"
#include "control/backup/engine/store_marks_layout.h"
#include "control/backup/engine/stores.h"
#include "control/web/object_store/descriptor.h"
#include "host/connection/cluster_connection.h"
#include "host/setup/drop_in.h"
#include "host/setup/file_owners.h"
#include "host/setup/host_roles.h"
#include "host/setup/start_roles.h"
#include "host/setup/units.h"

namespace openefs {
namespace {

std::vector<HostRole> RolesBeside(const std::string& config) {
  const std::string directory = std::filesystem::path(config).parent_path();
  if (directory.empty()) return {};
  return ReadHostRoles(directory).value_or(std::vector<HostRole>());
}

// As the mount point of a new disk is.
bool IsUnusedDirectory(const std::string& path) {
  std::error_code error;
  const std::filesystem::directory_iterator entries(path, error);
  return !error && std::all_of(begin(entries), end(entries), [](const auto& entry) {
    return entry.path().filename() == "lost+found";
  });
}

// A missing parent is an error, because it may be a file system that is not mounted.
absl::Status MakeStoreDirectory(const std::string& path) {
  const bool is_new = ::mkdir(path.c_str(), 0700) == 0;
  if (!is_new && errno != EEXIST) return control::SystemCallError(path);
  const passwd* const user = ::geteuid() == 0 ? ::getpwnam("openefs") : nullptr;
  // A share may refuse this and still let that user write. The trial of the store tells.
  if (user != nullptr && IsUnusedDirectory(path) &&
      ::chown(path.c_str(), user->pw_uid, user->pw_gid) != 0 && is_new)
    return control::SystemCallError(path);
  return is_new ? SyncDirectory(path + "/..") : absl::OkStatus();
}

// Systemd binds a writable path that is no mount point. That would keep the disk mounted for the
// control node after the operator has unmounted or replaced it, and backups would go astray. The
// disks of the system and of the nodes stay mounted, and the rest of them stays read-only.
std::string WritablePathFor(const std::string& store, const std::vector<HostRole>& roles) {
  const uint64_t volume = VolumeIdOf(store);
  const auto is_on_it = [&](const HostRole& role) {
    return VolumeIdOf(role.config.data_dir) == volume;
  };
  std::error_code error;
  std::filesystem::path top = std::filesystem::canonical(store, error);
  if (error || volume == VolumeIdOf("/") || std::ranges::any_of(roles, is_on_it)) return store;
  while (VolumeIdOf(top.parent_path()) == volume) top = top.parent_path();
  return top;
}

bool MayChangeControlUnit(const std::string& config) {
  const HostOptions host;
  return FindHostRole(RolesBeside(config), Role::kControl) != nullptr && UnitsAreMeant(host) &&
         LiesIn(config, host.config_dir) && ::geteuid() == 0;
}

// The directory may be missing.
absl::Status AllowStoreDirectory(const std::string& path, const std::string& config,
                                 Remarks& remarks) {
  if (!MayChangeControlUnit(config)) return absl::OkStatus();
  OPENEFS_RETURN_IF_ERROR(CheckUnitsCanSee(path));
  if (LiesIn(path, "/var/backups")) return absl::OkStatus();  // the unit itself allows that
  const HostOptions host;
  const std::vector<HostRole> roles = RolesBeside(config);
  const HostRole* const node = FindHostRole(roles, Role::kControl);
  OPENEFS_RETURN_IF_ERROR(AllowBackupDirectory(*node, WritablePathFor(path, roles)));
  OPENEFS_RETURN_IF_ERROR(ReloadUnits());
  if (StateOf(node->Unit()) == UnitState::kStopped) return absl::OkStatus();
  remarks.Note("Restarting this host's control node, so that it may write to " + path + ".");
  OPENEFS_RETURN_IF_ERROR(RestartUnit(node->Unit()));
  return AwaitRole(host, *node);
}

// Empty: there is none, or the cluster does not answer.
pb::BackupStore CurrentStoreOf(metadata::RecordStore& records) {
  const std::string id =
      records.Read(control::kCurrentBackupStore).value_or(metadata::Record()).value;
  return id.empty() ? pb::BackupStore()
                    : control::FindBackupStore(records, id).value_or(pb::BackupStore());
}

absl::Status AllowWrittenStores(const std::string& config, Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const ClusterConnection cluster, ConnectToCluster({.config = config}));
  metadata::RecordStore records(cluster.client.get());
  OPENEFS_ASSIGN_OR_RETURN(const auto stores, control::ListBackupStores(records));
  OPENEFS_ASSIGN_OR_RETURN(const auto nodes, ConnectToReplicas({.config = config}));
  const std::vector<HostRole> roles = RolesBeside(config);
  absl::Status owned;
  for (const pb::BackupStore& store : stores) {
    const std::string& url = store.location().url();
    if (store.read_only() || !url.starts_with('/')) continue;
    // With several hosts, the directory's owner is the user of the others.
    if (nodes.addresses().size() == 1) owned.Update(GivePrivateDirectoryToRoles(url));
    if (!AllowsBackupDirectory(*FindHostRole(roles, Role::kControl), WritablePathFor(url, roles)))
      OPENEFS_RETURN_IF_ERROR(AllowStoreDirectory(url, config, remarks));
  }
  return owned;
}

}  // namespace

absl::Status PrepareStoreDirectory(const std::string& path, const std::string& config,
                                   Remarks& remarks) {
  if (MayChangeControlUnit(config)) OPENEFS_RETURN_IF_ERROR(CheckUnitsCanSee(path));
  OPENEFS_RETURN_IF_ERROR(MakeStoreDirectory(path));
  return AllowStoreDirectory(path, config, remarks);
}

void AllowStoreDirectories(const std::string& config, Remarks& remarks) {
  if (!MayChangeControlUnit(config)) return;
  if (const absl::Status allowed = AllowWrittenStores(config, remarks); !allowed.ok())
    remarks.Note(
        absl::StrCat("warning: this host may be unable to write backups: ", allowed.message()));
}

std::string FindStoreDirectory(metadata::RecordStore& records) {
  const std::string url = CurrentStoreOf(records).location().url();
  return url.starts_with('/') ? url : "";
}

void WarnOfUnreachableStore(metadata::RecordStore& records, Remarks& remarks) {
  const pb::BackupStore store = CurrentStoreOf(records);
  const std::string& url = store.location().url();
  if (!url.starts_with('/')) return;
  const auto objects = control::ConnectToStore({store.location()}, std::make_shared<StopSignal>());
  if (objects.ok() && control::CheckHoldsStore(**objects, store).ok()) return;
  remarks.Note(absl::StrCat(
      "warning: this host cannot reach the backup store ", url,
      ", so backups will fail here. Mount the same directory at that path and run this again, or "
      "choose a store that all hosts reach: openefs backup set-store --help"));
}

void WarnOfSharedDisk(const std::string& path, const std::string& config, Remarks& remarks) {
  const DiskNames disks = DisksBeneath(path);
  for (const HostRole& role : RolesBeside(config)) {
    const std::string& directory = role.config.data_dir;
    if (VolumeIdOf(directory) == 0 || disks.empty() ||
        !MayShareDisk(DisksBeneath(directory), disks))
      continue;
    return remarks.Note(absl::StrCat("warning: ", path, " is on the same disk as ", directory,
                                     ". Backups can fill that disk, and are lost with it."));
  }
}

}  // namespace openefs
