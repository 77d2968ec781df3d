#include "metadata/ops/driver/leased_read.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/snapshots.h"
#include "metadata/ops/driver/segment.h"
#include "metadata/schema/keys.h"
#include "metadata/state/inode_leases.h"

namespace openefs::metadata {
namespace {

// The inodes of one file system whose rows a read has looked at.
struct ReadSet {
  FileSystemId fs = 0;
  std::vector<InodeId> inodes = {};
  bool is_leasable = true;

  void Add(absl::string_view key) {
    const std::optional<InodeId> inode = CoveringInode(key);
    if (inode.has_value() && KeyReader(key).U64() == fs) {
      if (inodes.empty() || inodes.back() != *inode) inodes.push_back(*inode);
      return;
    }
    // No lease outlasts a change of the first two that matters to a live file (MayBeLeased). The
    // third only decides ReadPlanResult.note_access.
    const KeyTag tag = TagOf(key);
    is_leasable &=
        tag == KeyTag::kSnapshotHead || tag == KeyTag::kResidence || tag == KeyTag::kLifecycle;
  }

  void AddRange(absl::string_view begin, absl::string_view end) {
    is_leasable &= CoveringInode(begin).has_value() &&
                   end <= PrefixEnd(begin.substr(0, kKeyPrefixBytes + sizeof(InodeId)));
    if (is_leasable) Add(begin);
  }
};

class RecordingSnapshot final : public KvSnapshot {
 public:
  RecordingSnapshot(std::unique_ptr<KvSnapshot> state, ReadSet* read)
      : state_(std::move(state)), read_(read) {}

  bool Get(absl::string_view key, std::string* value) const override {
    read_->Add(key);
    return state_->Get(key, value);
  }
  std::unique_ptr<KvIterator> Scan(absl::string_view begin, absl::string_view end) const override {
    read_->AddRange(begin, end);
    return state_->Scan(begin, end);
  }

 private:
  const std::unique_ptr<KvSnapshot> state_;
  ReadSet* const read_;
};

// `.snapshot` changes with the head row alone, and can be turned off.
bool MayEnterSnapshots(const pb::SegmentRequest& request) {
  const auto enters = [](const pb::Operation& operation) {
    return operation.put_file().file().snapshot() != 0 ||
           operation.lookup().name() == kSnapshotDirectoryName ||
           operation.check_open().name() == kSnapshotDirectoryName;
  };
  return request.registers().current().snapshot() != 0 ||
         std::ranges::any_of(request.operations(), enters);
}

bool HasChange(const KvSnapshot& state, FileSystemId fs, const pb::LeasedRead& read) {
  const std::string key = keys::LeaseHolder(fs, read.holder());
  std::string stored;
  return state.Get(key, &stored) &&
         ParseStored<pb::LeaseHolderRecord>(key, stored).sequence() >= read.sequence();
}

}  // namespace

void ReadLeasedSegment(std::unique_ptr<KvSnapshot> state, ApplyEnvironment& environment,
                       const pb::SegmentRequest& request, uint64_t pause_at_rows,
                       pb::SegmentResponse* response) {
  pb::LeasedReadResult& result = *response->mutable_leased_read();
  if (!HasChange(*state, request.fs_id(), request.leased_read()) &&
      !environment.faults.Injects(PlantedBug::kFollowerBeforeGrant)) {
    return result.set_outcome(pb::LeasedReadResult::BEHIND);
  }
  ReadSet read{.fs = request.fs_id(), .is_leasable = !MayEnterSnapshots(request)};
  Transaction txn(std::make_unique<RecordingSnapshot>(std::move(state), &read));
  txn.PauseAtRows(pause_at_rows);
  ReadSegment(txn, environment, request, response);
  std::ranges::sort(read.inodes);
  read.inodes.erase(std::unique(read.inodes.begin(), read.inodes.end()), read.inodes.end());
  if (!read.is_leasable || read.inodes.size() > kMaxInodesPerLeasedRead) {
    return result.set_outcome(pb::LeasedReadResult::NOT_LEASABLE);
  }
  result.set_outcome(pb::LeasedReadResult::READ);
  result.mutable_inodes()->Assign(read.inodes.begin(), read.inodes.end());
}

}  // namespace openefs::metadata
