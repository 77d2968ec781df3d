#include "metadata/mirror/replay.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "metadata/cache/row_cache.h"
#include "metadata/machine/state_machine.h"
#include "metadata/mirror/node_files.h"
#include "replication/log/log_archive.h"
#include "replication/node/rebuild/quorum_recovery.h"

namespace openefs::metadata {

absl::StatusOr<Replayed> ReplayLogs(const std::string& store, GroupId group, const StoreKeys& keys,
                                    const std::string& copy, const std::string& directory) {
  using replication::raft::Entry;
  OPENEFS_ASSIGN_OR_RETURN(
      auto engine, HasRocksKv(store) ? OpenVerifiedRocksKv(store, keys) : OpenRocksKv(store, keys));
  MetadataStateMachine machine(group, WithRowCache(std::move(engine)), {});
  OPENEFS_RETURN_IF_ERROR(machine.CheckRules());
  uint64_t last_seen = machine.AppliedIndex();
  const auto apply_if_next = [&](GroupId of, const Entry& entry) {
    if (of != group) return absl::OkStatus();
    last_seen = std::max(last_seen, entry.index);
    if (entry.index != machine.AppliedIndex() + 1) return absl::OkStatus();
    return replication::ReplayInto(&machine, {entry});
  };
  if (!copy.empty())
    OPENEFS_RETURN_IF_ERROR(
        replication::ScanLog(LogDirectoryIn(copy), keys.node.get(), apply_if_next));

  // An entry of the node's own log replaces those from its index on.
  std::map<uint64_t, Entry> unapplied;
  const auto collect = [&](GroupId of, Entry entry) {
    if (of != group) return absl::OkStatus();
    const uint64_t index = entry.index;
    unapplied.erase(unapplied.lower_bound(index), unapplied.end());
    if (index > machine.AppliedIndex()) unapplied[index] = std::move(entry);
    return absl::OkStatus();
  };
  if (!directory.empty())
    OPENEFS_RETURN_IF_ERROR(
        replication::ScanLog(LogDirectoryIn(directory), keys.node.get(), collect));
  for (const auto& [index, entry] : unapplied) OPENEFS_RETURN_IF_ERROR(apply_if_next(group, entry));
  OPENEFS_RETURN_IF_ERROR(machine.Flush().status());
  return Replayed{machine.AppliedIndex(), last_seen, machine.time_ns() / 1'000'000};
}

}  // namespace openefs::metadata
