#include "control/file_systems/snapshots/catalog.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/assign_or_return.h"
#include "common/crc64.h"
#include "common/crypto/sha256.h"
#include "common/log.h"
#include "common/random.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/snapshots/retention.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

constexpr std::string_view kSnapshotIdPrefix = "snap-";
constexpr size_t kSnapshotIdDigits = 17;
// As long as backups and replication keep their bases.
constexpr uint64_t kAdoptedHoldMs = uint64_t{35} * 24 * 3'600'000;
// So many leave room in a record for the holds of jobs.
constexpr int kMaxSnapshotHolds = 512;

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
         absl::IsResourceExhausted(status);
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

bool IsWantedByUser(const pb::EfsSnapshot& snapshot) {
  if (snapshot.state() == pb::EfsSnapshot::DELETING) return false;
  const bool may_be_manual = snapshot.origin() == pb::EfsSnapshot::MANUAL ||
                             snapshot.origin() == pb::EfsSnapshot::RECOVERED;
  if (may_be_manual && !snapshot.name().empty()) return true;
  return std::any_of(snapshot.holds().begin(), snapshot.holds().end(),
                     [](const auto& hold) { return hold.first.starts_with(kUserHolderPrefix); });
}

uint64_t SnapshotBookmark(const std::string& id, uint64_t created_ms) {
  return Crc64(id, Crc64(created_ms));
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

absl::StatusOr<SnapshotCoordinator> SnapshotCatalog::Shards() {
  OPENEFS_ASSIGN_OR_RETURN(
      const auto owner,
      ReadTyped<pb::EfsFileSystem>(records_, efs_keys::FileSystem(account_, file_system_)));
  return SnapshotCoordinator(client_, signal_, owner.fs_id());
}

absl::StatusOr<bool> SnapshotCatalog::IsStored(const pb::EfsSnapshot& snapshot, uint32_t shards) {
  OPENEFS_ASSIGN_OR_RETURN(SnapshotCoordinator coordinator, Shards());
  return coordinator.Has(snapshot.number(), snapshot.id(), shards);
}

absl::StatusOr<pb::EfsSnapshot> SnapshotCatalog::Take(const NewSnapshot& snapshot) {
  return Take(snapshot, /*transfer=*/0);
}

absl::StatusOr<pb::EfsSnapshot> SnapshotCatalog::Take(const NewSnapshot& snapshot,
                                                      uint64_t transfer) {
  OPENEFS_ASSIGN_OR_RETURN(pb::EfsSnapshot record, RecordIntent(snapshot));
  if (record.state() == pb::EfsSnapshot::AVAILABLE) {
    OPENEFS_ASSIGN_OR_RETURN(const bool is_whole, IsStored(record));
    if (is_whole) return record;
    OPENEFS_ASSIGN_OR_RETURN(const bool is_partly_stored, IsStored(record, /*shards=*/1));
    if (is_partly_stored) OPENEFS_RETURN_IF_ERROR(Drop(record, record.number()));
    OPENEFS_RETURN_IF_ERROR(ForgetIfLost(record));
    OPENEFS_ASSIGN_OR_RETURN(record, RecordIntent(snapshot));
  }
  pb::BeginSnapshot begin;
  begin.set_uuid(record.id());
  begin.set_name(record.name());
  begin.set_created_ms(record.created_ms());
  begin.set_ends_transfer(transfer != 0);
  begin.set_transfer(transfer);
  begin.set_nonce(static_cast<uint32_t>(SystemRandom::Get()->Next64()));
  OPENEFS_ASSIGN_OR_RETURN(SnapshotCoordinator shards, Shards());
  const absl::StatusOr<pb::SnapshotRecord> stored = shards.Take(begin);
  if (!stored.ok() && !IsRefusedByShards(stored.status())) return stored.status();
  const auto conclude = [&](Draft& draft) {
    const auto current = draft.Find<pb::EfsSnapshot>(KeyOf(snapshot.id));
    if (current) record = *current;
    if (current && current->state() != pb::EfsSnapshot::CREATING) return false;
    // A record that was removed meanwhile returns, so that tend_snapshots drops the snapshot.
    record.set_state(current && stored.ok() ? pb::EfsSnapshot::AVAILABLE
                                            : pb::EfsSnapshot::DELETING);
    if (stored.ok()) {
      record.set_number(stored->number());
      // After a recovery the snapshot may be older than its record.
      record.set_name(stored->name());
      record.set_created_ms(std::min(record.created_ms(), stored->created_ms()));
    }
    draft.Put(KeyOf(snapshot.id), record);
    return true;
  };
  OPENEFS_RETURN_IF_ERROR(Decide(records_, conclude));
  if (record.state() == pb::EfsSnapshot::AVAILABLE) return record;
  return stored.ok() ? absl::UnavailableError("The snapshot took too long.") : stored.status();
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
  if (snapshot.lost.files() != 0) *fresh.mutable_lost() = snapshot.lost;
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
    if (IsWantedByUser(record)) {
      draft.PutText(efs_keys::LastDependent(account_, file_system_),
                    absl::StrCat(record.id(), "/", record.created_ms()));
    }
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
    if (snapshot.id() != id_or_name && snapshot.name() != id_or_name) continue;
    OPENEFS_ASSIGN_OR_RETURN(const bool is_stored, IsStored(snapshot, /*shards=*/1));
    if (is_stored) return snapshot;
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

absl::StatusOr<bool> SnapshotCatalog::WasDeleted(const std::string& id, uint64_t created_ms) {
  if (!IsSnapshotId(id)) return false;
  const auto record = ReadTyped<pb::EfsSnapshot>(records_, KeyOf(id));
  if (!record.ok() && !absl::IsNotFound(record.status())) return record.status();
  // The record changes first. Each shard gets the bookmark later, when it drops the snapshot.
  const bool is_deleting = record.ok() && record->state() == pb::EfsSnapshot::DELETING &&
                           record->origin() == pb::EfsSnapshot::REPLICATION &&
                           record->created_ms() == created_ms;
  OPENEFS_ASSIGN_OR_RETURN(SnapshotCoordinator shards, Shards());
  return shards.HasOrHad(is_deleting ? record->number() : 0, id, SnapshotBookmark(id, created_ms));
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
  OPENEFS_ASSIGN_OR_RETURN(const bool is_stored, IsStored(record));
  if (!is_stored) return MissingSnapshot(id);
  return record;
}

absl::StatusOr<pb::EfsSnapshot> SnapshotCatalog::HoldIn(Draft& draft, const std::string& id,
                                                        const std::string& holder) const {
  auto record = draft.Find<pb::EfsSnapshot>(KeyOf(id));
  OPENEFS_RETURN_IF_ERROR(draft.status());
  if (!record || record->state() != pb::EfsSnapshot::AVAILABLE) return MissingSnapshot(id);
  if (record->holds_size() >= kMaxSnapshotHolds && !record->holds().contains(holder)) {
    return absl::ResourceExhaustedError(
        absl::StrCat("Snapshot '", id, "' has ", kMaxSnapshotHolds, " holds and running copies."));
  }
  SetHold({holder}, /*now_ms=*/0, &*record);
  draft.Put(KeyOf(id), *record);
  return *std::move(record);
}

bool SnapshotCatalog::ReleaseIn(Draft& draft, const std::string& id,
                                const std::string& holder) const {
  auto record = draft.Find<pb::EfsSnapshot>(KeyOf(id));
  if (!record || record->mutable_holds()->erase(holder) == 0) return false;
  draft.Put(KeyOf(id), *record);
  return true;
}

absl::Status SnapshotCatalog::Release(const std::string& id, const std::string& holder) {
  return Decide(records_, [&](Draft& draft) { return ReleaseIn(draft, id, holder); });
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

absl::Status SnapshotCatalog::Drop(const pb::EfsSnapshot& snapshot, uint64_t number) {
  const bool may_be_base =
      snapshot.origin() == pb::EfsSnapshot::REPLICATION && !snapshot.holds().empty();
  OPENEFS_ASSIGN_OR_RETURN(SnapshotCoordinator shards, Shards());
  return shards.Drop(number,
                     may_be_base ? SnapshotBookmark(snapshot.id(), snapshot.created_ms()) : 0);
}

absl::Status SnapshotCatalog::Adopt(const pb::SnapshotRecord& stored) {
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t now_ms, ClusterTimeMs(*client_, signal_));
  pb::EfsSnapshot record;
  record.set_id(stored.uuid());
  record.set_account(account_);
  record.set_file_system(file_system_);
  record.set_name(stored.name());
  record.set_state(pb::EfsSnapshot::AVAILABLE);
  record.set_origin(pb::EfsSnapshot::RECOVERED);
  record.set_number(stored.number());
  record.set_created_ms(stored.created_ms());
  if (record.name().empty()) SetHold({"recovery", kAdoptedHoldMs, /*weak=*/true}, now_ms, &record);
  bool is_new = false;
  const auto add = [&](Draft& draft) {
    is_new = !draft.Find<pb::EfsSnapshot>(KeyOf(record.id())).has_value();
    draft.Put(KeyOf(record.id()), record);
    return is_new;
  };
  OPENEFS_RETURN_IF_ERROR(Decide(records_, add));
  if (is_new) {
    Log(LogLevel::kWarning, "control.snapshots.adopted",
        {{"file_system", file_system_}, {"snapshot", record.id()}});
  }
  return absl::OkStatus();
}

absl::Status SnapshotCatalog::Keep(const pb::SnapshotRecord& stored, const std::string& prefix) {
  constexpr size_t kIdDigitsInName = 4;
  const std::string name =
      !stored.name().empty()
          ? stored.name()
          : absl::StrCat(DatedSnapshotName(prefix, stored.created_ms()), "-",
                         stored.uuid().substr(kSnapshotIdPrefix.size(), kIdDigitsInName));
  OPENEFS_RETURN_IF_ERROR(Adopt(stored));
  const auto keep = [&](Draft& draft) {
    auto record = draft.Find<pb::EfsSnapshot>(KeyOf(stored.uuid()));
    if (!record) return MissingSnapshot(stored.uuid());
    record->set_state(pb::EfsSnapshot::AVAILABLE);
    record->set_number(stored.number());
    record->set_name(name);
    record->clear_expires_ms();
    draft.Put(KeyOf(stored.uuid()), *record);
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(DecideOrFail(records_, keep));
  OPENEFS_ASSIGN_OR_RETURN(SnapshotCoordinator shards, Shards());
  return shards.Name(stored.number(), name);
}

absl::Status SnapshotCatalog::ForgetIfLost(const pb::EfsSnapshot& snapshot) {
  const auto is_stored = IsStored(snapshot, /*shards=*/1);
  if (!is_stored.ok() || *is_stored) return is_stored.status();
  return Decide(records_, [&](Draft& draft) {
    const auto current = draft.Find<pb::EfsSnapshot>(KeyOf(snapshot.id()));
    draft.Remove(KeyOf(snapshot.id()));
    return current && current->number() == snapshot.number();
  });
}

}  // namespace openefs::control
