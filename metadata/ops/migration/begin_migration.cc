#include "metadata/ops/migration/begin_migration.h"

#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

bool TakesFileSystems(const Transaction& txn, GroupId id) {
  pb::MetadataGroup group;
  return id == kFirstNamespaceGroup ||
         (txn.GetRecord(keys::MetadataGroup(id), &group) && group.ready());
}

}  // namespace

pb::FsError BeginMigrationOp::Apply(OperationContext& context, const Request& request,
                                    pb::OperationResult* result) {
  Transaction& txn = context.txn;
  pb::FileSystem& fs = *result->mutable_file_system();
  if (!txn.GetRecord(keys::FileSystem(request.fs_id()), &fs)) return pb::FS_NOENT;
  if (fs.has_migration()) return pb::FS_EXIST;
  if (request.migration_steps() != MigrationSteps(txn)) return pb::FS_NOT_SAME;
  if (fs.groups_size() != 1 || fs.groups(0) == request.to()) return pb::FS_INVAL;
  if (!TakesFileSystems(txn, request.to())) return pb::FS_INVAL;
  fs.mutable_migration()->set_number(CountMigrationStep(txn));
  fs.mutable_migration()->set_from(fs.groups(0));
  fs.mutable_migration()->set_to(request.to());
  fs.clear_migration_failure();
  if (context.environment.rules >= kRulesTimedMigrations)
    fs.set_last_migration_ms(context.environment.WallMs());
  txn.PutRecord(keys::FileSystem(fs.fs_id()), fs);
  BumpEpoch(txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
