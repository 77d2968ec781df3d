// Settling: a file system that was asked for gets its namespace, one that is deleted loses its
// files, then its records. What the API wrote down is all there is to go by, so any process may
// carry it on from wherever another one stopped. File systems that were made without the API get
// records too, so that the API knows all of them.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "control/cluster/repair/define_groups.h"
#include "control/core/records/draft.h"
#include "control/core/records/follow_records.h"
#include "control/core/records/system_client.h"
#include "control/core/records/typed_records.h"
#include "control/core/resources/file_system_count.h"
#include "control/core/resources/mount_target_removal.h"
#include "control/core/resources/security_groups.h"
#include "control/core/scheduler/job.h"
#include "control/core/scheduler/stopped_jobs.h"
#include "control/file_systems/provisioning/adopt_file_systems.h"
#include "control/file_systems/provisioning/jobs.h"
#include "control/file_systems/provisioning/namespaces.h"
#include "control/file_systems/provisioning/root_mode.h"
#include "metadata/client/record_store.h"
#include "proto/efs.pb.h"
#include "proto/efs_keys.h"
#include "proto/home_directory_keys.h"

namespace openefs::control {
namespace {

// Clients look every few seconds whether their file system is there; people are less patient.
constexpr int64_t kIntervalMs = 500;

class SettleFileSystemsJob final : public Job {
 public:
  const char* name() const override { return "settle_file_systems"; }
  int64_t interval_ms() const override { return kIntervalMs; }
  absl::StatusOr<RoundEnd> RunRound(JobContext& context) override;

 private:
  absl::Status Follow(metadata::RecordStore& records);
  void Note(const metadata::Record& record);

  absl::Status AdoptMissing(JobContext& context, metadata::RecordStore& records);
  absl::StatusOr<bool> Settle(JobContext& context, Namespaces& namespaces,
                              metadata::RecordStore& records, const std::string& key);

