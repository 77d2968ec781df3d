#include "metadata/state/residence.h"

#include <string>

#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/snapshots.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

class ServedRows final : public KvIterator {
 public:
  ServedRows(const OperationContext& context, KeyTag queue, const std::string& begin)
      : context_(context),
        queue_(queue),
        end_(PrefixEnd(keys::Prefix(keys::kClusterWide, queue))),
        it_(context.txn.Scan(begin, end_)) {
    Settle();
  }
  bool Valid() const override { return it_->Valid(); }
  absl::string_view Key() const override { return it_->Key(); }
  absl::string_view Value() const override { return it_->Value(); }
  void Next() override {
    it_->Next();
    Settle();
  }

 private:
  // A replica's files change their storage class also during a transfer, which may never rest.
  // Relocations wait, because they would change the extents that RowApplier is counting.
  bool IsPaused(FileSystemId fs) const {
    if (queue_ == KeyTag::kPurgeQueue) return IsPinned(context_.txn, fs);
    const pb::SnapshotHead head = LoadSnapshotHead(context_.txn, fs);
    return head.transferring() &&
           !(queue_ == KeyTag::kMergeQueue && IsTieredReplica(head, context_.environment.rules));
  }

  void Settle() {
    while (it_->Valid()) {
      const FileSystemId fs = KeyReader(it_->Key().substr(kKeyPrefixBytes)).U64();
      if (fs == served_ || (Serves(context_, fs) && !IsPaused(fs))) {
        served_ = fs;
        return;
      }
      it_ = context_.txn.Scan(PrefixEnd(keys::QueueOf(queue_, fs)), end_);
    }
  }

  const OperationContext& context_;
  const KeyTag queue_;
  const std::string end_;
  std::unique_ptr<KvIterator> it_;
  FileSystemId served_ = 0;
};

}  // namespace

std::unique_ptr<KvIterator> ScanServed(const OperationContext& context, KeyTag queue,
                                       const std::string& begin) {
  return std::make_unique<ServedRows>(context, queue, begin);
}

pb::Residence FindResidence(const Transaction& txn, FileSystemId fs) {
  pb::Residence residence;
  (void)txn.GetRecord(keys::Residence(fs), &residence);  // none: SERVING
  return residence;
}

pb::ResidenceResult DescribeResidence(const Transaction& txn, FileSystemId fs) {
  pb::ResidenceResult described;
  *described.mutable_residence() = FindResidence(txn, fs);
  pb::TransferRecord transfer;
  if (txn.GetRecord(keys::Transfer(fs), &transfer)) described.set_taken(transfer.batch());
  return described;
}

bool Serves(const Transaction& txn, const ApplyEnvironment& environment, FileSystemId fs) {
  if (fs == 0 || environment.rules < kRulesMigration) return true;
  const pb::Residence::State state = FindResidence(txn, fs).state();
  return state == pb::Residence::SERVING || state == pb::Residence::LEAVING;
}

FileSystemId LeavingFileSystem(const Transaction& txn, const ApplyEnvironment& environment) {
  std::string fs;
  const bool leaves = environment.rules >= kRulesMigration && txn.Get(keys::Departure(), &fs);
  return leaves ? DecodeU64(fs) : 0;
}

FileSystemId FileSystemOfBlob(const Transaction& txn, BlobId id) {
  pb::BlobRecord record;
  return txn.GetRecord(keys::Blob(id), &record) ? record.fs_id() : 0;
}

bool IsBlobElsewhere(const Transaction& txn, BlobId id) {
  const FileSystemId fs = FileSystemOfBlob(txn, id);
  return fs != 0 && !IsWhole(FindResidence(txn, fs).state());
}

}  // namespace openefs::metadata
