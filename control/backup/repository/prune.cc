// Why no lock is needed: the store is listed while no backup runs. A later backup refers only to
// packs that are not in the listing, and to chunks of its base, which is a listed point or descends
// from one. So a listed chunk that no listed point refers to is dead for good.
//
// A backup that the records do not know may still resume, on a clone or from an old disk image. It
// finds its marker gone and starts again. If it had published before that, its point is listed.
#include "control/backup/repository/prune.h"

#include <algorithm>
#include <atomic>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/task_group.h"
#include "control/backup/repository/chunk_marker.h"
#include "control/backup/repository/encoding.h"
#include "control/backup/repository/marker_set.h"
#include "control/backup/repository/proven_points.h"

namespace openefs::control {
namespace {

// Each takes about twice the memory of a pack.
constexpr int kParallelRewrites = 4;

absl::Status BackupsAreChanging(const std::string& file_system) {
  return absl::AbortedError("the backups of " + file_system + " are changing");
}

// Returns the trees of the suspended backups that no earlier prune has revoked.
absl::StatusOr<std::vector<pb::TreeEntry>> RevokeBackups(
    const MarkerSet& markers, const std::set<std::string>& listed,
    const std::vector<pb::BackupCheckpoint>& suspended) {
  std::vector<pb::TreeEntry> trees;
  std::set<std::string> revoked = listed;
  for (const pb::BackupCheckpoint& checkpoint : suspended) {
    const std::string& spared = SparedMarker(checkpoint);
    if (!listed.contains(spared)) {
      if (spared.empty() || !listed.contains(checkpoint.marker())) continue;
      const absl::Status added = markers.Add(spared);
      if (absl::IsResourceExhausted(added)) continue;  // a full store needs the prune more
      OPENEFS_RETURN_IF_ERROR(added);
    }
    revoked.erase(spared);
    trees.push_back(checkpoint.root());
  }
  OPENEFS_RETURN_IF_ERROR(markers.Remove(revoked));
  return trees;
}

// A point counts if either the store or the cluster knows it.
absl::Status MarkPlannedTrees(const Repository& repository, const PrunePlan& plan,
                              ChunkMarker& marker) {
  std::set<std::string> points = plan.listed_points;
  points.insert(plan.recorded_points.begin(), plan.recorded_points.end());
  for (const std::string& id : points) {
    const auto manifest = repository.ReadManifest({plan.file_system, id});
    const absl::Status marked =
        manifest.ok() ? marker.MarkTree(manifest->root()) : manifest.status();
    if (!marked.ok())
      return {marked.code(), absl::StrCat("recovery point ", id, ": ", marked.message())};
  }
  for (const pb::TreeEntry& root : plan.suspended_trees)
    OPENEFS_RETURN_IF_ERROR(marker.MarkTree(root));
  return absl::OkStatus();
}

absl::Status DeleteUnmarked(ObjectStore& store, const PrunePlan& plan, const ChunkMarker& marker,
                            PruneResult& result) {
  std::vector<std::string> names;
  for (const auto& [id, bytes] : plan.packs.bytes) {
    if (marker.IsDead(id)) names.push_back(PackName(plan.file_system, id));
  }
  result.deleted_packs = names.size();
  for (const std::string& id : plan.packs.damaged) {
    if (marker.IsDead(id)) names.push_back(DamageRecordName(plan.file_system, id));
  }
  OPENEFS_RETURN_IF_ERROR(RunInParallel(names.size(), kParallelSmallRequests,
                                        [&](size_t i) { return store.Delete(names[i]); }));
  return store.RemoveAbandonedUploads();
}

bool IsMostlyDead(const PackOffsets& offsets, const std::vector<bool>& live) {
  uint64_t live_bytes = 0;
  for (size_t i = 0; i < live.size() && i + 1 < offsets.size(); ++i) {
    if (live[i]) live_bytes += offsets[i + 1] - offsets[i];
  }
  return 2 * live_bytes < offsets.back() - offsets.front();
}

// Authenticates each surviving chunk, so that a bad read never replaces a good pack. A later plan
// may have dropped chunks that are live in this one.
absl::Status RewritePack(ObjectStore& store, const Pack& pack, const std::vector<bool>& live) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string bytes, pack.Read(0, kMaxObjectBytes));
  OPENEFS_ASSIGN_OR_RETURN(const PackOffsets offsets, DecodePackTable(bytes));
  std::vector<std::string> chunks(std::min(live.size(), offsets.size() - 1));
  if (offsets[chunks.size()] > bytes.size()) return absl::DataLossError("truncated");
  for (size_t i = 0; i < chunks.size(); ++i) {
    if (!live[i] || offsets[i] == offsets[i + 1]) continue;
    chunks[i] = bytes.substr(offsets[i], offsets[i + 1] - offsets[i]);
    OPENEFS_RETURN_IF_ERROR(pack.OpenChunk(i, chunks[i]).status());
  }
  return store.Put(pack.name(), EncodePack(chunks));
}

