#include "metadata/mirror/copy_history.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "metadata/mirror/mirror_source.h"
#include "replication/node/rebuild/quorum_recovery.h"

namespace openefs::metadata {
namespace {

using replication::raft::Entry;

std::optional<Entry> FirstEntryOf(absl::StatusOr<std::vector<Entry>> read) {
  if (!read.ok() || read->empty()) return std::nullopt;
  return std::move(read->front());
}

// A node that starts from an older image uses the same terms again, so the bytes count too.
bool HasAnotherEntry(const OwnLog& own, const Entry& entry) {
  const auto bytes = [](const Entry& of) {
    return of.data == nullptr ? std::string_view() : std::string_view(*of.data);
  };
  const std::optional<Entry> found = own.entry(entry.index);
  return found.has_value() && (found->term != entry.term || bytes(*found) != bytes(entry));
}

}  // namespace

absl::StatusOr<CopyTail> ReadCopyTail(const std::string& copy, const NodeKeyPtr& node_key) {
  CopyTail tail{.copy = copy, .node_key = node_key};
  OPENEFS_ASSIGN_OR_RETURN(tail.ends, StoresOfCopy(copy));
  const auto extend = [&tail](GroupId group, Entry entry) {
    if (entry.index != tail.ends[group] + 1) return absl::OkStatus();
    tail.ends[group] = entry.index;
    tail.last_write[group].push_back(std::move(entry));
    return absl::OkStatus();
  };
  const auto settle = [&tail] {
    for (auto& [group, entries] : tail.last_write) tail.settled[group] = std::move(entries.back());
    tail.last_write.clear();
  };
  OPENEFS_RETURN_IF_ERROR(
      replication::ScanLog(LogDirectoryIn(copy), node_key.get(), extend, settle));
  return tail;
}

OwnLogs OwnLogsOf(const replication::LogStore& store, NodeId self) {
  return [&store, self](GroupId id) {
    const auto log = store.Load(id, UINT64_MAX).value_or(replication::LogStore::GroupLog());
    const auto& members =
        log.configurations.empty() ? log.configuration : log.configurations.rbegin()->second;
    return OwnLog{
        log.hard_state.term, log.contents.last_index, IsSoleVoter(self, members),
        [&store, id](uint64_t index) { return FirstEntryOf(store.Read(id, index, 1, 0)); }};
  };
}

OwnLogs OwnLogsOf(const replication::ReplicaNode& node, NodeId self) {
  return [&node, self](GroupId id) {
    const replication::GroupStatus group = node.Status(id);
    return OwnLog{
        group.term, group.last_index, IsSoleVoter(self, group.configuration),
        [&node, id](uint64_t index) { return FirstEntryOf(node.LogEntries(id, index, 1, 0)); }};
  };
}

Standing StandingInGroup(const OwnLog& own, const CopyTail& tail, GroupId group) {
  const auto settled = tail.settled.find(group);
  if (settled == tail.settled.end()) {
    if (HasStoreBeyond(tail.copy, group, own.last_index, tail.node_key))
      return Standing::kHasLostEntries;
  } else if (replication::EpochOf(own.term) > replication::EpochOf(settled->second.term)) {
    return Standing::kHasLeftCopy;
  } else if (settled->second.index > own.last_index || HasAnotherEntry(own, settled->second)) {
    return Standing::kHasLostEntries;
  }
  if (tail.last_write.contains(group)) {
    for (const Entry& entry : tail.last_write.at(group)) {
      if (entry.index == own.last_index + 1) return Standing::kLacksLastWrite;
      if (HasAnotherEntry(own, entry)) return Standing::kHasLeftCopy;
    }
  }
  return tail.ends.at(group) <= own.last_index ? Standing::kHasAll : Standing::kHasLeftCopy;
}

// Where others vote, they decide what a replica has lost.
Standing StandingOf(const OwnLogs& own, const CopyTail& tail) {
  Standing worst = Standing::kHasAll;
  for (const auto& [group, end] : tail.ends) {
    const OwnLog log = own(group);
    const Standing standing = StandingInGroup(log, tail, group);
    worst = std::max(worst, log.is_sole_voter || standing == Standing::kHasAll
                                ? standing
                                : Standing::kHasLeftCopy);
  }
  return worst;
}

absl::Status CompleteLastWrite(const CopyTail& tail, NodeId self, replication::LogStore* store) {
  std::vector<replication::GroupWrite> writes;
  for (const auto& [group, entries] : tail.last_write) {
    OPENEFS_ASSIGN_OR_RETURN(const auto log, store->Load(group, UINT64_MAX));
    replication::GroupWrite& write = writes.emplace_back();
    write.group = group;
    for (const Entry& entry : entries) {
      if (entry.index > log.contents.last_index) write.entries.push_back(entry);
    }
    if (entries.back().term > log.hard_state.term)
      write.hard_state = {entries.back().term, self, log.hard_state.commit};
  }
  return store->Write(writes);
}

}  // namespace openefs::metadata
