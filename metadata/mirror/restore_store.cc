#include "metadata/mirror/restore_store.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/files.h"
#include "common/log.h"
#include "common/return_if_error.h"
#include "metadata/mirror/mirror_copy.h"
#include "metadata/mirror/replay.h"
#include "replication/log/log_archive.h"
#include "replication/log/log_store.h"
#include "replication/node/snapshot/snapshot_files.h"

namespace openefs::metadata {
namespace {

struct MirrorTail {
  std::string copy;  // empty: there is none
  LogPositions last_entries;
};

// If a node lacks any of the mirror's entries, it lacks the one that was written last.
MirrorTail ReadMirrorTail(const NodeFiles& node, const NodeKeyPtr& node_key) {
  constexpr size_t kTailSegments = 2;  // the last may be empty
  MirrorTail tail{FindMirrorCopy(node).value_or(""), {}};
  if (tail.copy.empty() ||
      IncarnationIn(tail.copy, node.node_id) != IncarnationIn(node.directory, node.node_id))
    return {};
  const auto note = [&tail](GroupId group, const replication::raft::Entry& entry) {
    tail.last_entries[group].index = entry.index;
    return absl::OkStatus();
  };
  replication::ScanLog(LogDirectoryIn(tail.copy), node_key.get(), note, kTailSegments)
      .IgnoreError();
  return tail;
}

absl::Status CheckLogContinues(const NodeFiles& node, const StoreKeys& keys, GroupId group,
                               uint64_t index) {
  OPENEFS_ASSIGN_OR_RETURN(const auto store, OpenOwnLog(node, keys.node));
  OPENEFS_ASSIGN_OR_RETURN(const auto log, store->Load(group, UINT64_MAX));
  if (index + 1 >= log.contents.first_index && index <= log.contents.last_index)
    return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("the mirror ends at entry ", index, ", but the log has ",
                                          log.contents.first_index, " to ",
                                          log.contents.last_index));
}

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
  OPENEFS_ASSIGN_OR_RETURN(LogPositions ends, FindEndsOfCopy(copy, keys.node));
  OPENEFS_RETURN_IF_ERROR(CheckLogContinues(node, keys, group, ends[group].index));
  return ends[group].index;
}

}  // namespace

absl::StatusOr<std::unique_ptr<replication::LogStore>> OpenOwnLog(const NodeFiles& node,
                                                                  const NodeKeyPtr& node_key) {
  return replication::LogStore::Open({.directory = LogDirectoryIn(node.directory),
                                      .node_id = node.node_id,
                                      .cluster_id = node.cluster_id,
                                      .node_key = node_key});
}

absl::Status CheckNotBehindMirror(const NodeFiles& node, const StoreKeys& keys,
                                  std::jthread& reader) {
  constexpr std::chrono::seconds kTailTimeout(20);
  if (node.mirror_directory.empty()) return absl::OkStatus();
  std::packaged_task<MirrorTail()> read(
      [node, key = keys.node] { return ReadMirrorTail(node, key); });
  std::future<MirrorTail> result = read.get_future();
  reader = std::jthread(std::move(read));
  if (result.wait_for(kTailTimeout) != std::future_status::ready) return absl::OkStatus();
  MirrorTail tail = result.get();
  if (tail.copy.empty()) return absl::OkStatus();
  const auto store = OpenOwnLog(node, keys.node);
  if (!store.ok()) return absl::OkStatus();  // the start reports it
  for (const GroupId group :
       GroupsIn(node.directory, node.node_id).value_or(std::vector<GroupId>())) {
    const auto log = (*store)->Load(group, UINT64_MAX);
    const uint64_t last = log.ok() ? log->contents.last_index : 0;
    if (last == 0) continue;  // it is being rebuilt from a peer
    if (tail.last_entries[group].index > last || HasStoreBeyond(tail.copy, group, last, keys.node))
      return absl::DataLossError(
          absl::StrCat(node.directory, " is older than its mirror in ", tail.copy));
  }
  return absl::OkStatus();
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
  OPENEFS_ASSIGN_OR_RETURN(const std::string built, BuildStoreFromMirror(node, copy, group, keys));
  OPENEFS_ASSIGN_OR_RETURN(const uint64_t index, VerifyGroupStore(built, keys.node));
  if (index != end) return absl::DataLossError("the mirror's log does not continue its store");
  OPENEFS_RETURN_IF_ERROR(ReplaceStore(node, group, built));
  Log(LogLevel::kWarning, "metadata.store_restored", {{"group", group}, {"from", copy}});
  return absl::OkStatus();
}

}  // namespace openefs::metadata
