#include "control/cluster/groups/snapshot_coordinator.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/snapshots.h"
#include "control/core/records/system_client.h"
#include "metadata/client/shards/settlement.h"

namespace openefs::control {
namespace {

constexpr int64_t kShardTimeoutMs = 20'000;  // outlasts an election
constexpr int kSnapshotAttempts = 4;
// Together longer than the freeze of another coordinator.
constexpr int kBeginRetries = 30;
constexpr int64_t kBeginRetryMs = 100;
// Each ends up to 256 transactions of every shard.
constexpr int kFreezeRounds = 16;
constexpr int kPurgeEntries = 32;  // for each shard in one call

// ABORTED: another attempt may succeed.
absl::Status StatusOfShard(pb::FsError error) {
  switch (error) {
    case pb::FS_OK:
      return absl::OkStatus();
    case pb::FS_STALE:
      return absl::NotFoundError("there is no such file system");
    case pb::FS_INVAL:
    case pb::FS_BADNAME:
    case pb::FS_NAMETOOLONG:
      return absl::InvalidArgumentError("the name of a snapshot must be a valid file name");
    case pb::FS_EXIST:
      return absl::AlreadyExistsError("another snapshot has that name");
    case pb::FS_DQUOT:
      return absl::ResourceExhaustedError(absl::StrCat("a file system can have ",
                                                       kMaxNamedSnapshots, " named snapshots and ",
                                                       kMaxHiddenSnapshots, " hidden ones"));
    case pb::FS_NOSPC:
      return absl::ResourceExhaustedError("the metadata disks are full");
    case pb::FS_LOCKS_HELD:
      return absl::FailedPreconditionError("a restore or replication is using the snapshot");
    case pb::FS_GRACE:
      return absl::UnavailableError("a restore or replication is writing the file system");
    case pb::FS_DELAY:
      return absl::AbortedError("other snapshots are being taken or deleted");
    case pb::FS_EXPIRED:
      return absl::AbortedError("the shards did not pause at the same time");
    default:
      return absl::UnavailableError("a shard answered " + pb::FsError_Name(error));
  }
}

pb::Operation DropOperation(uint64_t number, uint64_t bookmark = 0) {
  pb::Operation drop;
  drop.mutable_drop_snapshot()->set_number(number);
  drop.mutable_drop_snapshot()->set_bookmark(bookmark);
  return drop;
}

// With 0 it reads only the head.
pb::Operation FindOperation(uint64_t number) {
  pb::Operation list;
  list.mutable_list_snapshots()->set_number(number);
  return list;
}

}  // namespace

SnapshotCoordinator::Results SnapshotCoordinator::Send(std::vector<pb::SegmentRequest> segments) {
  std::vector<pb::OperationResult> results;
  for (auto& result : ExecuteEach(metadata_, std::move(segments),
                                  {.signal = signal_, .timeout_ms = kShardTimeoutMs})) {
    if (signal_->Stopped()) return absl::CancelledError("stopping");
    if (!result.ok()) return metadata::ExplainRefusal(result.status(), StatusOfShard);
    results.push_back(*std::move(result));
  }
  return results;
}

SnapshotCoordinator::Results SnapshotCoordinator::Ask(uint32_t begin_shard, uint32_t end_shard,
                                                      const pb::Operation& operation) {
  std::vector<pb::SegmentRequest> segments;
  for (uint32_t shard = begin_shard; shard < end_shard; ++shard)
    segments.push_back(metadata::SegmentFor(ShardId(fs_, shard), operation));
  return Send(std::move(segments));
}

absl::StatusOr<pb::SnapshotsResult> SnapshotCoordinator::AskFirst(const pb::Operation& operation) {
  Results results = Ask(0, 1, operation);
  if (!results.ok()) return results.status();
  return std::move(*results->front().mutable_snapshots());
}

absl::Status SnapshotCoordinator::TellOthers(const pb::Operation& operation) {
  return Ask(1, ShardCount(fs_), operation).status();
}

absl::StatusOr<pb::SnapshotRecord> SnapshotCoordinator::Take(const pb::BeginSnapshot& request) {
  // No client shall wait for a shard that is away already.
  pb::Operation probe;
  probe.mutable_read_shard();
  OPENEFS_RETURN_IF_ERROR(TellOthers(probe));
  absl::StatusOr<pb::SnapshotRecord> snapshot;
  for (int attempt = 0; attempt < kSnapshotAttempts; ++attempt) {
    snapshot = Attempt(request);
    if (!absl::IsAborted(snapshot.status())) return snapshot;
  }
  return absl::UnavailableError(snapshot.status().message());
}

absl::StatusOr<pb::SnapshotRecord> SnapshotCoordinator::Attempt(const pb::BeginSnapshot& request) {
  const absl::StatusOr<pb::SnapshotsResult> begun = Begin(request);
  if (!begun.ok()) return begun.status();
  pb::SnapshotRecord snapshot = begun->snapshots(0);
  pb::Operation publish;
  publish.mutable_publish_snapshot()->set_number(snapshot.number());
  if (snapshot.state() != pb::SnapshotRecord::PUBLISHED) {
    // If shard 0 has cut, all were frozen, and an interrupted attempt may still succeed.
    absl::Status status = begun->existed() ? absl::OkStatus() : Freeze(snapshot.number());
    if (status.ok()) status = Cut(request.ends_transfer(), &snapshot);
    if (!status.ok()) {
      Abort(snapshot.number()).IgnoreError();  // the freeze expires anyway
      return status;
    }
    OPENEFS_RETURN_IF_ERROR(AskFirst(publish).status());
    snapshot.set_state(pb::SnapshotRecord::PUBLISHED);
  }
  OPENEFS_RETURN_IF_ERROR(TellOthers(publish));
  return snapshot;
}

absl::StatusOr<pb::SnapshotsResult> SnapshotCoordinator::Begin(const pb::BeginSnapshot& request) {
  pb::Operation begin;
  *begin.mutable_begin_snapshot() = request;
  for (int retries = 0;; ++retries) {
    absl::StatusOr<pb::SnapshotsResult> begun = AskFirst(begin);
    if (!absl::IsAborted(begun.status())) return begun;
    if (retries == kBeginRetries || !signal_->Sleep(kBeginRetryMs))
      return absl::UnavailableError(begun.status().message());
  }
}

// Afterwards all shards are frozen, and no transaction between them is half done.
absl::Status SnapshotCoordinator::Freeze(uint64_t number) {
  pb::Operation freeze;
  freeze.mutable_freeze_shard()->set_number(number);
  for (int round = 0; round < kFreezeRounds; ++round) {
    const Results shards = Ask(0, ShardCount(fs_), freeze);
    if (!shards.ok()) return shards.status();
    std::map<uint64_t, pb::Leg> last_legs;
    for (const pb::OperationResult& shard : *shards) {
      for (const pb::Leg& leg : shard.snapshots().legs()) {
        pb::Leg& last = last_legs[leg.transaction()];
        if (leg.route_size() > last.route_size()) last = leg;
      }
    }
    if (last_legs.empty()) return absl::OkStatus();
    OPENEFS_RETURN_IF_ERROR(EndTransactions(last_legs));
  }
  return StatusOfShard(pb::FS_EXPIRED);
}

// Clients begin the aborted ones anew after the cut.
absl::Status SnapshotCoordinator::EndTransactions(const std::map<uint64_t, pb::Leg>& legs) {
  using metadata::Settlement;
  std::vector<Settlement> open;
  open.reserve(legs.size());
  for (const auto& [transaction, leg] : legs)
    open.emplace_back(fs_, leg, Settlement::IfUndecided::kAbort);
  while (!open.empty()) {
    std::vector<pb::SegmentRequest> steps(open.size());
    std::ranges::transform(open, steps.begin(), &Settlement::Next);
    const Results results = Send(std::move(steps));
    if (!results.ok()) return results.status();
    for (size_t i = 0; i < open.size(); ++i) open[i].Take((*results)[i]);
    std::erase_if(open, [](const Settlement& settlement) { return settlement.done(); });
  }
  return absl::OkStatus();
}

// Shard 0 cuts first and purges last, so its list has whatever any shard has.
absl::Status SnapshotCoordinator::Cut(bool ends_transfer, pb::SnapshotRecord* snapshot) {
  pb::Operation cut;
  cut.mutable_cut_snapshot()->set_ends_transfer(ends_transfer);
  *cut.mutable_cut_snapshot()->mutable_snapshot() = *snapshot;
  const absl::StatusOr<pb::SnapshotsResult> first = AskFirst(cut);
  if (!first.ok()) return first.status();
  *cut.mutable_cut_snapshot()->mutable_snapshot() = *snapshot = first->snapshots(0);
  return TellOthers(cut);
}

// The log of shard 0 decides between this and a publication by another coordinator.
absl::Status SnapshotCoordinator::Abort(uint64_t number) {
  pb::Operation drop = DropOperation(number);
  drop.mutable_drop_snapshot()->set_unless_published(true);
  const absl::StatusOr<pb::SnapshotsResult> first = AskFirst(drop);
  if (!first.ok()) return first.status();
  const bool is_published =
      !first->snapshots().empty() && first->snapshots(0).state() == pb::SnapshotRecord::PUBLISHED;
  return is_published ? absl::OkStatus() : TellOthers(drop);
}

absl::StatusOr<pb::SnapshotsResult> SnapshotCoordinator::List() {
  pb::Operation list;
  list.mutable_list_snapshots();
  return AskFirst(list);
}

absl::StatusOr<pb::SnapshotsResult> SnapshotCoordinator::ListWithBytes() {
  constexpr uint32_t kShardsAtOnce = 64;  // each may answer with 2,000 records
  absl::StatusOr<pb::SnapshotsResult> listed = List();
  if (!listed.ok() || listed->snapshots().empty()) return listed;
  pb::Operation list;
  list.mutable_list_snapshots();
  std::map<uint64_t, int64_t> bytes;
  for (uint32_t begin = 1; begin < ShardCount(fs_); begin += kShardsAtOnce) {
    const Results shards = Ask(begin, std::min(begin + kShardsAtOnce, ShardCount(fs_)), list);
    if (!shards.ok()) return shards.status();
    for (const pb::OperationResult& shard : *shards) {
      for (const auto& snapshot : shard.snapshots().snapshots())
        bytes[snapshot.number()] += snapshot.bytes();
    }
  }
  for (pb::SnapshotRecord& snapshot : *listed->mutable_snapshots())
    snapshot.set_bytes(snapshot.bytes() + bytes[snapshot.number()]);
  return listed;
}

absl::StatusOr<bool> SnapshotCoordinator::Has(uint64_t number, const std::string& uuid,
                                              uint32_t shards) {
  OPENEFS_ASSIGN_OR_RETURN(const auto results,
                           Ask(0, std::min(shards, ShardCount(fs_)), FindOperation(number)));
  return std::ranges::all_of(results, [&](const pb::OperationResult& shard) {
    return std::ranges::any_of(shard.snapshots().snapshots(), [&](const pb::SnapshotRecord& each) {
      return each.number() == number && each.uuid() == uuid &&
             each.state() != pb::SnapshotRecord::DELETING;
    });
  });
}

absl::StatusOr<bool> SnapshotCoordinator::HasOrHad(uint64_t number, const std::string& uuid,
                                                   uint64_t bookmark) {
  OPENEFS_ASSIGN_OR_RETURN(const auto results, Ask(0, ShardCount(fs_), FindOperation(number)));
  const auto is_published = [&](const pb::SnapshotRecord& each) {
    return each.number() == number && each.uuid() == uuid &&
           each.state() == pb::SnapshotRecord::PUBLISHED;
  };
  return std::ranges::all_of(results, [&](const pb::OperationResult& shard) {
    return std::ranges::count(shard.snapshots().head().bookmarks(), bookmark) > 0 ||
           std::ranges::any_of(shard.snapshots().snapshots(), is_published);
  });
}

absl::Status SnapshotCoordinator::Name(uint64_t number, const std::string& name) {
  pb::Operation publish;
  publish.mutable_publish_snapshot()->set_number(number);
  publish.mutable_publish_snapshot()->set_name(name);
  OPENEFS_RETURN_IF_ERROR(TellOthers(publish));
  return AskFirst(publish).status();  // last, so that List shows it once all shards have it
}

absl::StatusOr<uint32_t> SnapshotCoordinator::NoteDataKey(uint32_t version) {
  pb::Operation note;
  note.mutable_note_data_key()->set_version(version);
  OPENEFS_ASSIGN_OR_RETURN(const pb::SnapshotsResult first, AskFirst(note));
  return first.head().newest_data_key();
}

absl::Status SnapshotCoordinator::Drop(uint64_t number, uint64_t bookmark) {
  const absl::StatusOr<pb::SnapshotsResult> first = AskFirst(DropOperation(number, bookmark));
  if (!first.ok() || first->snapshots().empty()) return first.status();
  return TellOthers(DropOperation(number, bookmark));
}

absl::StatusOr<bool> SnapshotCoordinator::Purge() {
  const absl::StatusOr<pb::SnapshotsResult> listed = List();
  if (!listed.ok()) return listed.status();
  const auto next = std::ranges::find(listed->snapshots(), pb::SnapshotRecord::DELETING,
                                      &pb::SnapshotRecord::state);
  if (next == listed->snapshots().end()) return false;
  OPENEFS_RETURN_IF_ERROR(TellOthers(DropOperation(next->number())));
  absl::StatusOr<bool> is_gone = PurgeShards(1, ShardCount(fs_), next->number());
  if (is_gone.ok() && *is_gone) is_gone = PurgeShards(0, 1, next->number());
  if (!is_gone.ok()) return is_gone;
  return true;
}

// True: the snapshot is gone from those shards.
absl::StatusOr<bool> SnapshotCoordinator::PurgeShards(uint32_t begin_shard, uint32_t end_shard,
                                                      uint64_t number) {
  pb::Operation purge;
  purge.mutable_purge_snapshot()->set_number(number);
  std::vector<pb::SegmentRequest> left;
  for (uint32_t shard = begin_shard; shard < end_shard; ++shard)
    left.push_back(metadata::SegmentFor(ShardId(fs_, shard), purge));
  for (int entry = 0; entry < kPurgeEntries && !left.empty(); ++entry) {
    const std::vector<pb::SegmentRequest> asked = std::exchange(left, {});
    const Results results = Send(asked);
    if (!results.ok()) return results.status();
    for (size_t i = 0; i < asked.size(); ++i) {
      if ((*results)[i].purge().more()) left.push_back(asked[i]);
    }
  }
  return left.empty();
}

absl::Status SnapshotCoordinator::SetDirectory(bool enabled) {
  pb::Operation set;
  set.mutable_set_snapshot_directory()->set_enabled(enabled);
  OPENEFS_RETURN_IF_ERROR(TellOthers(set));
  return AskFirst(set).status();  // last, so that List shows it once all shards have it
}

}  // namespace openefs::control
