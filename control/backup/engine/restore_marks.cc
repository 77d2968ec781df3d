#include "control/backup/engine/restore_marks.h"

#include <algorithm>
#include <vector>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/file_systems/transfer/shard_calls.h"

namespace openefs::control {
namespace {

struct ShardMarks {
  uint64_t highest = 0;
  std::vector<uint32_t> recoveries;  // by shard
};

absl::StatusOr<ShardMarks> CollectMarks(JobContext& job, FileSystemId fs, uint64_t least,
                                        const pb::Operation& operation) {
  std::vector<FileSystemId> shards;
  for (uint32_t shard = 0; shard < ShardCount(fs); ++shard) shards.push_back(ShardId(fs, shard));
  OPENEFS_ASSIGN_OR_RETURN(const auto results,
                           CallShards(job.metadata, job.signal, shards, operation));
  ShardMarks marks;
  for (const pb::OperationResult& result : results) {
    const pb::SnapshotHead& head = result.snapshots().head();
    if (head.restore_mark() < least) {
      return absl::FailedPreconditionError(
          "The destination went back to an earlier state during the restore. Start it again.");
    }
    marks.highest = std::max(marks.highest, head.restore_mark());
    marks.recoveries.push_back(head.recoveries());
  }
  return marks;
}

absl::StatusOr<ShardMarks> ReadMarks(JobContext& job, FileSystemId fs, uint64_t least) {
  pb::Operation read_head;
  read_head.mutable_list_snapshots()->set_number(0);
  return CollectMarks(job, fs, least, read_head);
}

}  // namespace

absl::Status CheckRestoreMark(JobContext& job, FileSystemId fs, uint64_t mark) {
  return mark == 0 ? absl::OkStatus() : ReadMarks(job, fs, mark).status();
}

absl::StatusOr<uint64_t> RunMarkedStep(JobContext& job, FileSystemId fs, uint64_t mark,
                                       absl::FunctionRef<absl::Status()> step) {
  OPENEFS_ASSIGN_OR_RETURN(const ShardMarks before, ReadMarks(job, fs, mark));
  OPENEFS_RETURN_IF_ERROR(step());
  const uint64_t next = before.highest + 1;
  pb::Operation raise;
  raise.mutable_raise_restore_mark()->set_from(mark);
  raise.mutable_raise_restore_mark()->set_to(next);
  OPENEFS_ASSIGN_OR_RETURN(const ShardMarks after, CollectMarks(job, fs, next, raise));
  if (after.recoveries == before.recoveries) return next;
  return absl::UnavailableError("The destination was recovered during the last step.");
}

}  // namespace openefs::control
