#include "datastore/client/repair_blob.h"

#include <algorithm>
#include <utility>

namespace openefs::datastore {

RepairBlob::RepairBlob(std::shared_ptr<ClientContext> context, const CodeSpec& spec, BlobId id,
                       uint32_t blob_length, uint32_t mask, Done done)
    : context_(std::move(context)),
      id_(id),
      stripe_(spec, blob_length),
      mask_(mask & spec.AllMask()),
      done_(std::move(done)) {}

void RepairBlob::FindCopies() {
  const std::shared_ptr<const Placement> placement = context_->placement();
  const PlacementGroup* group = placement->Find(id_.placement_group(), *stripe_.spec);
  MutexLock lock(mu_);
  for (size_t i = 0; group != nullptr && i < group->targets(); ++i) {
    const GroupMember& member = group->target(i);
    const uint32_t fragment = group->fragment_of(i);
    if ((mask_ >> fragment & 1) == 0) continue;
    if (member.status != pb::NODE_UP) {
      unasked_ |= uint32_t{1} << fragment;
      continue;
    }
    copies_.push_back({fragment, member.client, (group->full_mask >> i & 1) != 0});
  }
}

void RepairBlob::Wake() {
  if (!context_->stopping()) return;
  std::vector<std::shared_ptr<DataNodeClient>> last;  // their calls end with them: without the lock
  MutexLock lock(mu_);
  for (Copy& copy : copies_) last.push_back(std::move(copy.client));
}

void RepairBlob::Start() {
  const auto self = std::static_pointer_cast<RepairBlob>(shared_from_this());
  context_->Begin(self);
  FindCopies();
  std::vector<Copy> copies;
  {
    MutexLock lock(mu_);
    copies = copies_;
    waiting_ = copies.size() + 1;
  }
  const bool is_move = copies.size() == 2 && copies[0].fragment == copies[1].fragment;
  const Requester requester = is_move ? kMoveRequester : kRepairRequester;
  for (size_t i = 0; i < copies.size(); ++i) {
    const uint32_t fragment = copies[i].fragment;
    // All of it, because a fragment with a corrupt block is to be rebuilt as well.
    copies[i].client->Get(
        {id_, fragment}, 0, stripe_.LengthOf(static_cast<int>(fragment)), requester,
        [self, i](absl::StatusOr<Buffer> bytes) { self->OnProbe(i, std::move(bytes)); });
  }
  OnProbe(copies.size(), absl::CancelledError());  // which kept us from going on too early
}

void RepairBlob::OnProbe(size_t copy, absl::StatusOr<Buffer> bytes) {
  {
    MutexLock lock(mu_);
    if (copy < copies_.size()) {
      Copy& asked = copies_[copy];
      if (bytes.ok()) {
        asked.state = Copy::kThere;
        found_[asked.fragment] = *std::move(bytes);
      } else if (absl::IsNotFound(bytes.status()) || absl::IsDataLoss(bytes.status())) {
        asked.state = Copy::kMissing;
      }
    }
    if (--waiting_ > 0) return;
  }
  Fetch();
}

std::vector<size_t> RepairBlob::Mendable() const {
  std::vector<size_t> copies;
  for (size_t i = 0; i < copies_.size(); ++i) {
    if (copies_[i].state == Copy::kMissing && !copies_[i].no_room) copies.push_back(i);
  }
  return copies;
}

uint32_t RepairBlob::Durable() const {
  uint32_t there = 0;
  uint32_t not_there = 0;
  for (const Copy& copy : copies_) {
    (copy.state == Copy::kThere ? there : not_there) |= uint32_t{1} << copy.fragment;
  }
  return there & ~not_there;
}

// A node that is down may still give back what it has, when too few others do.
bool RepairBlob::MissingEverywhere(uint32_t fragment) const {
  return (unasked_ >> fragment & 1) == 0 &&
         std::all_of(copies_.begin(), copies_.end(), [fragment](const Copy& copy) {
           return copy.fragment != fragment || copy.state == Copy::kMissing;
         });
}

// Gets the fragments that no node has which was asked.
void RepairBlob::Fetch() {
  FetchRequest request;
  request.id = id_;
  request.requester = kRepairRequester;
  request.blob_length = stripe_.blob_length;
  request.spreads_sources = true;
  FetchFragments::Fragments found;
  bool nothing_to_do = false;
  bool nothing_to_get = true;
  uint32_t durable = 0;
  {
    MutexLock lock(mu_);
    uint32_t there = 0;
    for (const Copy& copy : copies_) {
      if (copy.state == Copy::kThere) there |= uint32_t{1} << copy.fragment;
    }
    for (const size_t copy : Mendable()) {
      const uint32_t fragment = copies_[copy].fragment;
      if (there >> fragment & 1) continue;
      nothing_to_get = false;
      if (MissingEverywhere(fragment)) request.lost_mask |= uint32_t{1} << fragment;
      request.wanted[fragment] = {0, stripe_.LengthOf(static_cast<int>(fragment))};
    }
    nothing_to_do = Mendable().empty();
    durable = Durable();
    if (nothing_to_get) found = std::move(found_);
  }
  if (nothing_to_do) return Finish(durable);
  if (nothing_to_get) return Put(std::move(found), kMoveRequester);
  const auto self = std::static_pointer_cast<RepairBlob>(shared_from_this());
  std::make_shared<FetchFragments>(context_, *stripe_.spec, request,
                                   [self](absl::StatusOr<FetchFragments::Fragments> fragments) {
                                     self->OnFetched(std::move(fragments));
                                   })
      ->Start();
}

void RepairBlob::OnFetched(absl::StatusOr<FetchFragments::Fragments> fragments) {
  if (!fragments.ok()) return Finish(fragments.status());
  {
    MutexLock lock(mu_);
    for (size_t i = 0; i < found_.size(); ++i) {
      if (!found_[i].empty()) (*fragments)[i] = std::move(found_[i]);
    }
  }
  Put(*std::move(fragments), kRepairRequester);
}

void RepairBlob::Put(FetchFragments::Fragments fragments, const Requester& requester) {
  const auto self = std::static_pointer_cast<RepairBlob>(shared_from_this());
  std::vector<std::pair<size_t, Copy>> puts;
  {
    MutexLock lock(mu_);
    for (const size_t copy : Mendable()) {
      if (copies_[copy].client != nullptr) puts.emplace_back(copy, copies_[copy]);
    }
    waiting_ = puts.size() + 1;
  }
  for (const auto& [index, copy] : puts) {
    copy.client->Put(
        {id_, copy.fragment}, {fragments[copy.fragment]}, requester,
        [self, index = index](const absl::Status& status) { self->OnPut(index, status); });
  }
  OnPut(SIZE_MAX, absl::CancelledError());
}

void RepairBlob::OnPut(size_t copy, const absl::Status& status) {
  uint32_t durable = 0;
  {
    MutexLock lock(mu_);
    if (status.ok()) copies_[copy].state = Copy::kThere;
    if (--waiting_ > 0) return;
    durable = Durable();
  }
  Finish(durable);
}

void RepairBlob::Finish(const absl::StatusOr<uint32_t>& result) {
  Done done;
  {
    MutexLock lock(mu_);
    done = std::move(done_);
  }
  done(result);
  context_->End(this);
}

}  // namespace openefs::datastore
