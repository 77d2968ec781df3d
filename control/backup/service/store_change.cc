#include "control/backup/service/store_change.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/store_marks_layout.h"
#include "control/backup/repository/config.h"
#include "control/backup/service/record_keys.h"
#include "control/core/records/typed_records.h"
#include "control/web/object_store/rule_notices.h"
#include "proto/backup.pb.h"

namespace openefs::control {
namespace {

// The store that the location holds or held. Unset: the cluster knows none there.
absl::StatusOr<std::optional<pb::BackupStore>> FindReplacedStore(metadata::RecordStore& records,
                                                                 const pb::StoreLocation& location,
                                                                 const std::string& held_id) {
  OPENEFS_ASSIGN_OR_RETURN(std::vector<pb::BackupStore> stores, ListBackupStores(records));
  OPENEFS_ASSIGN_OR_RETURN(const metadata::Record current, records.Read(kCurrentBackupStore));
  const auto found = std::ranges::find_if(stores, [&](const pb::BackupStore& store) {
    if (store.read_only()) return false;
    if (!held_id.empty()) return store.id() == held_id;
    return store.id() == current.value && IsSameLocation(store.location(), location);
  });
  return found == stores.end() ? std::nullopt : std::optional(*found);
}

}  // namespace

absl::Status CheckKeepsRecoveryPoints(metadata::RecordStore& records, const StoreAccess& access) {
  OPENEFS_ASSIGN_OR_RETURN(const auto objects,
                           ConnectToStore(access, std::make_shared<StopSignal>()));
  const absl::StatusOr<pb::RepositoryConfig> config = ReadRepositoryConfig(*objects);
  if (!config.ok() && !absl::IsNotFound(config.status())) return config.status();
  OPENEFS_ASSIGN_OR_RETURN(const auto store, FindReplacedStore(records, access.location,
                                                               config.ok() ? config->id() : ""));
  if (!store.has_value()) return absl::OkStatus();
  if (config.ok() && IsSameLocation(store->location(), access.location)) {
    const absl::Status current = MarksOfStore(*objects, records, *store).CheckAllPlaces();
    if (!LacksMark(current)) return current;
  }
  // The records come first, as a point is stored before it is recorded.
  std::set<std::string> lacking;
  OPENEFS_RETURN_IF_ERROR(ForEachParsedRecord<pb::RecoveryPoint>(
      records, backup_keys::kPoints, [&](const pb::RecoveryPoint& point) {
        if (point.store() == store->id()) lacking.insert(point.id());
        return absl::OkStatus();
      }));
  const auto cross_off = [&](const std::string& name) {
    lacking.erase(name.substr(name.rfind('/') + 1));
    return absl::OkStatus();
  };
  if (config.ok()) OPENEFS_RETURN_IF_ERROR(objects->List("points/", cross_off));
  if (lacking.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      access.location.url(), " lacks recovery points of backup store ", store->id(), ", such as ",
      *lacking.begin(), ": it is ", config.ok() ? "an older copy" : "not mounted, or was emptied",
      ". If they are lost for good, add --accept-lost-backups"));
}

absl::StatusOr<std::vector<std::string>> CheckStoreRules(const StoreAccess& access) {
  OPENEFS_ASSIGN_OR_RETURN(const auto store,
                           ConnectToStore(access, std::make_shared<StopSignal>()));
  return NoticesOnRules({.expiry = DescribeStoreExpiry(*store),
                         .keeps_deleted = store->KeepsDeletedObjects("packs/").value_or(false),
                         .destroyed = "backups",
                         .deleted = "backups"});
}

absl::StatusOr<std::string> DescribeStoreExpiry(ObjectStore& store) {
  for (const char* prefix : {"packs/", "points/", "config"}) {
    absl::StatusOr<std::string> rule = store.DescribeExpiry(prefix);
    if (!rule.ok() || !rule->empty()) return rule;
  }
  return "";
}

}  // namespace openefs::control
