#include "metadata/service/group_table.h"

#include <utility>
#include "absl/strings/str_cat.h"
#include "common/random.h"

namespace openefs::metadata {

GroupTable::Entry* GroupTable::Add(GroupId id, std::unique_ptr<Group> group) {
  MutexLock lock(mu_);
  Entry* const entry = (entries_[id] = std::make_unique<Entry>()).get();
  entry->id = id;
  entry->group = std::move(group);
  by_id_.at(id).store(entry, std::memory_order_release);
  return entry;
}

Group* GroupTable::Find(GroupId id) const {
  const Entry* const entry = FindEntry(id);
  return entry != nullptr && entry->is_here ? entry->group.get() : nullptr;
}

std::vector<GroupTable::Entry*> GroupTable::AllHere() const {
  std::vector<Entry*> here;
  MutexLock lock(mu_);
  for (const auto& [id, entry] : entries_) {
    if (entry->is_here) here.push_back(entry.get());
  }
  return here;
}

void GroupTable::SetPlacement(const pb::ClusterState& state) {
  auto placement = std::make_shared<Placement>();
  for (const pb::MetadataGroup& group : state.metadata_groups()) (*placement)[group.id()] = group;
  MutexLock lock(mu_);
  placement_ = std::move(placement);
}

std::shared_ptr<const GroupTable::Placement> GroupTable::placement() const {
  MutexLock lock(mu_);
  return placement_;
}

absl::Status GroupTable::Elsewhere(GroupId id) const {
  if (id >= kGroupIdLimit)
    return absl::InvalidArgumentError(absl::StrCat("there is no group ", id));
  const auto known = placement();
  if (!known->contains(id)) return absl::FailedPreconditionError("");  // it may be new
  const auto& nodes = known->at(id).nodes();
  return absl::FailedPreconditionError(
      absl::StrCat(nodes[static_cast<int>(SystemRandom::Get()->Next64() % nodes.size())]));
}

}  // namespace openefs::metadata
