#include "control/snapshots/catalog.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/sigv4.h"
#include "control/groups/snapshot_coordinator.h"
#include "control/records/typed_records.h"
#include "control/snapshots/retention.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr std::string_view kSnapshotIdPrefix = "snap-";
constexpr size_t kSnapshotIdDigits = 17;

absl::Status MissingSnapshot(const std::string& id_or_name) {
  return absl::NotFoundError(absl::StrCat("Snapshot '", id_or_name, "' does not exist."));
}

void SetHold(const SnapshotHold& hold, uint64_t now_ms, pb::EfsSnapshot* snapshot) {
  if (hold.holder.empty()) return;
  pb::EfsSnapshot::Hold& stored = (*snapshot->mutable_holds())[hold.holder];
  stored.set_expires_ms(hold.for_ms == 0 ? 0 : now_ms + hold.for_ms);
  stored.set_weak(hold.weak);
}

bool IsRefusedByShards(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsAlreadyExists(status) ||
         absl::IsResourceExhausted(status) || absl::IsUnimplemented(status);
}

}  // namespace

std::string SnapshotIdFor(std::string_view seed) {
  return std::string(kSnapshotIdPrefix) + Sha256Hex(seed).substr(0, kSnapshotIdDigits);
}

std::string SnapshotUuid(const pb::EfsSnapshot& snapshot) {
  return absl::StrCat(snapshot.id(), "/", snapshot.number(), "/", snapshot.created_ms());
}

bool IsSnapshotId(std::string_view text) {
  return text.starts_with(kSnapshotIdPrefix) &&
         text.size() == kSnapshotIdPrefix.size() + kSnapshotIdDigits &&
         text.find_first_not_of("0123456789abcdef", kSnapshotIdPrefix.size()) ==
             std::string_view::npos;
}

std::string DatedSnapshotName(const std::string& prefix, uint64_t time_ms) {
  const absl::Time time = absl::FromUnixMillis(static_cast<int64_t>(time_ms));
  return prefix + absl::FormatTime("-%Y-%m-%d-%H%M%S", time, absl::UTCTimeZone());
}

SnapshotCatalog::SnapshotCatalog(metadata::MetadataClient* client,
                                 std::shared_ptr<StopSignal> signal, std::string account,
                                 std::string file_system)
    : client_(client),
      signal_(std::move(signal)),
      account_(std::move(account)),
      file_system_(std::move(file_system)),
      records_(client, signal_) {}

std::string SnapshotCatalog::KeyOf(const std::string& id) const {
  return efs_keys::SnapshotRecordsOf(account_, file_system_) + id;
}

absl::StatusOr<pb::EfsSnapshot> SnapshotCatalog::Take(const NewSnapshot& snapshot) {
  return Take(snapshot, [this](const pb::EfsSnapshot& record) -> absl::StatusOr<uint64_t> {
    const auto owner =
        ReadTyped<pb::EfsFileSystem>(records_, efs_keys::FileSystem(account_, file_system_));
    if (!owner.ok()) return owner.status();
    pb::BeginSnapshot begin;
    begin.set_uuid(record.id());
    begin.set_name(record.name());
    const auto taken = SnapshotCoordinator(client_, signal_, owner->fs_id()).Take(begin);
    if (!taken.ok()) return taken.status();
    return taken->number();
  });
}

absl::StatusOr<pb::EfsSnapshot> SnapshotCatalog::Take(const NewSnapshot& snapshot,
                                                      TakeInShards take) {
  auto record = RecordIntent(snapshot);
  if (!record.ok() || record->state() == pb::EfsSnapshot::AVAILABLE) return record;
  const absl::StatusOr<uint64_t> number = take(*record);
  if (!number.ok() && !IsRefusedByShards(number.status())) return number.status();
  const auto conclude = [&](Draft& draft) {
    const auto current = draft.Find<pb::EfsSnapshot>(KeyOf(snapshot.id));
    if (current) *record = *current;
    if (current && current->state() != pb::EfsSnapshot::CREATING) return false;
    // A record that was removed meanwhile returns, so that tend_snapshots drops the snapshot.
    record->set_state(current && number.ok() ? pb::EfsSnapshot::AVAILABLE
                                             : pb::EfsSnapshot::DELETING);
    record->set_number(number.value_or(0));
    draft.Put(KeyOf(snapshot.id), *record);
    return true;
  };
  OPENEFS_RETURN_IF_ERROR(Decide(records_, conclude));
  if (record->state() == pb::EfsSnapshot::AVAILABLE) return record;
  return number.ok() ? absl::UnavailableError("The snapshot took too long.") : number.status();
}

