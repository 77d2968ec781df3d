#include "metadata/service/node_repair.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "common/assign_or_return.h"
#include "common/crypto/root_key_proof.h"
#include "common/files.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "metadata/mirror/mirror_copy.h"
#include "metadata/mirror/replay.h"
#include "metadata/mirror/restore_store.h"
#include "metadata/mirror/witness.h"
#include "metadata/salvage/salvage.h"
#include "metadata/schema/keys.h"
#include "proto/cluster.pb.h"
#include "replication/log/log_archive.h"
#include "replication/log/log_store.h"
#include "replication/log/set_aside.h"
#include "replication/node/io/identity.h"
#include "replication/node/rebuild/disk_history.h"
#include "replication/node/rebuild/rollback_guard.h"
#include "replication/node/snapshot/snapshot_files.h"

namespace openefs::metadata {
namespace {

constexpr char kRootKeyProofFile[] = "root-key-proof";
// A disk that takes longer for the log of its mirror counts as not mounted.
constexpr int64_t kReadWholeMirrorMs = 3'600'000;

std::string UtcText(int64_t unix_ms) {
  return absl::FormatTime("%F %T UTC", absl::FromUnixMillis(unix_ms), absl::UTCTimeZone());
}

// The node's keys are known to be right, so a file that they do not open is damaged.
bool IsOfDamage(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsFailedPrecondition(status) || absl::IsNotFound(status);
}

std::string DescribeFork(const DiskSurvey& survey) {
  std::vector<std::string> mirrors;
  for (const SurveyedDisk& disk : survey.disks()) {
    if (disk.contradicts || &disk == survey.Newest())
      mirrors.push_back(disk.files.mirror_directory);
  }
  return absl::StrCat(
      "there are two histories: the mirror's until ", UtcText(LastWriteMs(survey.Newest()->copy)),
      ", and the node's, which went on from an older state. To keep the node's, move ",
      absl::StrJoin(mirrors, " and "), " away. To take the mirror's, add --force");
}

}  // namespace

// ---- what is wrong

absl::StatusOr<NodeRepair> NodeRepair::Examine(NodeFiles files,
                                               const std::vector<std::string>& data_directories,
                                               bool salvage) {
  NodeRepair repair(std::move(files), salvage);
  const NodeFiles& node = repair.files_;
  auto lock = StoreDirectory::OpenForReading(node.directory, node.Owner("metadata"));
  absl::Status locked = lock.status();
  if (absl::IsAlreadyExists(locked)) return locked;
  if (lock.ok()) repair.lock_ = *std::move(lock);
  const DiskSurvey survey(node, data_directories, 0, kReadWholeMirrorMs);
  if (const SurveyedDisk* const newest = survey.Newest()) {
    repair.files_ = newest->files;
    repair.copy_ = newest->copy;
    if (newest->tail.has_value()) repair.mirrored_ = newest->tail->ends;
    OPENEFS_RETURN_IF_ERROR(MendCopy(repair.copy_));
    repair.ExamineIdentity();
  }
  repair.ExamineHistory(survey);
  const bool is_own = repair.bad_files_.empty();
  const std::string& identity = is_own ? node.directory : repair.copy_;
  if (is_own) {
    OPENEFS_RETURN_IF_ERROR(locked);
    OPENEFS_RETURN_IF_ERROR(CheckRootKey(node.directory, node.root_key.get()));
    // Recovery explains a directory that never had a log.
    if (!replication::Identity::Exists(LogDirectoryIn(node.directory))) return repair;
  }
  OPENEFS_ASSIGN_OR_RETURN(NodeKeyPtr node_key, LoadNodeKey(identity, node.root_key));
  repair.keys_ = {std::move(node_key), node.root_key};
  OPENEFS_ASSIGN_OR_RETURN(repair.groups_, GroupsIn(identity, node.node_id));
  OPENEFS_ASSIGN_OR_RETURN(
      const auto own,
      replication::Identity::Open(LogDirectoryIn(identity), node.node_id, SystemRandom::Get()));
  repair.has_peers_ = std::ranges::any_of(
      own->members(), [](const auto& member) { return !member.second.removed(); });
  if (!repair.has_peers_ && repair.objection_.empty()) repair.ExamineMissingChanges(survey);
  if (repair.is_lost_ || (repair.LeavesRepairToPeers() && !salvage)) return repair;
  OPENEFS_RETURN_IF_ERROR(repair.ExamineStores());
  if (is_own) OPENEFS_RETURN_IF_ERROR(repair.ExamineLog());
  return repair;
}

void NodeRepair::GiveUpDirectory(std::string problem) {
  is_lost_ = true;
  bad_files_.assign(std::begin(kIdentityFiles), std::end(kIdentityFiles));
  problems_ = {std::move(problem)};
}

// An older directory may have run on, so it is replaced whole or kept whole. Entries of two
// histories must never meet in one store.
void NodeRepair::ExamineHistory(const DiskSurvey& survey) {
  for (const SurveyedDisk& disk : survey.disks()) {
    if (disk.witness.has_value())
      witnessed_ms_ = std::max(witnessed_ms_, disk.witness->stamp().time_ms());
  }
  if (is_lost_) return;
  const SurveyedDisk* const contradiction = survey.FindContradiction();
  const SurveyedDisk* const newest = survey.Newest();
  if (newest != nullptr && newest->tail.has_value() && CheckIdentityFiles(files_, copy_).ok()) {
    bool is_newer = contradiction != nullptr && Reaches(mirrored_, survey.WitnessedEnds());
    bool has_forked = survey.HasForked();
    const auto key = LoadNodeKey(files_.directory, files_.root_key);
    if (const auto log =
            bad_files_.empty() && key.ok() ? OpenOwnLog(files_, *key).value_or(nullptr) : nullptr) {
      const OwnLogs own = OwnLogsOf(*log, files_.node_id);
      is_newer |= StandingOf(own, *newest->tail) == Standing::kHasLostEntries;
      for (const auto& [group, end] : mirrored_) has_forked |= own(group).last_index > end;
    }
    if (is_newer && has_forked) objection_ = DescribeFork(survey);
    if (is_newer)
      return GiveUpDirectory(
          absl::StrCat(files_.directory, " is older than its mirror in ", copy_));
  }
  if (const absl::Status current = CheckAgainstWitnesses(survey);
      !current.ok() && FileExists(files_.directory + "/STORE")) {
    is_outdated_ = true;
    problems_.emplace_back(current.message());
  }
}

void NodeRepair::ExamineMissingChanges(const DiskSurvey& survey) {
  const SurveyedDisk* const contradiction = survey.FindContradiction();
  if (contradiction != nullptr && contradiction->witness->is_retired()) {
    objection_ =
        "the cluster has grown since this state, and its other hosts have the metadata. Replace "
        "this replica (docs/operators/recovery.md), or add --force to give up all later changes";
  } else if (const std::vector<std::string> missing = survey.MissingDisks(); !missing.empty()) {
    objection_ = absl::StrCat("the disk of ", absl::StrJoin(missing, " and "),
                              " is not mounted. Mount it and repeat this command, or add --force "
                              "to give up the changes that only it has");
  } else if (is_lost_ ? !Reaches(mirrored_, survey.WitnessedEnds()) : is_outdated_) {
    objection_ = absl::StrCat("the data disks have seen changes up to ", UtcText(witnessed_ms_),
                              " that no mirror has. Put the disk that had them at ",
                              files_.directory, ", or add --force to give them up");
  }
}

void NodeRepair::ExamineIdentity() {
  if (!CheckIdentityFiles(files_, copy_).ok()) return;  // the root key may be the wrong one
  const std::string& own = files_.directory;
  const std::string incarnation = IncarnationIn(own, files_.node_id);
  if (incarnation.empty() ? !FileExists(own + "/STORE")
                          : incarnation != IncarnationIn(copy_, files_.node_id))
    return GiveUpDirectory(absl::StrCat(own, " has lost the metadata, and ", copy_, " has it"));
  // The file of the node's keys only grows, and one of its keys may be damaged.
  const std::string key = ReadSmallFile(absl::StrCat(own, "/", kNodeKeyFile)).value_or("");
  const std::string spare = ReadSmallFile(absl::StrCat(copy_, "/", kNodeKeyFile)).value_or("");
  for (const std::string name : kIdentityFiles) {
    if (!CheckIdentityFile(files_, own, name).ok() ||
        (name == kNodeKeyFile && !key.ends_with(spare)))
      bad_files_.push_back(name);
  }
  if (!CheckRootKey(own, files_.root_key.get()).ok() &&
      CountProofs(ReadRootKeyProofs(own).value_or("")) <= 1)
    bad_files_.emplace_back(kRootKeyProofFile);
  for (const std::string& name : bad_files_)
    problems_.push_back(absl::StrCat(own, "/", name, " is missing or damaged"));
}

absl::Status NodeRepair::ExamineStores() {
  for (const GroupId group : groups_) {
    const auto index = VerifyGroupStore(GroupDirectory(files_.directory, group), keys_.node);
    if (index.ok() && !copy_.empty() && HasStoreBeyond(copy_, group, *index, keys_.node)) {
      problems_.push_back(absl::StrCat("group ", group, " is older than its mirror"));
    } else if (index.ok()) {
      applied_[group] = *index;
    } else {
      problems_.push_back(absl::StrCat("group ", group, ": ", index.status().message()));
      if (!CheckRoomForSecondStore(files_, group).ok() && MirrorReplacesStore(files_, group, keys_))
        to_delete_.insert(group);
    }
  }
  return absl::OkStatus();
}

absl::Status NodeRepair::ExamineLog() {
  if (LeavesRepairToPeers()) return absl::OkStatus();
  absl::Status log = CheckLog();
  if (!IsOfDamage(log)) return log;
  problems_.emplace_back(log.message());
  return absl::OkStatus();
}

absl::Status NodeRepair::CheckLog() const {
  OPENEFS_ASSIGN_OR_RETURN(const auto store, OpenOwnLog(files_, keys_.node));
  LogPositions mirrored = mirrored_;
  for (const auto& [group, applied] : applied_) {
    OPENEFS_ASSIGN_OR_RETURN(const auto log, store->Load(group, UINT64_MAX));
    const uint64_t known = std::max(applied, mirrored[group]);
    if (applied + 1 >= log.contents.first_index && known <= log.contents.last_index) continue;
    return absl::DataLossError(
        absl::StrCat("group ", group, ": the log has entries ", log.contents.first_index, " to ",
                     log.contents.last_index, ", but needs ", applied + 1, " to ", known));
  }
  return absl::OkStatus();
}

std::string NodeRepair::DescribeDamagedFiles() const {
  if (to_delete_.empty()) return "The damaged files are kept.";
  return absl::StrCat("The disk has no room for two stores, so the damaged one of group ",
                      absl::StrJoin(to_delete_, ", "), " is deleted. Its mirror is intact.");
}

std::string NodeRepair::DescribeMirror() const {
  if (files_.mirror_directory.empty()) return "This node has no mirror.";
  if (copy_.empty()) return absl::StrCat("There is no mirror in ", files_.mirror_directory, ".");
  return absl::StrCat("The mirror was last written at ", UtcText(LastWriteMs(copy_)), ".");
}

// Whether only the node's own store has the entries between the mirror and the log.
bool NodeRepair::HasGapAfterMirror(GroupId group) const {
  const uint64_t next = (mirrored_.contains(group) ? mirrored_.at(group) : 0) + 1;
  if (const auto store = OpenOwnLog(files_, keys_.node); store.ok()) {
    const auto log = (*store)->Load(group, UINT64_MAX);
    if (log.ok()) return log->contents.first_index > next;
  }
  bool has_next = false;
  bool has_later = false;
  const auto note = [&](GroupId of, const replication::raft::Entry& entry) {
    has_next |= of == group && entry.index == next;
    has_later |= of == group && entry.index > next;
    return absl::OkStatus();
  };
  replication::ScanLog(LogDirectoryIn(files_.directory), keys_.node.get(), note).IgnoreError();
  return has_later && !has_next;
}

// ---- mending it

absl::Status NodeRepair::RestoreIdentity() {
  const std::string& own = files_.directory;
  std::error_code error;
  if (is_lost_) {
    std::vector<std::string> leftovers;
    for (const auto& entry : std::filesystem::directory_iterator(own, error)) {
      const std::string name = entry.path().filename();
      if (name != "LOCK" && name != "lost+found" && !name.starts_with("damaged-"))
        leftovers.push_back(entry.path());
    }
    for (const std::string& path : leftovers) OPENEFS_RETURN_IF_ERROR(SetAside(path));
  }
  std::filesystem::create_directories(LogDirectoryIn(own), error);
  if (error) return absl::PermissionDeniedError(absl::StrCat(own, ": ", error.message()));
  for (const std::string& name : bad_files_) {
    OPENEFS_RETURN_IF_ERROR(SetAside(absl::StrCat(own, "/", name)));
    OPENEFS_RETURN_IF_ERROR(CopyIdentityFile(copy_, own, name));
  }
  if (lock_ == nullptr) {
    OPENEFS_ASSIGN_OR_RETURN(lock_, StoreDirectory::Open(own, files_.Owner("metadata")));
  }
  return absl::OkStatus();
}

std::string NodeRepair::NameOf(FileSystemId fs) const {
  const auto system = ReadRocksKv(GroupDirectory(files_.directory, kSystemGroup), keys_.node);
  std::string row;
  pb::FileSystem record;
  if (system.ok() && (*system)->Get(keys::FileSystem(fs), &row) && record.ParseFromString(row))
    return record.name();
  return absl::StrCat("file system ", absl::Hex(fs));
}

// `store` is the node's own, or the mirror's.
absl::Status NodeRepair::Salvage(const std::string& store, GroupId group, Outcome* outcome) {
  uint64_t last_index = 0;
  const auto note = [&](GroupId of, const replication::raft::Entry& entry) {
    if (of == group) last_index = entry.index;
    return absl::OkStatus();
  };
  if (store == GroupDirectory(copy_, group)) {
    last_index = StoresOfCopy(copy_).value_or(LogPositions())[group];
  } else {
    OPENEFS_RETURN_IF_ERROR(
        replication::ScanLog(LogDirectoryIn(files_.directory), keys_.node.get(), note));
  }
  OPENEFS_ASSIGN_OR_RETURN(const std::string built, ClearBuildingSite(files_, group));
  OPENEFS_RETURN_IF_ERROR(CheckRoomForSecondStore(files_, group));
  const absl::StatusOr<Salvaged> salvaged = SalvageStore(store, built, group, keys_, last_index);
  if (!salvaged.ok()) {
    replication::RemoveTree(built).IgnoreError();
    return {salvaged.status().code(),
            absl::StrCat("group ", group, " cannot be salvaged: ", salvaged.status().message(),
                         ". Restore a backup on a new cluster (docs/operators/backups.md)")};
  }
  outcome->lines.push_back(absl::StrCat("group ", group, " is salvaged"));
  for (const auto& [fs, losses] : salvaged->losses) {
    const std::string name = NameOf(fs);
    for (const std::string& line : losses.lines)
      outcome->lines.push_back(absl::StrCat("  ", name, " ", line));
    if (losses.is_read_only)
      outcome->lines.push_back("  " + name + " is read-only: copy its files to a new file system");
  }
  if (salvaged->lost_position)
    outcome->lines.emplace_back("  its latest changes, which only the log had, may be lost");
  outcome->to_recover.insert(group);
  return ReplaceStore(files_, group, built);
}

absl::Status NodeRepair::RestoreFromMirror(GroupId group) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string built,
                           BuildStoreFromMirror(files_, copy_, group, keys_));
  return ReplaceStore(files_, group, built);
}

