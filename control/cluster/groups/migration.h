// Carries a file system's migration from one group to another (docs/internals/groups.md). The three
// groups have all of its state, so any number of processes may do this at once, and any may die.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/clock.h"
#include "control/core/records/system_client.h"

namespace openefs::control {

// Whether the file system may go there. INVALID_ARGUMENT: the group takes none.
// FAILED_PRECONDITION: it has fewer replicas than the present one, and that is not accepted.
absl::Status CheckDestination(const pb::ClusterState& state, const pb::FileSystem& fs, GroupId to,
                              bool fewer_replicas);

// Has the system group note the migration, which the job migrate_file_systems then carries out.
// Returns its number, also if that very migration is under way already.
// An error says in one line why not: NOT_FOUND, INVALID_ARGUMENT, FAILED_PRECONDITION, UNAVAILABLE.
absl::StatusOr<uint64_t> BeginMigration(metadata::MetadataClient& client, FileSystemId fs_id,
                                        GroupId to);

// Decides against the migration unless it is decided already, and returns the record as it is then.
absl::StatusOr<pb::FileSystem> GiveUpMigration(metadata::MetadataClient& client,
                                               const pb::FileSystem& file_system,
                                               const std::string& why);

// For people, to follow the file system's id. Empty: it does not migrate.
std::string DescribeMigration(const pb::FileSystem& file_system);

class Migrator {
 public:
  // `file_system` has a migration. `client` and `clock` outlive the migrator.
  Migrator(metadata::MetadataClient* client, const Clock* clock, std::shared_ptr<StopSignal> signal,
           pb::FileSystem file_system);

  enum class Outcome {
    kEnded,
    kGoesOn,  // the time is over
    kWaits,   // another file system leaves the old group first
  };
  // Blocks for about `slice_ms`, and longer while clients wait: it never stops between the seal and
  // the moment in which a group serves again. After an error a later run goes on.
  absl::StatusOr<Outcome> Run(int64_t slice_ms);

  uint64_t rows_sent() const { return rows_sent_; }

 private:
  using Result = absl::StatusOr<pb::OperationResult>;

  absl::StatusOr<Outcome> CopyAndDecide();
  absl::StatusOr<Outcome> Copy();
  absl::StatusOr<pb::ResidenceResult> SendBatch(uint64_t taken);
  absl::Status Seal();
  absl::StatusOr<Outcome> Finish();
  absl::StatusOr<Outcome> Drop(GroupId group);
  absl::Status Advance(pb::Migration::Step step, const std::string& failure = "");
  absl::StatusOr<pb::ResidenceResult> SetResidence(GroupId group, pb::Residence::State state);
  Result Ask(GroupId group, pb::Operation operation);
  bool IsTimeOver() const { return clock_.MonotonicMs() >= end_ms_; }

  metadata::MetadataClient& client_;
  const Clock& clock_;
  const std::shared_ptr<StopSignal> signal_;
  const FileSystemId fs_id_;
  const std::string name_;
  pb::Migration migration_;  // as the system group last said; ENDED: it is over
  int64_t end_ms_ = 0;
  bool sealed_ = false;     // or may be
  bool caught_up_ = false;  // by the last batch
  uint64_t rows_sent_ = 0;
};

}  // namespace openefs::control