  uint64_t revision_ = UINT64_MAX;  // up to which changes of records are known
  std::set<std::string> known_;     // ids of file systems that have a record
  std::set<std::string> open_;      // keys of those that are not as they shall be
};

bool IsId(const std::string& name) {
  constexpr size_t kIdLength = 20;  // "fs-" and 17 hex digits
  return name.size() == kIdLength && absl::StartsWith(name, "fs-") &&
         name.find_first_not_of("0123456789abcdef", 3) == std::string::npos;
}

// ---- creating

// One Zone file systems need the placement groups of their zone before anybody writes. INTERNAL:
// those cannot be made.
absl::Status MakePool(JobContext& context, const std::string& zone) {
  if (zone.empty()) return absl::OkStatus();
  const auto state = GetClusterState(context.metadata, context.signal);
  if (!state.ok()) return state.status();
  const absl::Status defined =
      DefinePlacementGroups(context.metadata, *state, {.zone = zone}, context.signal);
  const bool refused = absl::IsInvalidArgument(defined) || absl::IsFailedPrecondition(defined);
  return refused ? absl::InternalError(defined.message()) : defined;
}

// Whoever waits for it hears that it does not come, instead of waiting for ever. It is tried again
// all the same: what was in the way may go.
absl::Status NoteRefused(metadata::RecordStore& records, const std::string& key) {
  return Decide(records, [&](Draft& draft) {
    auto file_system = draft.Find<pb::EfsFileSystem>(key);
    if (!file_system || file_system->state() != pb::EFS_CREATING) return false;
    file_system->set_state(pb::EFS_ERROR);
    draft.Put(key, *file_system);
    return true;
  });
}

// ---- deleting

// None is added meanwhile: a file system that is being deleted takes no more.
absl::Status RemoveAccessPoints(metadata::RecordStore& records, const std::string& id) {
  const std::string index = efs_keys::AccessPointsOf(id);
  while (true) {
    // Each has its record, its place in the index and its token.
    const auto page = records.List(index, "", 20);
    if (!page.ok() || page->records.empty()) return page.status();
    const absl::Status removed = Decide(records, [&](Draft& draft) {
      for (const metadata::Record& entry : page->records) {
        const auto access_point = draft.Find<pb::EfsAccessPoint>(entry.value);
        draft.Remove(entry.key);
        if (!access_point) continue;
        draft.Remove(entry.value);
        draft.Remove(efs_keys::ClientToken(access_point->account(), access_point->client_token()));
      }
      return true;
    });
    if (!removed.ok()) return removed;
  }
}

absl::StatusOr<bool> Delete(JobContext& context, metadata::RecordStore& records,
                            const std::string& key, const pb::EfsFileSystem& file_system) {
  const auto is_unreachable = RemoveSomeMountTargets(records, file_system.id(),
                                                     static_cast<uint64_t>(context.clock.WallMs()));
  if (!is_unreachable.ok() || !*is_unreachable) return is_unreachable;
  const auto gone =
      Namespaces(&context.metadata, context.signal, context.cluster).Remove(file_system.id());
  if (!gone.ok() || !*gone) return gone;
  OPENEFS_RETURN_IF_ERROR(RemoveRecordsUnder(
      records, efs_keys::SnapshotRecordsOf(file_system.account(), file_system.id())));
  OPENEFS_RETURN_IF_ERROR(RemoveRecordsUnder(records, efs_keys::SyncHistoryOf(file_system.id())));
  OPENEFS_RETURN_IF_ERROR(ResumeJobsOf(records, file_system.id()));
  absl::Status removed = RemoveAccessPoints(records, file_system.id());
  if (!removed.ok()) return removed;
  removed = Decide(records, [&](Draft& draft) {
    // Its token may be another one's by now.
    if (!draft.Find<pb::EfsFileSystem>(key)) return false;
    draft.Remove(key);
    draft.Remove(efs_keys::KeyChange(file_system.id()));
    draft.Remove(home_directory_keys::DefaultQuotaGaps(file_system.account(), file_system.id()));
    draft.Remove(home_directory_keys::FullQuotas(file_system.account(), file_system.id()));
    draft.Remove(efs_keys::CreationToken(file_system.account(), file_system.creation_token()));
    const std::string own_group = OwnSecurityGroupId(file_system.id());
    if (const auto group = FindSecurityGroup(draft, file_system.account(), own_group))
      RemoveUnusedSecurityGroup(draft, *group);
    ChangeFileSystemCount(draft, file_system.account(), -1, file_system.shards());
    return true;
  });
  if (!removed.ok()) return removed;
  return true;
}

// ---- file systems without a record

bool IsMissing(const pb::FileSystem& file_system, const std::set<std::string>& known) {
  return IsId(file_system.name()) && !known.contains(file_system.name());
}

// ---- the round

void SettleFileSystemsJob::Note(const metadata::Record& record) {
  const std::string id = record.key.substr(record.key.rfind('/') + 1);
  open_.erase(record.key);
  known_.erase(id);
  pb::EfsFileSystem file_system;
  if (record.revision == 0 || !file_system.ParseFromString(record.value)) return;
  known_.insert(id);
  const bool awaits_restore = file_system.restoring() && file_system.fs_id() != 0 &&
                              file_system.state() == pb::EFS_CREATING;
  const bool is_failed_copy =
      file_system.state() == pb::EFS_ERROR && !file_system.origin().failure().empty();
  if (file_system.state() != pb::EFS_AVAILABLE && !awaits_restore && !is_failed_copy)
    open_.insert(record.key);
}

absl::Status SettleFileSystemsJob::Follow(metadata::RecordStore& records) {
  const auto forget_all = [this] {
    known_.clear();
    open_.clear();
  };
  return FollowRecords(records, efs_keys::AllFileSystems(), &revision_, forget_all,
                       [this](const metadata::Record& record) { Note(record); });
}

// Once in a cluster's life: what has no record later was left by somebody who was too late, and is
// nobody's. A record comes before its file system and goes after it. So one that was there before
// the records were read, is there still, and has no record, never had one.
absl::Status SettleFileSystemsJob::AdoptMissing(JobContext& context,
                                                metadata::RecordStore& records) {
  const auto& all = context.cluster->file_systems();
  if (std::none_of(all.begin(), all.end(),
                   [this](const auto& each) { return IsMissing(each, known_); })) {
    return absl::OkStatus();
  }
  const auto first = records.Read(efs_keys::FirstFileSystem());
  if (!first.ok() || first->revision != 0) return first.status();
  const auto state = GetClusterState(context.metadata, context.signal);
  if (!state.ok()) return state.status();
  std::vector<pb::FileSystem> missing;
  for (const pb::FileSystem& file_system : state->file_systems()) {
    const bool before = std::any_of(all.begin(), all.end(), [&](const auto& each) {
      return each.fs_id() == file_system.fs_id();
    });
    if (before && IsMissing(file_system, known_)) missing.push_back(file_system);
  }
  return AdoptFileSystems(records, missing);
}

absl::StatusOr<bool> SettleFileSystemsJob::Settle(JobContext& context, Namespaces& namespaces,
                                                  metadata::RecordStore& records,
                                                  const std::string& key) {
  const auto record = records.Read(key);
  if (!record.ok()) return record.status();
  pb::EfsFileSystem file_system;
  if (record->revision == 0 || !file_system.ParseFromString(record->value)) return true;
  if (file_system.state() == pb::EFS_DELETING) {
    JobGuard guard(records, name(), file_system.id());
    return guard.Run([&] { return Delete(context, records, key, file_system); });
  }
  absl::Status done = MakePool(context, file_system.zone());
  if (done.ok())
    done = namespaces
               .Complete(key, file_system.id(),
                         std::max(file_system.metadata_replicas(), kUsualReplicas),
                         std::max(file_system.shards(), 1u), RootModeOf(file_system))
               .status();
  if (done.ok()) return true;
  const absl::Status noted = absl::IsInternal(done) ? NoteRefused(records, key) : absl::OkStatus();
  return noted.ok() ? done : noted;
}

absl::StatusOr<RoundEnd> SettleFileSystemsJob::RunRound(JobContext& context) {
  metadata::RecordStore records(&context.metadata, context.signal);
  const absl::Status followed = Follow(records);
  if (!followed.ok()) return followed;
  const absl::Status adopted = AdoptMissing(context, records);
  if (!adopted.ok()) return adopted;
  Namespaces namespaces(&context.metadata, context.signal, context.cluster);
  absl::Status failure;  // one that cannot be settled holds up no other
  size_t stopped = 0;
  for (const std::string& key : std::vector<std::string>(open_.begin(), open_.end())) {
    const absl::StatusOr<bool> settled = Settle(context, namespaces, records, key);
    if (context.signal->Stopped()) return absl::CancelledError("stopping");
    context.items.Add(settled.ok() && *settled ? 1 : 0);
    if (IsViolation(settled.status())) {
      ++stopped;
    } else if (!settled.ok()) {
      failure = absl::Status(settled.status().code(),
                             key + ": " + std::string(settled.status().message()));
    }
  }
  if (!failure.ok()) return failure;
  // Changes are noted at the next look.
  return open_.size() == stopped ? RoundEnd::kIdle : RoundEnd::kMore;
}

}  // namespace

std::unique_ptr<Job> MakeSettleFileSystemsJob() { return std::make_unique<SettleFileSystemsJob>(); }

}  // namespace openefs::control
