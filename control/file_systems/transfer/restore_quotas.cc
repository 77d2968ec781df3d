#include "control/file_systems/transfer/restore_quotas.h"

#include <optional>
#include <string>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/shards.h"
#include "control/file_systems/transfer/path_finder.h"
#include "control/file_systems/transfer/shard_calls.h"
#include "metadata/client/shards/quota_admin.h"

namespace openefs::control {
namespace {

constexpr uint32_t kRestoredQuotasPerStep = 16;
// Enough to count a small tree. The job tend_quotas finishes the others.
constexpr int kStepsPerRestoredQuota = 32;
// These keep the record of the restore small.
constexpr int kMaxReportedQuotas = 10;
constexpr size_t kMaxReportedPathBytes = 512;

// A directory and its quota in one snapshot.
struct QuotaDirectory {
  std::optional<uint32_t> generation;  // without a value: there is no such directory
  pb::QuotaRecord quota;

  // Also one without a limit, which exempts the directory from a default.
  bool HasQuota() const {
    return generation.has_value() && quota.version() != 0 &&
           quota.state() != pb::QuotaRecord::DELETING;
  }
};

absl::StatusOr<QuotaDirectory> ReadQuotaDirectory(PathFinder& snapshot, InodeId id,
                                                  const std::string& quota_row) {
  OPENEFS_ASSIGN_OR_RETURN(const std::string inode_row, snapshot.ReadRow(metadata::MakeChangeKey(
                                                            metadata::ChangeTag::kInode, id)));
  QuotaDirectory directory;
  pb::InodeRecord inode;
  if (!inode.ParseFromString(inode_row) || !directory.quota.ParseFromString(quota_row))
    return absl::InternalError("a malformed inode or quota");
  if (inode.type() == pb::DIRECTORY) directory.generation = inode.generation();
  return directory;
}

absl::Status ReportQuota(PathFinder& snapshot, InodeId id, pb::SnapshotRestore::Quotas* report) {
  report->set_count(report->count() + 1);
  if (report->paths_size() == kMaxReportedQuotas) return absl::OkStatus();
  OPENEFS_ASSIGN_OR_RETURN(const std::string path, snapshot.PathOf(id));
  if (!path.empty() && path.size() <= kMaxReportedPathBytes) report->add_paths(path);
  return absl::OkStatus();
}

std::string FirstQuotaKeyOf(pb::QuotaId::Kind kind) {
  return metadata::MakeChangeKey(metadata::ChangeTag::kQuota, 0,
                                 std::string(1, static_cast<char>(kind)));
}

class QuotaRestorer {
 public:
  QuotaRestorer(const TransferContext& context, uint64_t safety, pb::SnapshotRestore* restore)
      : restore_(*restore),
        admin_(&context.metadata, context.fs, context.signal),
        safety_(&context.metadata, context.fs, safety),
        target_(&context.metadata, context.fs, restore->snapshot_number()) {}

  // After a failback one inode number can stand for different directories in the two snapshots.
  absl::Status FollowDirectory(const pb::DiffResult::Row& row) {
    const pb::QuotaId id = metadata::QuotaOfChangeKey(row.key());
    OPENEFS_ASSIGN_OR_RETURN(const QuotaDirectory before,
                             ReadQuotaDirectory(safety_, id.number(), row.old_value()));
    OPENEFS_ASSIGN_OR_RETURN(const QuotaDirectory after,
                             ReadQuotaDirectory(target_, id.number(), row.value()));
    if (before.generation == after.generation) return absl::OkStatus();
    if (before.quota.version() != 0) OPENEFS_RETURN_IF_ERROR(admin_.Delete(id));
    if (before.HasQuota()) {
      OPENEFS_RETURN_IF_ERROR(ReportQuota(safety_, id.number(), restore_.mutable_deleted_quotas()));
    }
    if (!after.HasQuota()) return absl::OkStatus();
    OPENEFS_RETURN_IF_ERROR(admin_.Put(id, after.quota.limit(), after.quota.source()));
    return ReportQuota(target_, id.number(), restore_.mutable_restored_quotas());
  }

  void BeginCount(const pb::QuotaId& id) {
    for (int step = 0; step < kStepsPerRestoredQuota; ++step) {
      if (!admin_.Advance(id).value_or(false)) return;
    }
  }

 private:
  pb::SnapshotRestore& restore_;
  metadata::QuotaAdmin admin_;
  PathFinder safety_;
  PathFinder target_;
};

}  // namespace

absl::StatusOr<bool> RestoreDirectoryQuotas(const TransferContext& context, uint64_t safety,
                                            pb::SnapshotRestore* restore) {
  pb::Operation operation;
  pb::ReadDiff& read = *operation.mutable_read_diff();
  read.set_from(safety);
  read.set_to(restore->snapshot_number());
  read.set_after(restore->quotas_after().empty() ? FirstQuotaKeyOf(pb::QuotaId::DIRECTORY)
                                                 : restore->quotas_after());
  read.set_end(FirstQuotaKeyOf(pb::QuotaId::USER));
  read.set_max_keys(kRestoredQuotasPerStep);
  read.set_with_old_values(true);
  OPENEFS_ASSIGN_OR_RETURN(
      const pb::OperationResult result,
      CallShard(context.metadata, context.signal, ShardId(context.fs, 0), operation));
  const pb::DiffResult& page = result.diff();
  QuotaRestorer restorer(context, safety, restore);
  for (const pb::DiffResult::Row& row : page.rows()) {
    absl::Status status = restorer.FollowDirectory(row);
    // Clients are writing again. The directory may be gone, or there may be too many quotas.
    if (!status.ok() && !absl::IsNotFound(status) && !absl::IsFailedPrecondition(status))
      return status;
  }
  for (const pb::DiffResult::Row& row : page.rows())
    restorer.BeginCount(metadata::QuotaOfChangeKey(row.key()));
  restore->set_quotas_after(page.next());
  return page.last();
}

}  // namespace openefs::control
