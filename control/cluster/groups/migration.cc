#include "control/cluster/groups/migration.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/text.h"
#include "common/violations.h"
#include "control/cluster/groups/group_choice.h"

namespace openefs::control {
namespace {

using Residence = pb::Residence;

// It outlasts an election. Clients wait so long when the new group dies after the seal.
constexpr int64_t kPatienceMs = 4'000;

// So many batches more than the first scan took may go by until no changed row is left.
constexpr uint64_t kMostBatchesToCatchUp = 1'000;

// Of beginnings and decisions of other migrations, between reading the map and asking.
constexpr int kMostRaces = 8;

// FAILED_PRECONDITION: the migration cannot succeed. ABORTED: another process was faster.
absl::Status MeaningOf(GroupId group, pb::FsError error) {
  const auto fails = [group](const char* why) {
    return absl::FailedPreconditionError(absl::StrCat("group ", group, " ", why));
  };
  switch (error) {
    case pb::FS_STALE:
      return absl::AbortedError("another process carries the migration on");
    case pb::FS_DELAY:
      return absl::ResourceExhaustedError(absl::StrCat("group ", group, " is busy"));
    case pb::FS_NOSPC:
      return fails("has full disks");
    case pb::FS_DQUOT:
      return fails("would have too many clients");
    case pb::FS_EXIST:
      return fails("uses an id that the file system has too: choose another group");
    case pb::FS_NOT_SAME:
      return fails("has another time than the old group: mend the clocks of their hosts");
    case pb::FS_XDEV:
      return fails("has a client that holds files of two file systems: mount it anew");
    default:
      return fails(absl::StrCat("refuses: ", pb::FsError_Name(error)).c_str());
  }
}

pb::Operation AdvanceOf(FileSystemId fs_id, uint64_t number, pb::Migration::Step step,
                        const std::string& failure) {
  constexpr size_t kMostFailureBytes = 256;
  pb::Operation operation;
  pb::AdvanceMigration* advance = operation.mutable_advance_migration();
  advance->set_fs_id(fs_id);
  advance->set_migration(number);
  advance->set_step(step);
  advance->set_failure(ToValidUtf8(failure, kMostFailureBytes));
  return operation;
}

// A migration cannot even be given up with a group that does not answer. No migration has the
// number 0, so the question changes nothing.
absl::Status CheckTakesPart(metadata::MetadataClient& client, GroupId group, FileSystemId fs_id) {
  pb::Operation nothing;
  nothing.mutable_drop_rows()->set_fs_id(fs_id);
  const auto answer =
      metadata::Execute(client, group, std::move(nothing), {.timeout_ms = kPatienceMs});
  if (answer.ok() || metadata::RefusalOf(answer.status()).has_value()) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("group ", group, " does not answer"));
}

// What does not exist is left for the system group to refuse.
absl::Status CheckGroups(metadata::MetadataClient& client, const pb::ClusterState& state,
                         FileSystemId fs_id, GroupId to) {
  const auto fs = std::ranges::find(state.file_systems(), fs_id, &pb::FileSystem::fs_id);
  const bool has_group =
      to == kFirstNamespaceGroup ||
      std::ranges::count(state.metadata_groups(), to, &pb::MetadataGroup::id) > 0;
  if (fs == state.file_systems().end() || !has_group) return absl::OkStatus();
  const absl::Status old_group = CheckTakesPart(client, fs->groups(0), fs_id);
  return old_group.ok() ? CheckTakesPart(client, to, fs_id) : old_group;
}

absl::StatusOr<uint64_t> NumberOf(const pb::OperationResult& begun, GroupId to) {
  const pb::Migration& migration = begun.file_system().migration();
  if (migration.to() == to && migration.step() != pb::Migration::GIVEN_UP)
    return migration.number();
  return absl::FailedPreconditionError(
      absl::StrCat("its migration to group ", migration.to(), " has not finished yet"));
}

absl::Status WhyNotBegun(pb::FsError error, GroupId to) {
  if (error == pb::FS_NOENT) return absl::NotFoundError("there is no such file system");
  return absl::InvalidArgumentError(
      absl::StrCat("group ", to, " has it already, does not exist or is not ready"));
}

}  // namespace

absl::Status CheckDestination(const pb::ClusterState& state, const pb::FileSystem& fs, GroupId to,
                              bool fewer_replicas) {
  const uint32_t replicas = ReplicasOf(state, to);
  if (replicas == 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "group ", to, " accepts no file systems: `openefs cluster status` lists the groups"));
  }
  if (fewer_replicas || replicas >= ReplicasOf(state, fs.groups(0))) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "group ", to, " has only ", replicas,
      " replicas, so it tolerates fewer failures: pass --accept-fewer-replicas to proceed"));
}

