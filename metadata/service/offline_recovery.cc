#include "metadata/service/offline_recovery.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/crypto/root_key_proof.h"
#include "metadata/machine/state_machine.h"
#include "metadata/schema/keys.h"
#include "metadata/service/condemned_store.h"
#include "metadata/state/id_gap.h"
#include "replication/node/rebuild/disk_history.h"

namespace openefs::metadata {

absl::StatusOr<OfflineRecovery> OfflineRecovery::Open(const MetadataServiceOptions& options,
                                                      const Clock* clock) {
  auto directory = StoreDirectory::OpenForReading(
      options.directory, {{"role", "metadata"},
                          {"node", absl::StrCat(options.node_id)},
                          {"cluster", absl::BytesToHexString(options.cluster_id)}});
  if (!directory.ok()) return directory.status();
  if (auto ours = CheckRootKey(options.directory, options.root_key.get()); !ours.ok()) return ours;
  const absl::StatusOr<NodeKeyPtr> node_key = LoadNodeKey(options.directory, options.root_key);
  if (!node_key.ok()) return node_key.status();
  auto raft = replication::QuorumRecovery::Open({.node_id = options.node_id,
                                                 .cluster_id = options.cluster_id,
                                                 .directory = options.directory + "/log",
                                                 .address = options.address,
                                                 .az = options.az,
                                                 .node_key = *node_key},
                                                clock);
  if (!raft.ok()) return raft.status();
  return OfflineRecovery(*std::move(directory), {*node_key, options.root_key}, *std::move(raft),
                         clock);
}

std::string OfflineRecovery::StorePath(GroupId group) const {
  return absl::StrCat(directory_->path(), "/group-", group);
}

std::vector<GroupId> OfflineRecovery::Groups() const {
  std::vector<GroupId> groups = {kSystemGroup, kFirstNamespaceGroup};
  for (const auto& [group, mark] : identity().rebuilds()) {
    if (replication::IsPlacedHere(mark)) groups.push_back(group);
  }
  return groups;
}

absl::StatusOr<SurvivingReplica> OfflineRecovery::Inspect(GroupId group) const {
  const auto store = ReadRocksKv(StorePath(group), keys_.node);
  if (!store.ok()) return store.status();
  const auto number = [&store](const std::string& key) {
    std::string value;
    return (*store)->Get(key, &value) ? DecodeU64(value) : 0;
  };
  const auto log = raft_.Inspect(group, number(keys::AppliedIndex()));
  if (!log.ok()) return log.status();
  auto time_ns = static_cast<int64_t>(number(keys::LastWallTime()));
  for (const replication::raft::Entry& entry : log->unapplied) {
    if (entry.kind != replication::raft::EntryKind::kNormal || entry.data == nullptr) continue;
    pb::MetadataEntry change;
    if (!change.ParseFromString(*entry.data)) {
      return absl::DataLossError(absl::StrCat("entry ", entry.index, " is malformed"));
    }
    time_ns = std::max(time_ns, static_cast<int64_t>(change.wall_time_ns()));
  }
  SurvivingReplica replica{log->members,      log->last_index,     log->last_term,
                           log->commit_index, time_ns / 1'000'000, log->quarantine};
  if (const absl::Status usable = CheckNotCondemned(StorePath(group)); !usable.ok()) {
    replica.quarantine = std::string(usable.message());
  }
  return replica;
}

// A restored replica may have served until now, but what it lacks goes back to its image.
uint64_t OfflineRecovery::LostSeconds(int64_t last_change_ms, bool quarantined) const {
  const int64_t image_ms =
      replication::DiskHistory(directory_->path() + "/log", clock_).RolledBackToMs();
  const int64_t since_ms =
      quarantined && image_ms != 0 ? std::min(image_ms, last_change_ms) : last_change_ms;
  return std::max<int64_t>(clock_->WallMs() - since_ms, 0) / 1'000;
}

absl::Status OfflineRecovery::Recover(GroupId group) {
  const std::string path = StorePath(group);
  auto engine = OpenVerifiedRocksKv(path, keys_);
  if (!engine.ok()) return engine.status();
  KvEngine& store = **engine;
  MetadataStateMachine machine(group, *std::move(engine), {});
  if (absl::Status able = machine.CheckRules(); !able.ok()) return able;
  const pb::GroupRebuild* const mark = identity().FindRebuild(group);
  const bool quarantined = mark != nullptr && mark->step() != pb::GroupRebuild::DONE;
  return raft_.Recover(group, &machine, [&]() -> absl::StatusOr<uint64_t> {
    Transaction txn(store.Snapshot());
    const uint64_t index =
        SkipLostIds(txn, LostSeconds(machine.time_ns() / 1'000'000, quarantined));
    absl::Status status = store.Write(txn.TakeWrites());
    if (status.ok()) status = store.Flush();
    if (status.ok()) status = PardonStore(path);
    if (!status.ok()) return status;
    return index;
  });
}

}  // namespace openefs::metadata
