#include "replication/node/rebuild/erase_replica.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/files.h"
#include "replication/node/snapshot/snapshot_files.h"

namespace openefs::replication {
namespace {

// They would keep an old root key in use for ever.
absl::Status RemoveFilesOf(GroupId group, const std::string& directory) {
  const std::string opens = absl::StrCat(directory, "/volatile-", group);
  for (const std::string& path : {SnapshotPaths(directory, group).base(), opens, opens + ".new"}) {
    if (absl::Status removed = RemoveTree(path); !removed.ok()) return removed;
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status EraseReplica(const pb::GroupRebuild& mark, const ReplicaStorage& storage,
                          const RebuildFaultHook& fault) {
  const auto reached = [&fault](RebuildStep step) {
    return fault ? fault(step) : absl::OkStatus();
  };
  const auto configuration = raft::DecodeConfiguration(mark.configuration().SerializeAsString());
  if (!configuration.has_value()) return absl::DataLossError("the rebuild marker is damaged");
  const auto log = storage.log->Load(mark.group(), UINT64_MAX);  // no entries are read
  if (!log.ok()) return log.status();
  GroupWrite reset;
  reset.group = mark.group();
  reset.reset = raft::SnapshotMeta{0, 0, *configuration};
  reset.hard_state = HardStateAfter(mark, log->hard_state);
  absl::Status status = reached(RebuildStep::kGranted);
  // A snapshot that was about to be installed goes with the rest.
  if (status.ok()) status = FinishInstall(SnapshotPaths(storage.directory, mark.group()));
  if (status.ok()) status = reached(RebuildStep::kIntentGone);
  if (status.ok() && mark.step() == pb::GroupRebuild::LEAVES) {
    status = RemoveFilesOf(mark.group(), storage.directory);
  }
  if (status.ok()) status = storage.machine->Clear();
  if (status.ok()) status = reached(RebuildStep::kCleared);
  if (status.ok()) status = storage.write_log(std::move(reset));
  return status.ok() ? reached(RebuildStep::kLogReset) : status;
}

}  // namespace openefs::replication
