#include "metadata/ops/snapshots/begin_snapshot.h"

#include <algorithm>
#include <bitset>

#include "common/snapshots.h"
#include "metadata/ops/namespace/directory.h"
#include "metadata/rules.h"
#include "metadata/state/snapshot_table.h"
#include "metadata/transfer/transfer_state.h"

namespace openefs::metadata {
namespace {

constexpr size_t kMaxUuidBytes = 64;
// Dropped snapshots keep their slots until they are purged. This many leave a slot free.
constexpr size_t kMaxStoredSnapshots = kSnapshotSlots - 2;

pb::FsError CheckSnapshotRequest(FileSystemId fs, const pb::BeginSnapshot& request) {
  if (ShardNumber(fs) != 0 || request.uuid().empty() || request.uuid().size() > kMaxUuidBytes)
    return pb::FS_INVAL;
  return request.name().empty() ? pb::FS_OK : CheckName(request.name());
}

pb::FsError CheckRoomFor(const std::string& name, const std::vector<pb::SnapshotRecord>& all) {
  int room = name.empty() ? kMaxHiddenSnapshots : kMaxNamedSnapshots;
  for (const pb::SnapshotRecord& other : all) {
    if (other.state() == pb::SnapshotRecord::DELETING) continue;
    if (!name.empty() && other.name() == name) return pb::FS_EXIST;
    if (other.name().empty() == name.empty()) --room;
  }
  if (room <= 0) return pb::FS_DQUOT;
  return all.size() < kMaxStoredSnapshots ? pb::FS_OK : pb::FS_DELAY;
}

// Seconds since 2020 and 16 random bits. Numbers are directory cookies too, so they stay below the
// bits that name a shard, whatever the clock says.
uint64_t LeastSnapshotNumber(const OperationContext& context, const pb::BeginSnapshot& request,
                             const pb::SnapshotHead& head) {
  constexpr uint64_t kYear2020 = 1'577'836'800;
  constexpr uint64_t kLastSecond = kYear2020 + (uint64_t{1} << 31);
  constexpr uint64_t kNumbersPerSecond = 1 << 16;
  const uint64_t next = head.last_number() + 1;
  if (context.environment.rules < kRulesFencedCopies || !request.has_nonce()) return next;
  const uint64_t second =
      std::clamp<uint64_t>(context.environment.WallMs() / 1'000, kYear2020, kLastSecond);
  return std::max(next, (second - kYear2020) * kNumbersPerSecond) +
         request.nonce() % kNumbersPerSecond;
}

uint64_t NextSnapshotNumber(uint64_t number, const std::vector<pb::SnapshotRecord>& all) {
  std::bitset<kSnapshotSlots> taken;
  for (const pb::SnapshotRecord& other : all) taken.set(SlotOfSnapshot(other.number()));
  while (taken[SlotOfSnapshot(number)]) ++number;
  return number;
}

}  // namespace

pb::FsError BeginSnapshotOp::Apply(OperationContext& context, const Request& request,
                                   pb::OperationResult* result) {
  const FileSystemId fs = context.fs_id;
  if (!MayHaveSnapshots(context.txn, fs)) return pb::FS_STALE;
  if (pb::FsError error = CheckSnapshotRequest(fs, request); error != pb::FS_OK) return error;
  const std::vector<pb::SnapshotRecord> all = LoadSnapshots(context.txn, fs);
  pb::SnapshotRecord* snapshot = result->mutable_snapshots()->add_snapshots();
  for (const pb::SnapshotRecord& other : all) {
    if (other.uuid() != request.uuid() || other.state() == pb::SnapshotRecord::DELETING) continue;
    *snapshot = other;
    result->mutable_snapshots()->set_existed(true);
    return pb::FS_OK;
  }
  if (pb::FsError error = CheckRoomFor(request.name(), all); error != pb::FS_OK) return error;
  pb::SnapshotHead head = LoadSnapshotHead(context.txn, fs);
  if (head.transferring() && !request.ends_transfer()) return pb::FS_GRACE;
  if (request.transfer() != 0 && request.transfer() != LoadTransferState(context.txn, fs).number())
    return pb::FS_GRACE;
  const bool is_frozen = context.environment.WallMs() < head.frozen_until_ms();
  if (is_frozen && head.frozen_for() != request.uuid()) return pb::FS_DELAY;
  snapshot->set_number(is_frozen
                           ? head.last_number()
                           : NextSnapshotNumber(LeastSnapshotNumber(context, request, head), all));
  snapshot->set_uuid(request.uuid());
  snapshot->set_name(request.name());
  snapshot->set_created_ms(request.created_ms());
  if (!IsSharded(fs)) {
    CutSnapshot(context, fs, snapshot);
    PublishSnapshot(context, fs, snapshot);
  } else if (!is_frozen) {
    Freeze(context.environment, snapshot->number(), &head);
    head.set_frozen_for(request.uuid());
    StoreSnapshotHead(context.txn, fs, head);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
