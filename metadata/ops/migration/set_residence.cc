#include "metadata/ops/migration/set_residence.h"

#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/client_table.h"
#include "metadata/state/residence.h"
#include "metadata/state/shard_table.h"
#include "metadata/state/state_table.h"

namespace openefs::metadata {
namespace {

using Residence = pb::Residence;

// The group's first step in a migration. It may be the last one too, where that was given up.
bool MayJoin(const Transaction& txn, FileSystemId fs, const Residence& now, Residence::State next) {
  if (next == Residence::LEAVING || next == Residence::SERVING) {
    return now.state() == Residence::SERVING;
  }
  if (next != Residence::ARRIVING && next != Residence::GONE) return false;
  const bool never_had_it = now.migration() == 0 && !IsFormatted(txn, fs);
  return never_had_it || (now.state() == Residence::GONE && !txn.Contains(keys::Transfer(fs)));
}

bool MayGoOn(Residence::State now, Residence::State next) {
  switch (now) {
    case Residence::LEAVING:
      return next == Residence::SEALED || next == Residence::SERVING;
    case Residence::SEALED:
    case Residence::ARRIVED:
      return next == Residence::SERVING || next == Residence::GONE;
    case Residence::ARRIVING:
      return next == Residence::GONE;
    default:
      return false;
  }
}

bool Follows(const Transaction& txn, FileSystemId fs, const Residence& now, const Residence& next) {
  if (next.migration() > now.migration()) return MayJoin(txn, fs, now, next.state());
  return next.migration() == now.migration() && MayGoOn(now.state(), next.state());
}

pb::FsError Enter(OperationContext& context, FileSystemId fs, Residence::State state) {
  Transaction& txn = context.txn;
  const FileSystemId leaving = LeavingFileSystem(txn, context.environment);
  // What a removed client has left has no record, so the walk over clients would not find it.
  if (state == Residence::SEALED) return PurgeClients(context) ? pb::FS_OK : GoOnLater(context);
  if (state == Residence::LEAVING && leaving != 0) return pb::FS_DELAY;
  if (state == Residence::LEAVING) txn.Put(keys::Departure(), EncodeU64(fs));
  if (leaving == fs) txn.Delete(keys::Departure());
  // Ids that arrive are compared with the counter, which has to have its random beginning for that.
  if (state == Residence::ARRIVING) (void)NextStateId(context);
  if (state == Residence::SERVING) context.environment.served_file_systems.push_back(fs);
  txn.PutRecord(keys::Transfer(fs), pb::TransferRecord());
  return pb::FS_OK;
}

}  // namespace

pb::FsError SetResidenceOp::Apply(OperationContext& context, const Request& request,
                                  pb::OperationResult* result) {
  const FileSystemId fs = request.fs_id();
  if (fs == 0) return pb::FS_INVAL;
  if (Follows(context.txn, fs, FindResidence(context.txn, fs), request.residence())) {
    const pb::FsError entered = Enter(context, fs, request.residence().state());
    if (entered != pb::FS_OK) return entered;
    context.txn.PutRecord(keys::Residence(fs), request.residence());
  }
  *result->mutable_residence() = DescribeResidence(context.txn, fs);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
