// Why no lock is needed: the store is listed while no backup runs. A later backup refers only to
// packs that are not in the listing, and to chunks of its base, which is a listed point or descends
// from one. So a listed chunk that no listed point refers to is dead for good.
#include "control/repository/prune.h"

#include <algorithm>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/return_if_error.h"
#include "control/repository/chunk_marker.h"
#include "control/repository/encoding.h"

namespace openefs::control {
namespace {

struct StoreListing {
  std::vector<std::string> packs;  // ids
  std::set<std::string> points;
};

// Objects with other names are not ours, and stay.
absl::StatusOr<StoreListing> ListStore(const Repository& repository,
                                       const std::string& file_system) {
  StoreListing listing;
  const std::string prefix = PackPrefix(file_system);
  const auto collect = [&](const std::string& name) {
    const std::string hex = name.substr(prefix.size());
    if (hex.size() == 2 * kPackIdBytes && hex.find_first_not_of("0123456789abcdef") == hex.npos) {
      listing.packs.push_back(absl::HexStringToBytes(hex));
    }
    return absl::OkStatus();
  };
  OPENEFS_RETURN_IF_ERROR(repository.store().List(prefix, collect));
  const absl::StatusOr<std::vector<PointName>> points = repository.ListPoints(file_system);
  if (!points.ok()) return points.status();
  for (const PointName& point : *points) listing.points.insert(point.id);
  return listing;
}

bool IsMostlyDead(const PackOffsets& offsets, const std::vector<bool>& live) {
  uint64_t live_bytes = 0;
  for (size_t i = 0; i < live.size() && i + 1 < offsets.size(); ++i) {
    if (live[i]) live_bytes += offsets[i + 1] - offsets[i];
  }
  return 2 * live_bytes < offsets.back() - offsets.front();
}

// Authenticates each surviving chunk, so that a bad read never replaces a good pack.
absl::Status RewritePack(ObjectStore& store, const Pack& pack, const std::vector<bool>& live) {
  const absl::StatusOr<std::string> bytes = pack.Read(0, kMaxObjectBytes);
  if (!bytes.ok()) return bytes.status();
  const absl::StatusOr<PackOffsets> offsets = DecodePackTable(*bytes);
  if (!offsets.ok()) return InObject(pack.name(), offsets.status());
  if (live.size() >= offsets->size() || (*offsets)[live.size()] > bytes->size()) {
    return InObject(pack.name(), absl::DataLossError("truncated"));
  }
  std::vector<std::string> chunks(live.size());
  for (size_t i = 0; i < live.size(); ++i) {
    if (!live[i]) continue;
    chunks[i] = bytes->substr((*offsets)[i], (*offsets)[i + 1] - (*offsets)[i]);
    OPENEFS_RETURN_IF_ERROR(pack.OpenChunk(i, chunks[i]).status());
  }
  return store.Put(pack.name(), EncodePack(chunks));
}

// Deletes before it rewrites, because a full store has no room for a rewrite.
absl::StatusOr<PruneResult> MarkAndSweep(const Repository& repository,
                                         const std::string& file_system,
                                         const StoreListing& listing) {
  ChunkMarker marker(repository, file_system, {});
  for (const std::string& id : listing.points) {
    const absl::StatusOr<pb::BackupManifest> manifest = repository.ReadManifest({file_system, id});
    const absl::Status marked =
        manifest.ok() ? marker.MarkTree(manifest->root()) : manifest.status();
    if (!marked.ok())
      return absl::Status(marked.code(),
                          absl::StrCat("recovery point ", id, ": ", marked.message()));
  }
  PruneResult result;
  for (const std::string& id : listing.packs) {
    if (marker.marks().contains(id)) continue;
    OPENEFS_RETURN_IF_ERROR(repository.store().Delete(Pack(repository, file_system, id).name()));
    ++result.deleted_packs;
  }
  OPENEFS_RETURN_IF_ERROR(repository.store().RemoveAbandonedUploads());
  for (const auto& [id, live] : marker.marks()) {
    const Pack pack(repository, file_system, id);
    const absl::StatusOr<PackOffsets> offsets = pack.ReadTable();
    if (!offsets.ok()) return offsets.status();
    if (!IsMostlyDead(*offsets, live)) continue;
    OPENEFS_RETURN_IF_ERROR(RewritePack(repository.store(), pack, live));
    ++result.rewritten_packs;
  }
  return result;
}

}  // namespace

absl::StatusOr<PruneResult> Prune(
    const Repository& repository, const std::string& file_system,
    absl::FunctionRef<absl::StatusOr<BackupActivity>()> read_activity) {
  const absl::Status busy = absl::AbortedError("the backups of " + file_system + " are changing");
  const absl::StatusOr<BackupActivity> before = read_activity();
  if (!before.ok()) return before.status();
  if (before->running) return busy;
  absl::StatusOr<StoreListing> listing = ListStore(repository, file_system);
  if (!listing.ok()) return listing.status();
  absl::StatusOr<BackupActivity> now = read_activity();
  if (!now.ok()) return now.status();
  if (*now != *before) return busy;

  // A point counts if either the store or the cluster knows it.
  const std::set<std::string> listed_points = listing->points;
  listing->points.insert(before->points.begin(), before->points.end());
  absl::StatusOr<PruneResult> result = MarkAndSweep(repository, file_system, *listing);
  if (!absl::IsNotFound(result.status()) && !absl::IsDataLoss(result.status())) return result;

  // A point that was deleted meanwhile looks like damage.
  listing = ListStore(repository, file_system);
  if (!listing.ok()) return listing.status();
  if (!std::ranges::includes(listing->points, listed_points)) return busy;
  return absl::DataLossError(result.status().message());
}

}  // namespace openefs::control
