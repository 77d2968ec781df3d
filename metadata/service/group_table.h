// The groups that a metadata node has opened, and where the placed ones belong.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <vector>
#include "common/mutex.h"
#include "metadata/service/group.h"

namespace openefs::metadata {

// Any thread. A group stays in the table for as long as the table lives, also after it has moved
// away and was emptied, so that requests find it without a lock.
class GroupTable {
 public:
  struct Entry {
    GroupId id = 0;
    std::unique_ptr<Group> group;
    std::atomic<bool> is_here{true};
    std::atomic<uint64_t> store_bytes{0};
  };

  Entry* Add(GroupId id, std::unique_ptr<Group> group);
  // Null: it was never opened.
  Entry* FindEntry(GroupId id) const {
    return id < kGroupIdLimit ? by_id_[id].load(std::memory_order_acquire) : nullptr;
  }
  // Null: it is not here.
  Group* Find(GroupId id) const;
  // By id.
  std::vector<Entry*> AllHere() const;

  using Placement = std::map<GroupId, pb::MetadataGroup>;
  void SetPlacement(const pb::ClusterState& state);
  std::shared_ptr<const Placement> placement() const;
  // The answer to a request for a group that is not here. It names one of the group's nodes, by
  // chance, because any of them may be down.
  absl::Status Elsewhere(GroupId id) const;

 private:
  std::vector<std::atomic<Entry*>> by_id_ = std::vector<std::atomic<Entry*>>(kGroupIdLimit);

  mutable Mutex mu_;
  std::map<GroupId, std::unique_ptr<Entry>> entries_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<const Placement> placement_ ABSL_GUARDED_BY(mu_) = std::make_shared<Placement>();
};

}  // namespace openefs::metadata