absl::StatusOr<pb::EfsSnapshot> SnapshotCatalog::RecordIntent(const NewSnapshot& snapshot) {
  const auto now_ms = ClusterTimeMs(*client_, signal_);
  if (!now_ms.ok()) return now_ms.status();
  pb::EfsSnapshot fresh;
  fresh.set_id(snapshot.id);
  fresh.set_account(account_);
  fresh.set_file_system(file_system_);
  fresh.set_name(snapshot.name);
  fresh.set_origin(snapshot.origin);
  fresh.set_schedule(snapshot.schedule);
  fresh.set_created_ms(snapshot.created_ms != 0 ? snapshot.created_ms : *now_ms);
  if (snapshot.retain_ms != 0) fresh.set_expires_ms(*now_ms + snapshot.retain_ms);

  pb::EfsSnapshot record;
  const auto store = [&](Draft& draft) {
    const auto owner = draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(account_, file_system_));
    if (!owner || owner->state() == pb::EFS_DELETING || owner->fs_id() == 0) {
      return absl::NotFoundError(
          absl::StrCat("File system '", file_system_, "' is not available."));
    }
    record = draft.Find<pb::EfsSnapshot>(KeyOf(snapshot.id)).value_or(fresh);
    if (record.state() == pb::EfsSnapshot::DELETING) {
      return absl::UnavailableError("A failed attempt at the snapshot is being cleaned up.");
    }
    if (record.state() == pb::EfsSnapshot::CREATING) record.set_attempted_ms(*now_ms);
    SetHold(snapshot.hold, *now_ms, &record);
    draft.Put(KeyOf(snapshot.id), record);
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(DecideOrFail(records_, store));
  return record;
}

absl::StatusOr<pb::EfsSnapshot> SnapshotCatalog::Find(const std::string& id_or_name) {
  const auto candidates = ListTyped<pb::EfsSnapshot>(
      records_, KeyOf(IsSnapshotId(id_or_name) ? id_or_name : std::string(kSnapshotIdPrefix)));
  if (!candidates.ok()) return candidates.status();
  for (const pb::EfsSnapshot& snapshot : *candidates) {
    if (snapshot.state() != pb::EfsSnapshot::AVAILABLE || id_or_name.empty()) continue;
    if (snapshot.id() == id_or_name || snapshot.name() == id_or_name) return snapshot;
  }
  return MissingSnapshot(id_or_name);
}

absl::StatusOr<std::vector<pb::EfsSnapshot>> SnapshotCatalog::List() {
  auto all = ListTyped<pb::EfsSnapshot>(records_, KeyOf(std::string(kSnapshotIdPrefix)));
  if (!all.ok()) return all;
  std::ranges::sort(*all, {}, [](const pb::EfsSnapshot& snapshot) {
    return snapshot.number() == 0 ? UINT64_MAX : snapshot.number();
  });
  return all;
}

absl::StatusOr<pb::EfsSnapshot> SnapshotCatalog::Hold(const std::string& id,
                                                      const SnapshotHold& hold) {
  const auto now_ms = ClusterTimeMs(*client_, signal_);
  if (!now_ms.ok()) return now_ms.status();
  pb::EfsSnapshot record;
  const auto add_hold = [&](Draft& draft) {
    record = draft.Find<pb::EfsSnapshot>(KeyOf(id)).value_or(pb::EfsSnapshot());
    if (record.state() != pb::EfsSnapshot::AVAILABLE) return MissingSnapshot(id);
    SetHold(hold, *now_ms, &record);
    draft.Put(KeyOf(id), record);
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(DecideOrFail(records_, add_hold));
  return record;
}

absl::Status SnapshotCatalog::Release(const std::string& id, const std::string& holder) {
  return Decide(records_, [&](Draft& draft) {
    auto record = draft.Find<pb::EfsSnapshot>(KeyOf(id));
    if (!record || record->mutable_holds()->erase(holder) == 0) return false;
    draft.Put(KeyOf(id), *record);
    return true;
  });
}

absl::Status SnapshotCatalog::ReleaseAll(const std::string& holder,
                                         const std::vector<std::string>& except) {
  const auto all = List();
  if (!all.ok()) return all.status();
  for (const pb::EfsSnapshot& snapshot : *all) {
    if (!snapshot.holds().contains(holder) || std::ranges::count(except, snapshot.id()) > 0)
      continue;
    OPENEFS_RETURN_IF_ERROR(Release(snapshot.id(), holder));
  }
  return absl::OkStatus();
}

absl::Status SnapshotCatalog::Delete(const std::string& id) {
  const auto now_ms = ClusterTimeMs(*client_, signal_);
  if (!now_ms.ok()) return now_ms.status();
  return DecideOrFail(records_, [&](Draft& draft) {
    const auto owner = draft.Find<pb::EfsFileSystem>(efs_keys::FileSystem(account_, file_system_));
    auto record = draft.Find<pb::EfsSnapshot>(KeyOf(id));
    if (!owner || !record) return absl::OkStatus();
    if (const std::string user = UserOfSnapshot(*owner, *record, *now_ms); !user.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("Snapshot '", id, "' is in use by ", user, "."));
    }
    record->set_state(pb::EfsSnapshot::DELETING);
    draft.Put(KeyOf(id), *record);
    return absl::OkStatus();
  });
}

}  // namespace openefs::control