absl::StatusOr<uint64_t> BeginMigration(metadata::MetadataClient& client, FileSystemId fs_id,
                                        GroupId to) {
  for (int tries = 0; tries < kMostRaces; ++tries) {
    const auto state = GetClusterState(client);
    if (!state.ok()) return state.status();
    if (absl::Status fit = CheckGroups(client, *state, fs_id, to); !fit.ok()) return fit;
    pb::Operation begin;
    begin.mutable_begin_migration()->set_fs_id(fs_id);
    begin.mutable_begin_migration()->set_to(to);
    begin.mutable_begin_migration()->set_migration_steps(state->map().migration_steps());
    const auto begun = Execute(client, kSystemGroup, std::move(begin), {.accepted = pb::FS_EXIST});
    if (begun.ok()) return NumberOf(*begun, to);
    const std::optional<pb::FsError> error = metadata::RefusalOf(begun.status());
    if (!error.has_value()) return begun.status();
    if (*error != pb::FS_NOT_SAME) return WhyNotBegun(*error, to);
  }
  return absl::UnavailableError("conflict with concurrent migrations: try again");
}

absl::StatusOr<pb::FileSystem> GiveUpMigration(metadata::MetadataClient& client,
                                               const pb::FileSystem& file_system,
                                               const std::string& why) {
  const auto decided = Execute(client, kSystemGroup,
                               AdvanceOf(file_system.fs_id(), file_system.migration().number(),
                                         pb::Migration::GIVEN_UP, why));
  if (!decided.ok()) return decided.status();
  return decided->file_system();
}

std::string DescribeMigration(const pb::FileSystem& file_system) {
  if (!file_system.has_migration()) return "";
  const pb::Migration& migration = file_system.migration();
  switch (migration.step()) {
    case pb::Migration::COPYING:
      return absl::StrCat("is being copied to group ", migration.to());
    case pb::Migration::SWITCHED:
      return absl::StrCat("has migrated, and group ", migration.from(), " drops its rows");
    default:
      return absl::StrCat("does not migrate (", file_system.migration_failure(), "), and group ",
                          migration.to(), " drops its rows");
  }
}

Migrator::Migrator(metadata::MetadataClient* client, const Clock* clock,
                   std::shared_ptr<StopSignal> signal, pb::FileSystem file_system)
    : client_(*client),
      clock_(*clock),
      signal_(std::move(signal)),
      fs_id_(file_system.fs_id()),
      name_(file_system.name()),
      migration_(file_system.migration()) {}

absl::StatusOr<Migrator::Outcome> Migrator::Run(int64_t slice_ms) {
  end_ms_ = clock_.MonotonicMs() + slice_ms;
  if (migration_.step() == pb::Migration::COPYING) {
    const absl::StatusOr<Outcome> copied = CopyAndDecide();
    if (!copied.ok() || *copied != Outcome::kEnded) return copied;
  }
  return migration_.step() == pb::Migration::ENDED ? Outcome::kEnded : Finish();
}

// Giving up is safe at any time, also on a mere timeout: the system group takes one decision only,
// and no group acts before it.
absl::StatusOr<Migrator::Outcome> Migrator::CopyAndDecide() {
  const absl::StatusOr<Outcome> copied = Copy();
  if (copied.ok() && *copied != Outcome::kEnded) return copied;
  const absl::Status& failure = copied.status();
  const bool gives_up =
      absl::IsFailedPrecondition(failure) || (sealed_ && !absl::IsAborted(failure));
  if (!copied.ok() && (!gives_up || signal_->Stopped())) return failure;
  const absl::Status decided =
      copied.ok() ? Advance(pb::Migration::SWITCHED)
                  : Advance(pb::Migration::GIVEN_UP, std::string(failure.message()));
  if (!decided.ok()) return decided;
  return Outcome::kEnded;
}

// kEnded: the new group has every row, and the old one is sealed.
absl::StatusOr<Migrator::Outcome> Migrator::Copy() {
  const auto left = SetResidence(migration_.from(), Residence::LEAVING);
  if (absl::IsResourceExhausted(left.status())) return Outcome::kWaits;
  if (!left.ok()) return left.status();
  sealed_ = left->residence().state() == Residence::SEALED;
  absl::StatusOr<pb::ResidenceResult> arrival = SetResidence(migration_.to(), Residence::ARRIVING);
  while (arrival.ok() && arrival->residence().state() == Residence::ARRIVING) {
    if (!sealed_ && !caught_up_ && IsTimeOver()) return Outcome::kGoesOn;
    if (!sealed_ && caught_up_) {
      if (absl::Status sealed = Seal(); !sealed.ok()) return sealed;
    }
    arrival = SendBatch(arrival->taken());
  }
  if (!arrival.ok()) return arrival.status();
  const Residence& residence = arrival->residence();
  if (residence.state() == Residence::ARRIVED && residence.migration() == migration_.number()) {
    return Outcome::kEnded;
  }
  return MeaningOf(migration_.to(), pb::FS_STALE);
}

