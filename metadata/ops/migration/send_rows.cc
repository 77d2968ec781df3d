#include "metadata/ops/migration/send_rows.h"

#include "metadata/migration/changed_rows.h"
#include "metadata/migration/row_walk.h"
#include "metadata/schema/blobs.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/versions.h"
#include "metadata/state/client_table.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

// Rows of a batch that is sent again may have grown since. A segment has at most 2 MiB.
constexpr size_t kRepeatedBatchBytes = 3 * kBatchBytes;

class Sender {
 public:
  Sender(OperationContext& context, FileSystemId fs, pb::TransferRecord* transfer,
         pb::RowBatch* batch)
      : txn_(context.txn),
        fs_(fs),
        transfer_(*transfer),
        batch_(*batch),
        rows_(context, fs, batch) {}

  void MakeNext(bool is_sealed) {
    transfer_.set_batch(transfer_.batch() + 1);
    const bool has_scanned = transfer_.scan_batches() != 0;
    // The scan gets on, however fast rows change.
    const bool drained = AddChanged(has_scanned ? 1 : 2);
    const bool found_all = (has_scanned || rows_.WalkFiles(transfer_.mutable_files())) &&
                           rows_.WalkStates(transfer_.mutable_states());
    if (found_all && !has_scanned) transfer_.set_scan_batches(transfer_.batch());
    transfer_.set_caught_up(drained && found_all);
    transfer_.set_last(
        is_sealed && transfer_.caught_up() &&
        rows_.WalkClients(RowGatherer::States::kLeftOut, transfer_.mutable_clients()));
    transfer_.clear_keys();
    for (const MovedRow& row : batch_.rows()) transfer_.add_keys(row.key());
  }

  // Whatever has changed since the batch was made is noted as changed, so the new group may take
  // either copy of it.
  void Repeat() {
    int sent = 0;
    for (; sent < transfer_.keys_size() && rows_.bytes() < kRepeatedBatchBytes; ++sent) {
      rows_.AddAlone(transfer_.keys(sent));
    }
    while (transfer_.keys_size() > sent) {
      NoteChangedRow(txn_, fs_, *transfer_.keys().rbegin());
      transfer_.mutable_keys()->RemoveLast();
      transfer_.set_last(false);
    }
    transfer_.set_caught_up(transfer_.last());  // much may have changed since
  }

 private:
  // Fills one of `parts` parts of the batch at most. True: no changed row is left. It goes round,
  // because a scan from the front would pass again over every note that has gone.
  bool AddChanged(int parts) {
    const std::string prefix = keys::ChangedRow(fs_, "");
    for (const std::string& begin : {prefix + transfer_.changed_after(), prefix}) {
      const std::vector<std::string> notes = FirstKeys(txn_, begin, PrefixEnd(prefix), kBatchRows);
      for (const std::string& note : notes) {
        if (rows_.IsFull(parts)) return false;
        transfer_.set_changed_after(note.substr(prefix.size()));
        rows_.Add(transfer_.changed_after());
        txn_.Delete(note);
      }
      if (std::ssize(notes) == kBatchRows) return false;
    }
    return true;
  }

  Transaction& txn_;
  const FileSystemId fs_;
  pb::TransferRecord& transfer_;
  pb::RowBatch& batch_;
  RowGatherer rows_;
};

// Whether the record under `key` is of this file system, and its client too.
template <typename Record>
bool GoesAlong(const Transaction& txn, FileSystemId fs, const std::string& key) {
  Record record;
  if (!txn.GetRecord(key, &record) || record.file().fs_id() != fs) return false;
  const std::optional<pb::ClientRecord> client = FindClient(txn, record.client_id());
  return client.has_value() && client->fs_id() == fs;
}

// A state may be of a client that was removed. Then it goes before the seal.
bool LabelHolder(Transaction& txn, FileSystemId fs, const MovedRow& row) {
  if (row.removed()) return true;
  const uint64_t id = ParseStored<pb::StateRecord>(row.key(), row.value()).client_id();
  const std::optional<pb::ClientRecord> client = FindClient(txn, id);
  if (!client.has_value() || client->fs_id() == fs) return true;
  if (FileSystemOfClient(txn, *client) != fs) return false;
  LabelClient(txn, fs, id);
  return true;
}

bool HasOpensElsewhere(const Transaction& txn, FileSystemId fs, uint64_t client) {
  const std::string all = keys::StatesOfOwners(client, pb::StateRecord::OPEN);
  const std::string here = all + EncodeU64(fs);
  return txn.Scan(all, here)->Valid() || txn.Scan(PrefixEnd(here), PrefixEnd(all))->Valid();
}

// From now on the row's blob or client says whose it is. False: the row ties two file systems.
bool Label(OperationContext& context, FileSystemId fs, const MovedRow& row) {
  Transaction& txn = context.txn;
  const absl::string_view ids = absl::string_view(row.key()).substr(kKeyPrefixBytes);
  switch (TagOf(row.key())) {
    case KeyTag::kExtent:
    case KeyTag::kVersion:
      if (const auto blob = BlobInRow(row.key(), row.value())) {
        LabelBlob(txn, fs, FromProto(blob->id()));
      }
      return true;
    case KeyTag::kClient:
      LabelClient(txn, fs, DecodeU64(ids));
      return !HasOpensElsewhere(txn, fs, DecodeU64(ids));
    case KeyTag::kState:
      return LabelHolder(txn, fs, row);
    case KeyTag::kStateByFile:
      return GoesAlong<pb::StateRecord>(txn, fs,
                                        keys::State(DecodeU64(ids.substr(sizeof(InodeId)))));
    case KeyTag::kDelegation:
      return GoesAlong<pb::DelegationRecord>(txn, fs, row.key());
    case KeyTag::kDelegationByFile:
      return GoesAlong<pb::DelegationRecord>(txn, fs, keys::Delegation(DecodeU64(row.value())));
    default:
      return true;
  }
}

void Describe(const ApplyEnvironment& environment, const pb::TransferRecord& transfer,
              pb::RowBatch* batch) {
  batch->set_number(transfer.batch());
  batch->set_time_ms(environment.WallMs());
  batch->set_rules(environment.rules);
  batch->set_scan_batches(transfer.scan_batches());
  batch->set_caught_up(transfer.caught_up());
  batch->set_last(transfer.last());
}

}  // namespace

pb::FsError SendRowsOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  Transaction& txn = context.txn;
  const FileSystemId fs = request.fs_id();
  const pb::Residence residence = FindResidence(txn, fs);
  const bool is_sealed = residence.state() == pb::Residence::SEALED;
  pb::TransferRecord transfer;
  if (residence.migration() != request.migration() ||
      (residence.state() != pb::Residence::LEAVING && !is_sealed) ||
      !txn.GetRecord(keys::Transfer(fs), &transfer)) {
    return pb::FS_STALE;
  }
  pb::RowBatch batch;
  Sender sender(context, fs, &transfer, &batch);
  if (request.taken() == transfer.batch()) {
    sender.MakeNext(is_sealed);
  } else if (transfer.batch() != 0 && request.taken() == transfer.batch() - 1) {
    sender.Repeat();
  } else {
    return pb::FS_STALE;
  }
  for (const MovedRow& row : batch.rows()) {
    if (!Label(context, fs, row)) return pb::FS_XDEV;
  }
  txn.PutRecord(keys::Transfer(fs), transfer);
  Describe(context.environment, transfer, &batch);
  *result->mutable_batch() = std::move(batch);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
