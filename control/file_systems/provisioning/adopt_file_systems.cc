#include "control/file_systems/provisioning/adopt_file_systems.h"

#include <algorithm>
#include <string>

#include "control/core/records/draft.h"
#include "control/core/resources/file_system_count.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {

absl::Status AdoptFileSystem(metadata::RecordStore& records, const pb::FileSystem& found) {
  const std::string account = efs_keys::kUsualAccount;
  return Decide(records, [&](Draft& draft) {
    const std::string key = efs_keys::FileSystem(account, found.name());
    if (draft.Find<pb::EfsFileSystem>(key)) return false;
    pb::EfsFileSystem file_system;
    file_system.set_id(found.name());
    file_system.set_fs_id(found.fs_id());
    file_system.set_account(account);
    file_system.set_creation_token(found.name());
    file_system.set_created_ms(static_cast<uint64_t>(found.created_ms()));
    file_system.set_state(pb::EFS_AVAILABLE);
    draft.Put(key, file_system);
    draft.PutText(efs_keys::CreationToken(account, found.name()), found.name());
    ChangeFileSystemCount(draft, account, 1);
    return true;
  });
}

namespace {

absl::Status NoteFirst(metadata::RecordStore& records, const std::string& id) {
  return Decide(records, [&](Draft& draft) {
    if (!draft.FindText(efs_keys::FirstFileSystem()).empty()) return false;
    draft.PutText(efs_keys::FirstFileSystem(), id);
    return true;
  });
}

}  // namespace

absl::Status AdoptFileSystems(metadata::RecordStore& records,
                              const std::vector<pb::FileSystem>& file_systems) {
  const auto first = records.Read(efs_keys::FirstFileSystem());
  if (!first.ok() || first->revision != 0 || file_systems.empty()) return first.status();
  for (const pb::FileSystem& file_system : file_systems) {
    if (absl::Status adopted = AdoptFileSystem(records, file_system); !adopted.ok()) return adopted;
  }
  const auto oldest = std::min_element(
      file_systems.begin(), file_systems.end(),
      [](const auto& a, const auto& b) { return a.created_ms() < b.created_ms(); });
  return NoteFirst(records, oldest->name());
}

}  // namespace openefs::control
