#include "tests/moves/writer.h"

#include <bit>

namespace openefs::moves {
namespace {

constexpr uint32_t kSlots = 12;  // blobs in each file
constexpr size_t kMaxWrites = 4;

}  // namespace

void Writer::Step() {
  if (placement_ == nullptr || world_->Chance(0.05)) {
    placement_ = world_->PlacementOf(world_->NewestState()->map());
  }
  if (writes_.size() < kMaxWrites && world_->Chance(0.3)) return Begin();
  if (writes_.empty()) return;
  const size_t chosen = world_->Below(writes_.size());
  Write write = writes_[chosen];  // others may act while it does
  if (world_->Chance(0.5)) {
    Store(write);
    if (chosen < writes_.size() && writes_[chosen].id == write.id) writes_[chosen] = write;
    return;
  }
  // Once it was acknowledged, disks that it needed may be lost: nobody else must be about to
  // acknowledge it by what he has seen before.
  if (!finishing_.insert(write.id).second) return;
  const bool finished = Finish(write);
  finishing_.erase(write.id);
  if (!finished) return;
  std::erase_if(writes_, [&](const Write& other) { return other.id == write.id; });
}

void Writer::Begin() {
  const datastore::PlacementGroup* group = placement_->Choose({}, turn_++);
  if (group == nullptr) return;
  Write write;
  write.id = BlobId::Make(group->id, static_cast<uint64_t>(world_->clock().WallMs()),
                          world_->Below(SIZE_MAX));
  write.file = world_->namespace_groups()[world_->Below(2)];
  write.slot = static_cast<uint32_t>(world_->Below(kSlots));
  writes_.push_back(write);
}

void Writer::Store(Write& write) {
  const auto placement = placement_;  // another step may take a newer one meanwhile
  const datastore::PlacementGroup* group = placement->Find(write.id.placement_group());
  if (group == nullptr) return;
  for (size_t i = 0; i < group->targets(); ++i) {
    const datastore::GroupMember& target = group->target(i);
    if (write.stored[i].IsOn(target, *group) || world_->Chance(0.2)) continue;
    if (target.status != pb::NODE_UP || target.client == nullptr) continue;
    target.client->Put({write.id, group->fragment_of(i)}, {}, {}, [&](const absl::Status& status) {
      if (!status.ok()) return;
      write.stored[i] = {target.store_id, group->membership};
      // Others act before the next one: they must know which disks this write relies on.
      for (Write& mine : writes_) {
        if (mine.id == write.id) mine.stored[i] = write.stored[i];
      }
    });
  }
}

uint32_t Writer::Durable(const Write& write, const datastore::PlacementGroup& group) const {
  uint32_t durable = 0;
  for (size_t i = 0; i < group.targets(); ++i) {
    if (write.stored[i].IsOn(group.target(i), group)) durable |= 1u << i;
  }
  return durable;
}

bool Writer::Acknowledges(const datastore::PlacementGroup& group, uint32_t durable) const {
  const Planted planted = world_->options().planted;
  if (group.next == nullptr) return group.Acknowledges(durable);
  if (planted == Planted::kOldMembersAlone) {
    datastore::PlacementGroup alone = group;
    alone.next = nullptr;
    return alone.Acknowledges(durable & group.spec->AllMask());
  }
  if (planted == Planted::kNewMembersAlone) {
    const uint32_t taken = (durable >> group.members.size() & 1) << group.moving;
    return group.next->Acknowledges((durable & group.spec->AllMask() & ~(1u << group.moving)) |
                                    taken);
  }
  return group.Acknowledges(durable);
}

bool Writer::Finish(const Write& write) {
  const auto placement = placement_;
  const datastore::PlacementGroup* group = placement->Find(write.id.placement_group());
  if (group == nullptr) return true;
  const uint32_t durable = Durable(write, *group);
  if (!Acknowledges(*group, durable)) return false;
  pb::SegmentRequest request;
  *request.add_operations() = metadata::testing::PutRoot();
  *request.add_operations() = metadata::testing::Lookup("f");
  pb::WriteCommit* commit = request.add_operations()->mutable_write_commit();
  commit->set_offset(uint64_t{write.slot} * kBlobLength);
  commit->set_length(kBlobLength);
  commit->mutable_blob()->mutable_id()->set_high(write.id.high);
  commit->mutable_blob()->mutable_id()->set_low(write.id.low);
  commit->mutable_blob()->set_length(kBlobLength);
  commit->mutable_blob()->set_missing_mask(group->MissingWith(durable));
  commit->mutable_blob()->set_membership(group->membership);
  world_->Interleave();  // on its way to the metadata
  const pb::SegmentResponse response = world_->group(write.file).Apply(request);
  if (response.results().rbegin()->error() != pb::FS_OK) {
    ++world_->counts().refused_commits;  // the client is told to try again
    return true;
  }
  ++world_->counts().writes;
  world_->Acknowledge(write.file, write.slot, write.id, kBlobLength);
  return true;
}

bool Writer::Needs(const DataNodeState& node) const {
  for (const Write& write : writes_) {
    for (const Stored& stored : write.stored) {
      if (stored.store_id == node.store_id) return true;
    }
  }
  return false;
}

}  // namespace openefs::moves
