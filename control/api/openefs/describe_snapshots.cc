#include <map>
#include <utility>

#include "control/api/efs/errors.h"
#include "control/api/efs/resources.h"
#include "control/api/openefs/actions.h"
#include "control/api/openefs/snapshots.h"

namespace openefs::control::api {

// Oldest first, in one page. The sizes are missing while a shard is away.
ApiResult DescribeSnapshots(const efs::Call& call) {
  const std::string id = call.input.Text("FileSystemId");
  const auto file_system = efs::FindFileSystem(call, id);
  if (!file_system) return efs::FileSystemNotFound(id);
  const auto all = CatalogOf(call, *file_system).List();
  if (!all.ok()) return SnapshotError(all.status());

  boost::json::object body;
  std::map<uint64_t, int64_t> bytes_by_number;
  absl::StatusOr<pb::SnapshotsResult> stored = pb::SnapshotsResult();
  if (!all->empty()) stored = CoordinatorOf(call, *file_system).ListWithBytes();
  if (stored.ok()) {
    int64_t total_bytes = 0;
    for (const pb::SnapshotRecord& snapshot : stored->snapshots()) {
      bytes_by_number[snapshot.number()] = snapshot.bytes();
      total_bytes += snapshot.bytes();
    }
    body["SizeInBytes"] = total_bytes;
  }

  const std::string wanted = call.input.Text("SnapshotId");
  boost::json::array& listed = body["Snapshots"].emplace_array();
  for (const pb::EfsSnapshot& snapshot : *all) {
    if (!wanted.empty() && wanted != snapshot.id() && wanted != snapshot.name()) continue;
    const bool was_refused =
        snapshot.state() == pb::EfsSnapshot::DELETING && snapshot.number() == 0;
    if (was_refused) continue;
    boost::json::object description = SnapshotDescription(snapshot);
    if (stored.ok()) description["SizeInBytes"] = bytes_by_number[snapshot.number()];
    listed.emplace_back(std::move(description));
  }
  if (!wanted.empty() && listed.empty()) {
    return SnapshotError(absl::NotFoundError("Snapshot '" + wanted + "' does not exist."));
  }
  return efs::Reply(200, std::move(body));
}

}  // namespace openefs::control::api
