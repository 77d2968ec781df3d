#include "control/backup/engine/store_marks_layout.h"

#include "absl/strings/strip.h"
#include "control/backup/repository/config.h"

namespace openefs::control {

std::string StoreMarkKey(const std::string& store_id) { return "backup-store-mark/" + store_id; }

MarksLayout MarksLayoutOfStore(ObjectStore& objects, const pb::BackupStore& store) {
  return {StoreMarkKey(store.id()),
          {"points/", "packs/", "writers/"},
          store.location().url(),
          [&objects, store] { return CheckHoldsStore(objects, store); }};
}

StoreMarks MarksOfStore(ObjectStore& objects, const metadata::RecordStore& records,
                        const pb::BackupStore& store) {
  return {&objects, records, MarksLayoutOfStore(objects, store)};
}

absl::Status CheckHoldsStore(ObjectStore& objects, const pb::BackupStore& store) {
  const absl::StatusOr<pb::RepositoryConfig> config = ReadRepositoryConfig(objects);
  if (!config.ok() && !absl::IsNotFound(config.status())) return config.status();
  if (config.ok() && config->id() == store.id()) return absl::OkStatus();
  return absl::UnavailableError(store.location().url() + " does not hold backup store " +
                                store.id() + ": it is not mounted, or was moved or deleted");
}

bool IsSameLocation(const pb::StoreLocation& one, const pb::StoreLocation& other) {
  return absl::StripSuffix(one.url(), "/") == absl::StripSuffix(other.url(), "/") &&
         one.endpoint() == other.endpoint();
}

}  // namespace openefs::control
