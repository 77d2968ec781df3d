#include "control/backup/engine/store_admin.h"

#include <memory>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/text.h"
#include "control/backup/engine/store_marks_layout.h"
#include "control/backup/repository/config.h"
#include "control/backup/repository/recovery_key.h"
#include "control/core/records/draft.h"

namespace openefs::control {
namespace {

absl::Status TryWriteAndDelete(ObjectStore& objects) {
  OPENEFS_RETURN_IF_ERROR(objects.Put("probe", "probe"));
  return objects.Delete("probe");
}

absl::Status InitializeStore(const std::string& cluster_id, const StoreAccess& access,
                             const std::string& recovery_key_file) {
  const auto store = ConnectToStore(access, std::make_shared<StopSignal>());
  if (!store.ok()) return store.status();
  // A store that refuses must not leave a key that unlocks nothing.
  if (!access.location.url().starts_with('/')) OPENEFS_RETURN_IF_ERROR(TryWriteAndDelete(**store));
  const absl::Status created = CreateRecoveryKey(recovery_key_file);
  if (!created.ok() && !absl::IsAlreadyExists(created)) return created;
  const absl::StatusOr<SealingKey> recovery_key = ReadRecoveryKey(recovery_key_file);
  if (!recovery_key.ok()) return recovery_key.status();
  return WriteRepositoryConfig(**store, NewRepositoryConfig(cluster_id, *recovery_key));
}

// Tries every kind of request, so that a missing permission shows now and not in a nightly job.
// Also repairs a damaged copy of the configuration.
absl::Status ProbeStore(const UnlockedStore& store) {
  ObjectStore& objects = store.repository.store();
  OPENEFS_RETURN_IF_ERROR(WriteRepositoryConfig(objects, store.config));
  OPENEFS_RETURN_IF_ERROR(store.repository.ListPoints().status());
  return TryWriteAndDelete(objects);
}

// Makes what answers at the location the right store. Returns the mark for the record. Empty: it is
// the right one already.
absl::StatusOr<std::string> AdoptLocation(metadata::RecordStore& records, ObjectStore& objects,
                                          const pb::BackupStore& store) {
  StoreMarks marks = MarksOfStore(objects, records, store);
  const absl::StatusOr<pb::BackupStore> known = FindBackupStore(records, store.id());
  if (!known.ok() && !absl::IsNotFound(known.status())) return known.status();
  if (known.ok() && IsSameLocation(known->location(), store.location())) {
    const absl::Status current = marks.CheckAllPlaces();
    if (current.ok()) return "";
    if (!LacksMark(current)) return current;
  }
  return marks.Begin();
}

absl::Status RegisterStore(metadata::RecordStore& records, const SealingKey* root_key,
                           const UnlockedStore& store, bool read_only,
                           const CheckStore& check = nullptr) {
  pb::BackupStore record;
  record.set_id(store.config.id());
  *record.mutable_location() = store.access.location;
  record.set_read_only(read_only);
  pb::StoreSecrets secrets;
  secrets.set_repository_key(store.repository_key);
  if (const auto& credentials = store.access.credentials) {
    secrets.set_access_key(credentials->access_key);
    secrets.set_secret_key(credentials->secret);
  }
  for (const std::string& text : {record.location().url(), record.location().ca_pem(),
                                  secrets.access_key(), secrets.secret_key()}) {
    if (!IsValidUtf8(text))
      return absl::InvalidArgumentError("the store's path, CA file and keys must be UTF-8");
  }
  metadata::SealStoreSecrets(root_key, secrets, &record);
  if (check) OPENEFS_RETURN_IF_ERROR(check(record));
  std::string mark;
  if (!read_only) {
    OPENEFS_ASSIGN_OR_RETURN(mark, AdoptLocation(records, store.repository.store(), record));
  }
  bool conflicts = false;
  const auto write = [&](Draft& draft) {
    const auto known = draft.Find<pb::BackupStore>(kBackupStores + record.id());
    conflicts = known.has_value() && known->read_only() != read_only;
    draft.Put(kBackupStores + record.id(), record);
    if (!read_only) draft.PutText(kCurrentBackupStore, record.id());
    const std::string mark_key = StoreMarkKey(record.id());
    pb::StoreMark newest = draft.Find<pb::StoreMark>(mark_key).value_or(pb::StoreMark());
    if (IsNewerMark(mark, newest.name())) {
      newest.set_name(mark);
      draft.Put(mark_key, newest);
    }
    return !conflicts;
  };
  OPENEFS_RETURN_IF_ERROR(Decide(records, write));
  if (!conflicts) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "backup store " + record.id() +
      (read_only ? " is this cluster's own" : " is attached read-only"));
}

}  // namespace

absl::StatusOr<UnlockedStore> UnlockStore(const StoreAccess& access,
                                          const std::string& recovery_key_file) {
  auto store = ConnectToStore(access, std::make_shared<StopSignal>());
  if (!store.ok()) return store.status();
  const absl::StatusOr<pb::RepositoryConfig> config = ReadRepositoryConfig(**store);
  if (absl::IsNotFound(config.status()))
    return absl::NotFoundError(access.location.url() + " holds no backup store");
  if (!config.ok()) return config.status();
  const absl::StatusOr<SealingKey> recovery_key = ReadRecoveryKey(recovery_key_file);
  if (!recovery_key.ok()) return recovery_key.status();
  const absl::StatusOr<std::string> key = UnlockRepository(*config, *recovery_key);
  if (!key.ok()) return key.status();
  return UnlockedStore{access, *config, *key, Repository(*std::move(store), SealingKey(*key))};
}

absl::StatusOr<std::string> SetBackupStore(metadata::RecordStore& records,
                                           const SealingKey* root_key,
                                           const std::string& cluster_id, const StoreAccess& access,
                                           const std::string& recovery_key_file,
                                           const CheckStore& check) {
  absl::StatusOr<UnlockedStore> store = UnlockStore(access, recovery_key_file);
  if (absl::IsNotFound(store.status())) {
    OPENEFS_RETURN_IF_ERROR(InitializeStore(cluster_id, access, recovery_key_file));
    store = UnlockStore(access, recovery_key_file);
  }
  if (!store.ok()) return store.status();
  if (store->config.cluster_id() != cluster_id) {
    return absl::FailedPreconditionError(
        access.location.url() +
        " belongs to another cluster: read it with `openefs backup attach`, and choose another "
        "location for new backups");
  }
  OPENEFS_RETURN_IF_ERROR(ProbeStore(*store));
  OPENEFS_RETURN_IF_ERROR(RegisterStore(records, root_key, *store, /*read_only=*/false, check));
  return store->config.id();
}

absl::Status AttachBackupStore(metadata::RecordStore& records, const SealingKey* root_key,
                               const UnlockedStore& store) {
  return RegisterStore(records, root_key, store, /*read_only=*/true);
}

absl::Status DetachBackupStore(metadata::RecordStore& records, const std::string& id) {
  return Decide(records, [&id](Draft& draft) {
    if (draft.FindText(kCurrentBackupStore) == id) draft.Remove(kCurrentBackupStore);
    draft.Remove(kBackupStores + id);
    draft.Remove(StoreMarkKey(id));
    return true;
  });
}

}  // namespace openefs::control