// The listed sizes show which packs may be mostly dead. No other pack is read.
absl::Status RewriteSparsePacks(const Repository& repository, const PrunePlan& plan,
                                const ChunkMarker& marker, PruneResult& result) {
  const ChunkMarker::Marks& marks = marker.marks();
  std::atomic<uint64_t> rewritten = 0;
  std::atomic<uint64_t> damaged = 0;
  std::vector<std::string> candidates;
  for (const auto& [id, marked] : marks) {
    if (!plan.packs.IsHealthy(id, marked.bytes)) {
      ++damaged;
    } else if (!marker.IsSpared(id) &&
               2 * marked.bytes + PackTableBytes(marked.live.size()) < plan.packs.bytes.at(id)) {
      candidates.push_back(id);
    }
  }
  const auto rewrite_if_sparse = [&](const std::string& id) -> absl::Status {
    const Pack pack(repository, plan.file_system, id);
    OPENEFS_ASSIGN_OR_RETURN(const PackOffsets offsets, pack.ReadTable());
    if (!IsMostlyDead(offsets, marks.at(id).live)) return absl::OkStatus();
    OPENEFS_RETURN_IF_ERROR(RewritePack(repository.store(), pack, marks.at(id).live));
    ++rewritten;
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(RunInParallel(candidates.size(), kParallelRewrites, [&](size_t i) {
    absl::Status status = rewrite_if_sparse(candidates[i]);
    if (!absl::IsDataLoss(status)) return status;
    ++damaged;
    return RecordDamagedPacks(repository, plan.file_system, {candidates[i]});
  }));
  result.rewritten_packs = rewritten;
  result.damaged_packs = damaged;
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<PrunePlan> PlanPrune(const Repository& repository, const std::string& file_system,
                                    ReadBackupActivityFn read_activity,
                                    const std::vector<pb::BackupCheckpoint>& suspended) {
  OPENEFS_ASSIGN_OR_RETURN(const BackupActivity before, read_activity());
  if (before.running) return BackupsAreChanging(file_system);
  const auto check_unchanged = [&]() -> absl::Status {
    OPENEFS_ASSIGN_OR_RETURN(const BackupActivity now, read_activity());
    return now == before ? absl::OkStatus() : BackupsAreChanging(file_system);
  };
  PrunePlan plan;
  plan.file_system = file_system;
  plan.recorded_points = before.points;
  OPENEFS_ASSIGN_OR_RETURN(plan.packs, ListPacks(repository, file_system));
  const MarkerSet markers = BackupMarkers(repository, file_system);
  OPENEFS_ASSIGN_OR_RETURN(const std::set<std::string> begun, markers.List());
  OPENEFS_RETURN_IF_ERROR(check_unchanged());  // spares a backup that has just begun
  OPENEFS_ASSIGN_OR_RETURN(plan.suspended_trees, RevokeBackups(markers, begun, suspended));
  OPENEFS_ASSIGN_OR_RETURN(plan.listed_points, ListProvenPoints(repository, file_system));
  // A writer announces itself before it checks its marker, so one of the two sees the other.
  OPENEFS_RETURN_IF_ERROR(check_unchanged());
  return plan;
}

absl::StatusOr<PruneResult> Sweep(const Repository& repository, const PrunePlan& plan) {
  ChunkMarker marker(repository, plan.file_system);
  const absl::Status marked = MarkPlannedTrees(repository, plan, marker);
  if (absl::IsNotFound(marked) || absl::IsDataLoss(marked)) {
    // A point that was deleted meanwhile looks like damage.
    OPENEFS_ASSIGN_OR_RETURN(const auto points, ListProvenPoints(repository, plan.file_system));
    return std::ranges::includes(points, plan.listed_points) ? absl::DataLossError(marked.message())
                                                             : BackupsAreChanging(plan.file_system);
  }
  OPENEFS_RETURN_IF_ERROR(marked);
  OPENEFS_RETURN_IF_ERROR(marker.CheckAgainstIndexes());
  // Deletes first, because a full store has no room for a rewrite.
  PruneResult result;
  OPENEFS_RETURN_IF_ERROR(DeleteUnmarked(repository.store(), plan, marker, result));
  OPENEFS_RETURN_IF_ERROR(RewriteSparsePacks(repository, plan, marker, result));
  return result;
}

absl::StatusOr<PruneResult> Prune(const Repository& repository, const std::string& file_system,
                                  ReadBackupActivityFn read_activity) {
  OPENEFS_ASSIGN_OR_RETURN(const PrunePlan plan, PlanPrune(repository, file_system, read_activity));
  return Sweep(repository, plan);
}

}  // namespace openefs::control