// A mirror that lacks entries is the last resort: the damaged store may have all of them.
absl::Status NodeRepair::ReplaceDamagedStore(GroupId group, Outcome* outcome) {
  const std::string store = GroupDirectory(files_.directory, group);
  if (to_delete_.contains(group)) OPENEFS_RETURN_IF_ERROR(replication::RemoveTree(store));
  const bool is_there = FindRocksStore(store).ok();
  absl::Status restored = HealStore(files_, group, keys_);
  const bool takes_mirror =
      !restored.ok() && !copy_.empty() && !(is_there && HasGapAfterMirror(group));
  if (takes_mirror) restored = RestoreFromMirror(group);
  if (absl::IsResourceExhausted(restored)) return restored;
  if (!restored.ok() && salvage_ && is_there) {
    absl::Status salvaged = Salvage(store, group, outcome);
    if (!absl::IsDataLoss(salvaged) || copy_.empty()) return salvaged;
    outcome->lines.push_back(
        absl::StrCat("group ", group, " cannot be salvaged, and goes back to its mirror"));
    restored = RestoreFromMirror(group);
  }
  const std::string mirrored = GroupDirectory(copy_, group);
  const bool is_in_mirror = !copy_.empty() && FindRocksStore(mirrored).ok();
  if (!restored.ok() && salvage_ && is_in_mirror) return Salvage(mirrored, group, outcome);
  if (restored.ok()) {
    outcome->lines.push_back(absl::StrCat("group ", group, " is restored from the mirror"));
    return restored;
  }
  return absl::DataLossError(absl::StrCat(
      "group ", group, ": ", restored.message(),
      is_there || is_in_mirror
          ? ". `openefs cluster recover --salvage` keeps all that can be read, and names the rest"
          : ". Mount its disk, or restore a backup on a new cluster"));
}

