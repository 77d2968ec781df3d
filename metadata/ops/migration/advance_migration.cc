#include "metadata/ops/migration/advance_migration.h"

#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

constexpr size_t kMaxFailureBytes = 512;

// False: the step does not follow.
bool Advance(Transaction& txn, const pb::AdvanceMigration& request, pb::FileSystem* fs) {
  pb::Migration& migration = *fs->mutable_migration();
  const bool is_decided = migration.step() != pb::Migration::COPYING;
  if (request.step() == pb::Migration::ENDED) {
    if (is_decided) fs->clear_migration();
    return is_decided;
  }
  if (is_decided) return false;
  if (request.step() == pb::Migration::SWITCHED) {
    fs->set_groups(0, migration.to());
  } else if (request.step() == pb::Migration::GIVEN_UP) {
    fs->set_migration_failure(request.failure());
  } else {
    return false;
  }
  migration.set_step(request.step());
  (void)CountMigrationStep(txn);
  return true;
}

}  // namespace

pb::FsError AdvanceMigrationOp::Apply(OperationContext& context, const Request& request,
                                      pb::OperationResult* result) {
  if (request.failure().size() > kMaxFailureBytes) return pb::FS_INVAL;
  Transaction& txn = context.txn;
  pb::FileSystem& fs = *result->mutable_file_system();
  if (!txn.GetRecord(keys::FileSystem(request.fs_id()), &fs)) return pb::FS_NOENT;
  const bool is_meant = fs.has_migration() && fs.migration().number() == request.migration();
  if (!is_meant || !Advance(txn, request, &fs)) return pb::FS_OK;
  txn.PutRecord(keys::FileSystem(fs.fs_id()), fs);
  BumpEpoch(txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
