#include "metadata/mirror/restore_store.h"

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "metadata/mirror/mirror_copy.h"
#include "metadata/mirror/replay.h"
#include "replication/log/log_store.h"
#include "replication/node/snapshot/snapshot_files.h"

namespace openefs::metadata {
namespace {

absl::Status CheckLogContinues(const NodeFiles& node, const StoreKeys& keys, GroupId group,
                               uint64_t index) {
  OPENEFS_ASSIGN_OR_RETURN(const auto store,
                           replication::LogStore::Open({.directory = LogDirectoryIn(node.directory),
                                                        .node_id = node.node_id,
                                                        .cluster_id = node.cluster_id,
                                                        .node_key = keys.node}));
  OPENEFS_ASSIGN_OR_RETURN(const auto log, store->Load(group, UINT64_MAX));
  if (index + 1 >= log.contents.first_index && index <= log.contents.last_index)
    return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("the mirror ends at entry ", index, ", but the log has ",
                                          log.contents.first_index, " to ",
                                          log.contents.last_index));
}

}  // namespace

absl::StatusOr<std::string> ClearBuildingSite(const NodeFiles& node, GroupId group) {
  std::string path = absl::StrCat(node.directory, "/building-", group);
  OPENEFS_RETURN_IF_ERROR(replication::RemoveTree(path));
  return path;
}

// A group that began after the copy was made has all its entries in the copy's log.
absl::StatusOr<std::string> BuildStoreFromMirror(const NodeFiles& node, const std::string& copy,
                                                 GroupId group, const StoreKeys& keys) {
  OPENEFS_ASSIGN_OR_RETURN(std::string built, ClearBuildingSite(node, group));
  const std::string source = GroupDirectory(copy, group);
  absl::Status status;
  if (FileExists(source)) {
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
  if (IncarnationIn(copy, node.node_id) != IncarnationIn(node.directory, node.node_id))
    return absl::DataLossError("the mirror and the node have different identities");
  OPENEFS_ASSIGN_OR_RETURN(LogPositions ends, FindEndsOfCopy(copy, keys.node));
  OPENEFS_RETURN_IF_ERROR(CheckLogContinues(node, keys, group, ends[group].index));
  OPENEFS_ASSIGN_OR_RETURN(const std::string built, BuildStoreFromMirror(node, copy, group, keys));
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t index, VerifyGroupStore(built, keys.node));
  if (index != ends[group].index)
    return absl::DataLossError("the mirror's log does not continue its store");
  OPENEFS_RETURN_IF_ERROR(ReplaceStore(node, group, built));
  Log(LogLevel::kWarning, "metadata.store_restored", {{"group", group}, {"from", copy}});
  return absl::OkStatus();
}

}  // namespace openefs::metadata
