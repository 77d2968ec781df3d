#include "control/cluster/keys/change_data_key.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "control/cluster/groups/snapshot_coordinator.h"
#include "control/core/records/draft.h"
#include "metadata/client/cluster_time.h"
#include "metadata/client/refusal.h"
#include "metadata/secrets/own_kms.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr int kMostVersions = 256;  // blobs name theirs in 8 bits
constexpr int64_t kPatienceMs = 5'000;

absl::Status AddVersion(Draft& draft, const SealingKey& root_key, metadata::KeyService* outside_kms,
                        pb::EfsFileSystem* file_system) {
  if (file_system->data_keys().empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        file_system->id(), " is not encrypted, which cannot be changed after creation"));
  }
  if (file_system->data_keys_size() >= kMostVersions) {
    return absl::FailedPreconditionError(
        absl::StrCat(file_system->id(), " has had ", kMostVersions, " data keys"));
  }
  metadata::OwnKms own(&root_key, [&](const std::string& id) {
    return draft.Find<pb::KmsKey>(efs_keys::KmsKey(id));
  });
  const auto kms = metadata::KeyServiceOf(*file_system, &own, outside_kms);
  if (!kms.ok()) return kms.status();
  return (*kms)->AddDataKey(file_system->master_key(), file_system);
}

// A system group that went back in time forgets keys. If a new key got such a version, the blobs
// that name it would decrypt to garbage, and backups and replicas would copy that.
absl::Status NoteNewestVersion(metadata::MetadataClient& metadata,
                               const pb::EfsFileSystem& file_system) {
  if (file_system.fs_id() == 0 || file_system.data_keys().empty()) return absl::OkStatus();
  const auto known = static_cast<uint32_t>(file_system.data_keys_size() - 1);
  const auto newest =
      SnapshotCoordinator(&metadata, std::make_shared<StopSignal>(), file_system.fs_id())
          .NoteDataKey(known);
  if (!newest.ok() || *newest == known) return newest.status();
  return absl::FailedPreconditionError(
      absl::StrCat("a recovery has lost the newest data key of ", file_system.id(),
                   "; restore a backup or fail over to a replica (docs/operators/recovery.md)"));
}

}  // namespace

absl::Status ChangeDataKey(Draft& draft, metadata::MetadataClient& metadata,
                           const SealingKey& root_key, metadata::KeyService* outside_kms,
                           const std::string& account, const std::string& file_system) {
  const auto now_ms =
      metadata::ReadClusterTime(std::make_shared<StopSignal>(), metadata, kPatienceMs);
  if (!now_ms.ok()) return now_ms.status();
  const std::string key = efs_keys::FileSystem(account, file_system);
  auto found = draft.Find<pb::EfsFileSystem>(key);
  if (!found) return absl::NotFoundError(absl::StrCat("there is no file system ", file_system));
  OPENEFS_RETURN_IF_ERROR(NoteNewestVersion(metadata, *found));
  OPENEFS_RETURN_IF_ERROR(AddVersion(draft, root_key, outside_kms, &*found));
  pb::EfsKeyChange change;
  change.set_data_key(static_cast<uint32_t>(found->data_keys_size() - 1));
  change.set_begun_ms(static_cast<uint64_t>(*now_ms));
  draft.Put(key, *found);
  draft.Put(efs_keys::KeyChange(file_system), change);
  draft.AfterCommit([&metadata, changed = *found] {
    NoteNewestVersion(metadata, changed).IgnoreError();  // the rotation has begun in any case
  });
  return absl::OkStatus();
}

}  // namespace openefs::control