absl::Status Migrator::Seal() {
  sealed_ = true;
  return SetResidence(migration_.from(), Residence::SEALED).status();
}

absl::StatusOr<pb::ResidenceResult> Migrator::SendBatch(uint64_t taken) {
  pb::Operation send;
  send.mutable_send_rows()->set_fs_id(fs_id_);
  send.mutable_send_rows()->set_migration(migration_.number());
  send.mutable_send_rows()->set_taken(taken);
  Result sent = Ask(migration_.from(), std::move(send));
  if (!sent.ok()) return sent.status();
  const pb::RowBatch& batch = sent->batch();
  caught_up_ = batch.caught_up();
  rows_sent_ += static_cast<uint64_t>(batch.rows_size());
  if (!sealed_ && !caught_up_ && batch.scan_batches() != 0 &&
      batch.number() > 2 * batch.scan_batches() + kMostBatchesToCatchUp) {
    return absl::FailedPreconditionError(
        "it changes faster than it can be copied: limit its throughput for a while");
  }
  pb::Operation take;
  take.mutable_take_rows()->set_fs_id(fs_id_);
  take.mutable_take_rows()->set_migration(migration_.number());
  take.mutable_take_rows()->mutable_batch()->Swap(sent->mutable_batch());
  const Result took = Ask(migration_.to(), std::move(take));
  if (!took.ok()) return took.status();
  return took->residence();
}

// The winner comes first, because clients wait for it.
absl::StatusOr<Migrator::Outcome> Migrator::Finish() {
  const bool switched = migration_.step() == pb::Migration::SWITCHED;
  const GroupId winner = switched ? migration_.to() : migration_.from();
  const GroupId loser = switched ? migration_.from() : migration_.to();
  for (const auto& [group, state] :
       {std::pair(winner, Residence::SERVING), std::pair(loser, Residence::GONE)}) {
    if (const auto set = SetResidence(group, state); !set.ok()) return set.status();
    const absl::StatusOr<Outcome> dropped = Drop(group);
    if (!dropped.ok() || *dropped != Outcome::kEnded) return dropped;
  }
  if (absl::Status ended = Advance(pb::Migration::ENDED); !ended.ok()) return ended;
  return Outcome::kEnded;
}

absl::StatusOr<Migrator::Outcome> Migrator::Drop(GroupId group) {
  pb::Operation drop;
  drop.mutable_drop_rows()->set_fs_id(fs_id_);
  drop.mutable_drop_rows()->set_migration(migration_.number());
  do {
    const Result dropped = Ask(group, drop);
    if (!dropped.ok()) return dropped.status();
    if (!dropped->purge().more()) return Outcome::kEnded;
  } while (!IsTimeOver());
  return Outcome::kGoesOn;
}

absl::Status Migrator::Advance(pb::Migration::Step step, const std::string& failure) {
  const Result now = Ask(kSystemGroup, AdvanceOf(fs_id_, migration_.number(), step, failure));
  if (!now.ok()) return now.status();
  const pb::Migration& recorded = now->file_system().migration();
  migration_.set_step(recorded.number() == migration_.number() ? recorded.step()
                                                               : pb::Migration::ENDED);
  Log(failure.empty() ? LogLevel::kInfo : LogLevel::kWarning, "control.migration",
      {{"file_system", name_},
       {"from", migration_.from()},
       {"to", migration_.to()},
       {"step", pb::Migration::Step_Name(migration_.step())},
       {"why", now->file_system().migration_failure()}});
  return absl::OkStatus();
}

absl::StatusOr<pb::ResidenceResult> Migrator::SetResidence(GroupId group, Residence::State state) {
  pb::Operation set;
  set.mutable_set_residence()->set_fs_id(fs_id_);
  set.mutable_set_residence()->mutable_residence()->set_state(state);
  set.mutable_set_residence()->mutable_residence()->set_migration(migration_.number());
  const Result now = Ask(group, std::move(set));
  if (!now.ok()) return now.status();
  if (now->residence().residence().migration() != migration_.number()) {
    return MeaningOf(group, pb::FS_STALE);
  }
  return now->residence();
}

Migrator::Result Migrator::Ask(GroupId group, pb::Operation operation) {
  Result result = metadata::Execute(client_, group, std::move(operation),
                                    {.signal = signal_, .timeout_ms = kPatienceMs});
  if (result.ok() || IsViolation(result.status())) return result;
  if (const auto error = metadata::RefusalOf(result.status())) return MeaningOf(group, *error);
  return absl::UnavailableError(absl::StrCat("group ", group, " does not answer"));
}

}  // namespace openefs::control
