#include "metadata/ops/migration/drop_rows.h"

#include "metadata/migration/moved_rows.h"
#include "metadata/schema/keys.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

// True: none is left.
bool DropNotes(OperationContext& context, FileSystemId fs, bool is_gone,
               pb::TransferRecord* transfer) {
  Transaction& txn = context.txn;
  const int most = BatchRows(context.environment);
  const std::string prefix = keys::ChangedRow(fs, "");
  const std::vector<std::string> notes =
      FirstKeys(txn, prefix + transfer->changed_after(), PrefixEnd(prefix), most);
  for (const std::string& note : notes) {
    if (is_gone) DropMovedState(context, fs, note.substr(prefix.size()));
    txn.Delete(note);
  }
  if (!notes.empty()) transfer->set_changed_after(notes.back().substr(prefix.size()));
  return std::ssize(notes) < most;
}

// True: none is left. The clients go first, because they count against the group's limit.
bool DropFileSystem(OperationContext& context, FileSystemId fs, pb::TransferRecord* transfer) {
  pb::RowBatch batch;
  RowGatherer rows(context, fs, &batch);
  const bool done =
      rows.WalkClients(RowGatherer::States::kWithIndices, transfer->mutable_clients()) &&
      rows.WalkFiles(transfer->mutable_files());
  for (const MovedRow& row : batch.rows()) DropMovedRow(context, row.key());
  return done;
}

}  // namespace

pb::FsError DropRowsOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  Transaction& txn = context.txn;
  const FileSystemId fs = request.fs_id();
  const pb::Residence residence = FindResidence(txn, fs);
  const bool is_gone = residence.state() == pb::Residence::GONE;
  if (residence.migration() != request.migration() ||
      (residence.state() != pb::Residence::SERVING && !is_gone)) {
    return pb::FS_STALE;
  }
  pb::TransferRecord transfer;
  const bool done = !txn.GetRecord(keys::Transfer(fs), &transfer) ||
                    (DropNotes(context, fs, is_gone, &transfer) &&
                     (!is_gone || DropFileSystem(context, fs, &transfer)));
  if (done) {
    txn.Delete(keys::Transfer(fs));
  } else {
    txn.PutRecord(keys::Transfer(fs), transfer);
  }
  result->mutable_purge()->set_more(!done);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
