#include "control/backup/engine/stores.h"

#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/store_marks_layout.h"
#include "control/backup/repository/config.h"
#include "control/core/store_marks/marked_store.h"
#include "control/web/object_store/directory_store.h"
#include "control/web/object_store/s3_store.h"
#include "control/web/object_store/s3_versions.h"
#include "metadata/client/each_record.h"

namespace openefs::control {
namespace {

class ReadOnlyStore final : public ObjectStore {
 public:
  explicit ReadOnlyStore(std::unique_ptr<ObjectStore> store) : store_(std::move(store)) {}

  absl::Status Put(const std::string&, std::string) override { return Refuse(); }
  absl::Status Create(const std::string&, const std::string&) override { return Refuse(); }
  absl::Status Delete(const std::string&) override { return Refuse(); }
  absl::StatusOr<std::string> Get(const std::string& name, uint64_t offset,
                                  size_t length) override {
    return store_->Get(name, offset, length);
  }
  absl::Status ListWithSizes(const std::string& prefix, SizeVisitor visit) override {
    return store_->ListWithSizes(prefix, visit);
  }
  uint64_t WindowBytes(Direction direction) override { return store_->WindowBytes(direction); }

 private:
  static absl::Status Refuse() {
    return absl::PermissionDeniedError("the backup store is attached read-only");
  }

  const std::unique_ptr<ObjectStore> store_;
};

absl::StatusOr<pb::BackupStore> ParseStoreRecord(const metadata::Record& record) {
  pb::BackupStore store;
  if (store.ParseFromString(record.value)) return store;
  return absl::DataLossError("the record " + record.key + " is malformed");
}

absl::StatusOr<Repository> OpenRepository(const pb::BackupStore& record, const SealingKey* root_key,
                                          std::shared_ptr<StopSignal> signal,
                                          const metadata::RecordStore* records) {
  OPENEFS_ASSIGN_OR_RETURN(const auto secrets, metadata::OpenStoreSecrets(root_key, record));
  StoreAccess access{record.location()};
  if (!secrets.access_key().empty())
    access.credentials = {secrets.access_key(), secrets.secret_key()};
  OPENEFS_ASSIGN_OR_RETURN(auto store, ConnectToStore(access, std::move(signal)));
  OPENEFS_RETURN_IF_ERROR(CheckHoldsStore(*store, record));
  if (record.read_only()) {
    store = std::make_unique<ReadOnlyStore>(std::move(store));
  } else if (records != nullptr) {
    MarksLayout layout = MarksLayoutOfStore(*store, record);
    store = MakeMarkedStore(std::move(store), *records, std::move(layout));
  }
  return Repository(std::move(store), SealingKey(secrets.repository_key()));
}

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectStore>> ConnectToStore(const StoreAccess& access,
                                                            std::shared_ptr<StopSignal> signal) {
  const pb::StoreLocation& location = access.location;
  if (location.url().starts_with('/')) {
    return MakeDirectoryStore(location.url(), {kConfigObjects.begin(), kConfigObjects.end()});
  }
  if (access.as_of) return MakeS3StoreAsOf(S3OptionsOf(access), *access.as_of, std::move(signal));
  return MakeS3Store(S3OptionsOf(access), std::move(signal));
}

S3Options S3OptionsOf(const StoreAccess& access) {
  return {.url = access.location.url(),
          .endpoint = access.location.endpoint(),
          .region = access.location.region(),
          .credentials = access.credentials,
          .ca_pem = access.location.ca_pem(),
          .addressing = access.location.addressing()};
}

absl::StatusOr<std::vector<pb::BackupStore>> ListBackupStores(metadata::RecordStore& records) {
  std::vector<pb::BackupStore> stores;
  const auto collect = [&stores](const metadata::Record& record) {
    const absl::StatusOr<pb::BackupStore> store = ParseStoreRecord(record);
    if (store.ok()) stores.push_back(*store);
    return store.status();
  };
  OPENEFS_RETURN_IF_ERROR(metadata::ForEachRecord(records, kBackupStores, collect));
  return stores;
}

absl::StatusOr<pb::BackupStore> FindBackupStore(metadata::RecordStore& records,
                                                const std::string& id) {
  const absl::StatusOr<metadata::Record> record = records.Read(kBackupStores + id);
  if (!record.ok()) return record.status();
  if (record->revision == 0) return absl::NotFoundError("the cluster has no backup store " + id);
  return ParseStoreRecord(*record);
}

absl::StatusOr<Repository> OpenBackupStore(metadata::RecordStore& records, const std::string& id,
                                           const SealingKey* root_key,
                                           std::shared_ptr<StopSignal> signal) {
  const absl::StatusOr<pb::BackupStore> record = FindBackupStore(records, id);
  if (!record.ok()) return record.status();
  return OpenRepository(*record, root_key, std::move(signal), &records);
}

absl::StatusOr<Repository> OpenBackupStore(const pb::BackupStore& record,
                                           const SealingKey* root_key,
                                           std::shared_ptr<StopSignal> signal) {
  return OpenRepository(record, root_key, std::move(signal), /*records=*/nullptr);
}

}  // namespace openefs::control
