#include "metadata/state/lease_conflicts.h"

#include <map>
#include <utility>

#include "common/shards.h"
#include "metadata/contract/named_states.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/versions.h"
#include "metadata/state/inode_leases.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

// A segment that would log more recalls than this recalls everything from their holders.
constexpr size_t kMostSingleRecalls = 256;

// The record without the fields that change no result of a leased read. The stamp of the life cycle
// only decides ReadPlanResult.note_access, which front-ends keep for a short time.
std::string VisiblePartOf(absl::string_view key, absl::string_view stored) {
  auto record = ParseStored<pb::InodeRecord>(key, stored);
  record.clear_delegations();
  record.clear_recall_until_ms();
  record.clear_recall_stands();
  record.clear_revoked_ms();
  record.clear_idle_since_minute();
  record.clear_indexed();
  record.clear_tree();
  record.clear_unlabelled_from();
  return record.SerializeAsString();
}

class LeaseConflicts {
 public:
  using Recalls = std::map<LeaseRecall, InodeSet>;

  LeaseConflicts(const Transaction& txn, const ApplyEnvironment& environment,
                 const pb::SegmentRequest& request, size_t mark)
      : txn_(txn),
        rules_(environment.rules),
        faults_(environment.faults),
        request_(request),
        mark_(mark) {}

  Recalls Find() && {
    CheckClaim();
    txn_.VisitChangesSince(mark_,
                           [this](absl::string_view key, const std::optional<std::string>& value) {
                             CheckRow(key, value);
                           });
    if (recalls_.size() <= kMostSingleRecalls) return std::move(recalls_);
    Recalls coarse;
    for (const auto& [recall, inodes] : recalls_) coarse[{recall.fs, recall.holder}];
    return coarse;
  }

 private:
  // The front-end that opens files for a client has to see all of the client's opens begin and end.
  // A client with locks could not be asked to reclaim, so no front-end opens files for it.
  void CheckClaim() {
    const uint64_t client = SessionClientOf(request_);
    const bool locks = rules_ >= kRulesLocalOpens && client != 0 && TakesLock(request_);
    if (!locks && !DependsOnClaim(request_)) return;
    const std::optional<pb::LeaseClaimRecord> claim = FindClaim(txn_, client);
    if (!claim.has_value() || (!locks && claim->number() == request_.claim())) return;
    if (request_.fs_id() == 0 || request_.fs_id() == claim->fs_id()) RecallClient(client, *claim);
  }

  void CheckRow(absl::string_view key, const std::optional<std::string>& value) {
    const FileSystemId fs = KeyReader(key).U64();
    const auto id = [key] { return KeyReader(key.substr(kKeyPrefixBytes)).U64(); };
    switch (TagOf(key)) {
      case KeyTag::kSnapshotHead:
        return CheckFileSystem(fs);
      case KeyTag::kResidence:
        return CheckFileSystem(id());
      case KeyTag::kClient:
        if (value.has_value()) return;
        if (const auto claim = FindClaim(txn_, id())) RecallClient(id(), *claim);
        return;
      case KeyTag::kStateByFile:
        if (value.has_value()) CheckNewOpen(fs, id());
        return;
      default:
        break;
    }
    const std::optional<InodeId> inode = CoveringInode(key);
    if (!inode.has_value() || IsSharded(fs) || LeasesOf(fs, *inode).leases().empty()) return;
    if (faults_.Injects(PlantedBug::kRestoreWithoutRecall) && !MayBeLeased(txn_, fs)) return;
    if (faults_.Injects(PlantedBug::kDenialWithoutRecall) && TagOf(key) == KeyTag::kDenyByFile)
      return;
    if (IsVisible(key, value)) RecallInode(fs, *inode);
  }

  bool IsVisible(absl::string_view key, const std::optional<std::string>& value) const {
    if (TagOf(key) != KeyTag::kInode || !value.has_value()) return true;
    std::string before;
    return !txn_.GetAt(mark_, key, &before) ||
           VisiblePartOf(key, before) != VisiblePartOf(key, *value);
  }

  // An owner has one open of a file (RFC 8881 9.10), and this one may have it in the front-end.
  void CheckNewOpen(FileSystemId fs, InodeId inode) {
    for (const pb::OpenOfInode& open : request_.local_opens()) {
      if (open.inode() == inode && !txn_.Contains(keys::State(open.state())))
        RecallInode(fs, inode);
    }
  }

  void CheckFileSystem(FileSystemId fs) {
    if (MayBeLeased(txn_, fs) || faults_.Injects(PlantedBug::kRestoreWithoutRecall)) return;
    for (const uint64_t holder : HoldersOf(txn_, fs)) recalls_[{fs, holder}];
  }

  void RecallClient(uint64_t client, const pb::LeaseClaimRecord& claim) {
    recalls_[{claim.fs_id(), claim.holder(), LeaseKind::kClient, client}];
  }

  void RecallInode(FileSystemId fs, InodeId inode) {
    for (const pb::LeaseBlockRecord::Lease& lease : LeasesOf(fs, inode).leases()) {
      if (!DecodeInodeSet(lease.inodes())[PlaceInBlock(inode)]) continue;
      recalls_[{fs, lease.holder(), LeaseKind::kBlock, BlockOf(inode)}].set(PlaceInBlock(inode));
    }
  }

  const pb::LeaseBlockRecord& LeasesOf(FileSystemId fs, InodeId inode) {
    const auto [block, is_new] = blocks_.try_emplace({fs, BlockOf(inode)});
    if (is_new) block->second = LeasesOfBlock(txn_, fs, BlockOf(inode));
    return block->second;
  }

  const Transaction& txn_;
  const uint32_t rules_;
  const FaultHook faults_;
  const pb::SegmentRequest& request_;
  const size_t mark_;
  std::map<std::pair<FileSystemId, uint64_t>, pb::LeaseBlockRecord> blocks_;
  Recalls recalls_;
};

}  // namespace

bool YieldToLeases(Transaction& txn, ApplyEnvironment& environment,
                   const pb::SegmentRequest& request, size_t mark, pb::SegmentResponse* response) {
  if (environment.rules < kRulesInodeLeases || IsSharded(request.fs_id())) return false;
  if (environment.faults.Injects(PlantedBug::kChangeWithoutRecall)) return false;
  const auto recalls = LeaseConflicts(txn, environment, request, mark).Find();
  if (recalls.empty()) return false;
  txn.RollbackTo(mark);
  response->Clear();
  response->add_results()->set_error(pb::FS_DELAY);
  for (const auto& [recall, inodes] : recalls) {
    NoteLeaseRecall(txn, recall, inodes, environment.WallMs());
    response->add_awaited_recalls(recall.Key());
  }
  if (environment.step != nullptr) environment.step->needs_log = true;
  return true;
}

bool AwaitsLeases(const pb::SegmentResponse& response) {
  return !response.awaited_recalls().empty() &&
         TagOf(response.awaited_recalls(0)) == KeyTag::kLeaseRecall;
}

}  // namespace openefs::metadata
