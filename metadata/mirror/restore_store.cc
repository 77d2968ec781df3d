#include "metadata/mirror/restore_store.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "metadata/mirror/copy_history.h"
#include "metadata/mirror/mirror_copy.h"
#include "metadata/mirror/replay.h"
#include "replication/log/log_store.h"
#include "replication/node/snapshot/snapshot_files.h"

namespace openefs::metadata {
namespace {

absl::Status CheckFreeBytes(const NodeFiles& node, uint64_t needed) {
  const uint64_t free = PosixFileSystem()->FreeBytes(node.directory).value_or(UINT64_MAX);
  if (free >= needed) return absl::OkStatus();
  return absl::ResourceExhaustedError(absl::StrCat("a new store needs ", needed >> 20, " MiB, and ",
                                                   node.directory, " has ", free >> 20,
                                                   " MiB free"));
}

// The last entry of the group in a copy that the node's log continues.
absl::StatusOr<uint64_t> FindContinuedEnd(const NodeFiles& node, const std::string& copy,
                                          GroupId group, const StoreKeys& keys) {
  if (IncarnationIn(copy, node.node_id) != IncarnationIn(node.directory, node.node_id))
    return absl::DataLossError("the mirror and the node have different identities");
  OPENEFS_ASSIGN_OR_RETURN(CopyTail tail, ReadCopyTail(copy, keys.node));
  OPENEFS_ASSIGN_OR_RETURN(const auto store, OpenOwnLog(node, keys.node));
  OPENEFS_ASSIGN_OR_RETURN(const auto log, store->Load(group, UINT64_MAX));
  const uint64_t end = tail.ends[group];
  if (end + 1 < log.contents.first_index || end > log.contents.last_index) {
    return absl::DataLossError(absl::StrCat("the mirror ends at entry ", end, ", but the log has ",
                                            log.contents.first_index, " to ",
                                            log.contents.last_index));
  }
  if (StandingInGroup(OwnLogsOf(*store, node.node_id)(group), tail, group) != Standing::kHasAll)
    return absl::DataLossError("the mirror has an entry that the log has replaced");
  return end;
}

}  // namespace

absl::StatusOr<std::unique_ptr<replication::LogStore>> OpenOwnLog(const NodeFiles& node,
                                                                  const NodeKeyPtr& node_key) {
  return replication::LogStore::Open({.directory = LogDirectoryIn(node.directory),
                                      .node_id = node.node_id,
                                      .cluster_id = node.cluster_id,
                                      .node_key = node_key});
}

absl::StatusOr<std::string> ClearBuildingSite(const NodeFiles& node, GroupId group) {
  std::string path = absl::StrCat(node.directory, "/building-", group);
  OPENEFS_RETURN_IF_ERROR(replication::RemoveTree(path));
  return path;
}

// The margin is for the replay of a log, and for compactions meanwhile.
absl::Status CheckRoomForSecondStore(const NodeFiles& node, GroupId group) {
  constexpr uint64_t kLeastMarginBytes = uint64_t{64} << 20;
  uint64_t bytes = BytesBelow(GroupDirectory(node.directory, group));
  if (const absl::StatusOr<std::string> copy = FindMirrorCopy(node); copy.ok())
    bytes = std::max(bytes, BytesBelow(GroupDirectory(*copy, group)));
  return CheckFreeBytes(node, bytes + bytes / 4 + kLeastMarginBytes);
}

bool MirrorReplacesStore(const NodeFiles& node, GroupId group, const StoreKeys& keys) {
  const absl::StatusOr<std::string> copy = FindMirrorCopy(node);
  return copy.ok() && FindContinuedEnd(node, *copy, group, keys).ok() &&
         VerifyMirrorStores(*copy, keys.node).ok();
}

// A group that began after the copy was made has all its entries in the copy's log.
absl::StatusOr<std::string> BuildStoreFromMirror(const NodeFiles& node, const std::string& copy,
                                                 GroupId group, const StoreKeys& keys) {
  OPENEFS_ASSIGN_OR_RETURN(std::string built, ClearBuildingSite(node, group));
  const std::string source = GroupDirectory(copy, group);
  absl::Status status = CheckFreeBytes(node, BytesBelow(source));
  if (status.ok() && FileExists(source)) {
    status = CopyRocksKv(source, built);
    if (status.ok()) status = VerifyGroupStore(built, keys.node).status();
  }
  if (status.ok()) status = ReplayLogs(built, group, keys, copy, "").status();
  if (status.ok()) return built;
  replication::RemoveTree(built).IgnoreError();
  return absl::Status(status.code(), absl::StrCat("cannot use the mirror: ", status.message()));
}

absl::Status ReplaceStore(const NodeFiles& node, GroupId group, const std::string& built) {
  const std::string store = GroupDirectory(node.directory, group);
  OPENEFS_RETURN_IF_ERROR(SetAside(store));
  OPENEFS_RETURN_IF_ERROR(PosixFileSystem()->Rename(built, store));
  return SyncDirectory(node.directory);
}

absl::Status HealStore(const NodeFiles& node, GroupId group, const StoreKeys& keys) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string copy, FindMirrorCopy(node));
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t end, FindContinuedEnd(node, copy, group, keys));
  OPENEFS_RETURN_IF_ERROR(MendCopy(copy));
  OPENEFS_ASSIGN_OR_RETURN(const std::string built, BuildStoreFromMirror(node, copy, group, keys));
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t index, VerifyGroupStore(built, keys.node));
  if (index != end) return absl::DataLossError("the mirror's log does not continue its store");
  OPENEFS_RETURN_IF_ERROR(ReplaceStore(node, group, built));
  Log(LogLevel::kWarning, "metadata.store_restored", {{"group", group}, {"from", copy}});
  return absl::OkStatus();
}

}  // namespace openefs::metadata
