// The snapshots of one file system as users and jobs know them: ids, names, expiry and holds. A
// record precedes its snapshot in the shards and outlives it, so that the job tend_snapshots can
// finish whatever a crash interrupts. After a recovery the two can disagree, and then the shards
// are right.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/stop_signal.h"
#include "control/cluster/groups/snapshot_coordinator.h"
#include "control/core/records/draft.h"
#include "metadata/client/metadata_client.h"
#include "metadata/client/record_store.h"
#include "proto/snapshot_catalog.pb.h"

namespace openefs::control {

// Keeps a snapshot from expiring and from being deleted, except with its file system.
struct SnapshotHold {
  std::string holder;   // such as "backup/VAULT"; empty: no hold
  uint64_t for_ms = 0;  // 0: until it is released
  bool weak = false;    // it only saves work later, so a user may still delete the snapshot
};

// Begins the holders that users name.
inline constexpr char kUserHolderPrefix[] = "user/";

struct NewSnapshot {
  std::string id;         // from SnapshotIdFor
  std::string name = {};  // under `.snapshot`; empty: hidden, and deleted with its last hold
  pb::EfsSnapshot::Origin origin = pb::EfsSnapshot::MANUAL;
  SnapshotHold hold = {};
  uint64_t retain_ms = 0;  // of a named one; 0: until it is deleted
  std::string schedule = {};
  uint64_t created_ms = 0;  // a replica's has its source's time; 0: now
  pb::LostData lost = {};
};

// Equal seeds give equal ids, so a job that derives the seed from its record can repeat a step.
std::string SnapshotIdFor(std::string_view seed);
// Names the content of an AVAILABLE snapshot, for use outside the cluster. Its id does not: a
// cluster that went back in time can take a snapshot with the same id again.
std::string SnapshotUuid(const pb::EfsSnapshot& snapshot);
bool IsSnapshotId(std::string_view text);
// "PREFIX-2026-12-31-235900", in UTC.
std::string DatedSnapshotName(const std::string& prefix, uint64_t time_ms);

// Whether a user has taken or holds it, rather than a schedule or a job.
bool IsWantedByUser(const pb::EfsSnapshot& snapshot);

// Stays in the shards when a replication's snapshot is dropped while it may still be a base.
uint64_t SnapshotBookmark(const std::string& id, uint64_t created_ms);

// Calls block, and all of them can be repeated. Cheap to construct.
class SnapshotCatalog {
 public:
  SnapshotCatalog(metadata::MetadataClient* client, std::shared_ptr<StopSignal> signal,
                  std::string account, std::string file_system);

  // Returns the snapshot with this id, AVAILABLE, and takes it first if there is none. If the
  // shards have lost it, it is taken again and has another SnapshotUuid.
  //   NOT_FOUND           The file system does not exist or is being deleted.
  //   ALREADY_EXISTS      Another snapshot has the name.
  //   RESOURCE_EXHAUSTED  Too many snapshots, or the metadata disks are full.
  // Anything else is worth another attempt.
  absl::StatusOr<pb::EfsSnapshot> Take(const NewSnapshot& snapshot);

  // The same for the running transfer with this number, which keeps all other snapshots waiting.
  absl::StatusOr<pb::EfsSnapshot> Take(const NewSnapshot& snapshot, uint64_t transfer);

  // By id or by name. NOT_FOUND unless it is AVAILABLE and shard 0 has it.
  absl::StatusOr<pb::EfsSnapshot> Find(const std::string& id_or_name);
  // In any state, oldest first.
  absl::StatusOr<std::vector<pb::EfsSnapshot>> List();

  // Whether a replication's snapshot is in the history of all shards, although it is deleted or
  // being deleted.
  absl::StatusOr<bool> WasDeleted(const std::string& id, uint64_t created_ms);

  // Adds or replaces the holder's hold. NOT_FOUND unless the snapshot is AVAILABLE in all shards.
  absl::StatusOr<pb::EfsSnapshot> Hold(const std::string& id, const SnapshotHold& hold);
  // The same as a part of the caller's transaction, without an expiry. The shards are not asked.
  absl::StatusOr<pb::EfsSnapshot> HoldIn(Draft& draft, const std::string& id,
                                         const std::string& holder) const;
  // False: the snapshot or the hold is gone.
  bool ReleaseIn(Draft& draft, const std::string& id, const std::string& holder) const;
  // OK also if the snapshot or the hold is gone.
  absl::Status Release(const std::string& id, const std::string& holder);
  // Releases the holder's holds on all snapshots but those with the ids `except`.
  absl::Status ReleaseAll(const std::string& holder, const std::vector<std::string>& except = {});

  // tend_snapshots frees the space. FAILED_PRECONDITION: it has a hold that is not weak.
  absl::Status Delete(const std::string& id);

  // Drops a snapshot from the shards whose record is DELETING.
  absl::Status Drop(const pb::EfsSnapshot& snapshot, uint64_t number);

  // Gives a snapshot of the shards a record, unless it has one. A hidden one is held for 35 days.
  absl::Status Adopt(const pb::SnapshotRecord& stored);
  // Keeps a pinned snapshot until a user deletes it. A hidden one gets a name with `prefix`.
  absl::Status Keep(const pb::SnapshotRecord& stored, const std::string& prefix);
  // Removes an AVAILABLE record if shard 0 does not have its snapshot.
  absl::Status ForgetIfLost(const pb::EfsSnapshot& snapshot);

 private:
  absl::StatusOr<SnapshotCoordinator> Shards();
  absl::StatusOr<bool> IsStored(const pb::EfsSnapshot& snapshot, uint32_t shards = UINT32_MAX);
  std::string KeyOf(const std::string& id) const;
  absl::StatusOr<pb::EfsSnapshot> RecordIntent(const NewSnapshot& snapshot);

  metadata::MetadataClient* const client_;
  const std::shared_ptr<StopSignal> signal_;
  const std::string account_;
  const std::string file_system_;
  metadata::RecordStore records_;
};

}  // namespace openefs::control