// The stores take all entries that can be read, so the log can begin anew.
absl::Status NodeRepair::RebuildLog(Outcome* outcome) {
  for (const GroupId group : groups_) {
    OPENEFS_ASSIGN_OR_RETURN(
        const Replayed replayed,
        ReplayLogs(GroupDirectory(files_.directory, group), group, keys_, copy_, files_.directory));
    std::string line =
        absl::StrCat("group ", group, " has its changes up to ", UtcText(replayed.time_ms));
    if (const uint64_t lost = replayed.last_seen_index - replayed.applied_index; lost > 0)
      absl::StrAppend(&line, "; ", lost, " later log entries are lost");
    outcome->lines.push_back(std::move(line));
    outcome->to_recover.insert(group);
  }
  OPENEFS_RETURN_IF_ERROR(LeaveHistory());
  return replication::SetSegmentsAside(PosixFileSystem(), LogDirectoryIn(files_.directory));
}

// Each replica now takes no part until it is recovered, or rebuilt from a peer. So what peers and
// data disks have seen of this node's past is no longer an objection.
absl::Status NodeRepair::LeaveHistory() {
  const std::string log = LogDirectoryIn(files_.directory);
  OPENEFS_ASSIGN_OR_RETURN(const auto identity,
                           replication::Identity::Open(log, files_.node_id, SystemRandom::Get()));
  const Clock* const clock = SystemClock::Get();
  for (const GroupId group : groups_) {
    OPENEFS_RETURN_IF_ERROR(identity->RecordRebuild(replication::MarkAfterRollback(
        identity->FindRebuild(group), group,
        "it was repaired, and `openefs cluster recover` has not made it a voter",
        clock->WallMs())));
  }
  OPENEFS_RETURN_IF_ERROR(SetExpectsWitness(files_, false));
  return replication::DiskHistory(log, clock).Forget(witnessed_ms_);
}

absl::Status NodeRepair::Run(Outcome* outcome) && {
  if (!bad_files_.empty()) OPENEFS_RETURN_IF_ERROR(RestoreIdentity());
  const std::unique_ptr<StoreDirectory> lock = std::move(lock_);
  for (const GroupId group : groups_) {
    if (applied_.contains(group)) continue;
    const absl::Status replaced = ReplaceDamagedStore(group, outcome);
    if (absl::IsResourceExhausted(replaced)) {
      return absl::ResourceExhaustedError(absl::StrCat(
          "group ", group, ": ", replaced.message(), ". Make room there, and repeat this command"));
    }
    OPENEFS_RETURN_IF_ERROR(replaced);
    OPENEFS_ASSIGN_OR_RETURN(applied_[group],
                             VerifyGroupStore(GroupDirectory(files_.directory, group), keys_.node));
  }
  if (LeavesRepairToPeers()) return absl::OkStatus();
  absl::Status log = CheckLog();
  return IsOfDamage(log) || is_outdated_ ? RebuildLog(outcome) : log;
}

}  // namespace openefs::metadata
