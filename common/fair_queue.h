// A weighted fair queue on three levels: traffic classes, the file systems of each class, and the
// clients of each file system. Each level uses self-clocked fair queueing (Golestani, 1994), which
// needs no estimate of capacity and keeps no state for idle members.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <utility>

#include "common/requester.h"

namespace openefs {

// An item costs this much besides its bytes.
inline constexpr uint64_t kItemCostBytes = 16 << 10;

// Items of one client keep their order. The newest item of a member sets its weight. Calls take
// logarithmic time. One thread at a time.
template <typename Item>
class FairQueue {
 public:
  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }

  void Push(const Requester& requester, Item item, uint64_t bytes = 0) {
    classes_.Push(PathOf(requester).data(), bytes + kItemCostBytes, std::move(item));
    ++size_;
  }

  // Whether a queue whose owner bounds it by `limit`, in any unit, may grow to `wanted`. A client
  // of which little waits may exceed the limit by a quarter, so that a flood shuts out only itself.
  bool HasRoom(const Requester& requester, uint64_t wanted, uint64_t limit) const {
    if (wanted <= limit) return true;
    return wanted - limit <= limit / 4 && classes_.Count(PathOf(requester).data()) < kLittle;
  }

  // An item that has had its turn and is not done with: it comes before all others.
  void PutBack(Item item) {
    put_back_.push_front(std::move(item));
    ++size_;
  }

  // The item whose turn it is. The queue must not be empty.
  Item& front() { return put_back_.empty() ? classes_.front().item : put_back_.front(); }
  Item Pop() {
    Item item = std::move(front());
    --size_;
    put_back_.empty() ? classes_.Pop() : put_back_.pop_front();
    return item;
  }

 private:
  static constexpr size_t kLittle = 4;

  struct Entry {
    uint64_t cost;
    Item item;
  };
  // Selects a member of one level. A path has one for each level.
  struct Branch {
    uint64_t id;
    uint32_t weight;
  };

  static std::array<Branch, 3> PathOf(const Requester& requester) {
    return {{{static_cast<uint64_t>(requester.traffic_class), ClassWeight(requester.traffic_class)},
             {requester.file_system, requester.below_guarantee.file_system ? kGuaranteeWeight : 1},
             {requester.client, requester.below_guarantee.access_point ? kGuaranteeWeight : 1}}};
  }

  class Fifo {
   public:
    bool empty() const { return entries_.empty(); }
    Entry& front() { return entries_.front(); }
    size_t Count(const Branch*) const { return entries_.size(); }
    void Push(const Branch*, uint64_t cost, Item&& item) {
      entries_.push_back({cost, std::move(item)});
    }
    void Pop() { entries_.pop_front(); }

   private:
    std::list<Entry> entries_;
  };

  // Serves the member whose next item finishes first in virtual time. No member is empty.
  template <typename Queue>
  class Level {
   public:
    bool empty() const { return order_.empty(); }
    Entry& front() { return members_.at(order_.begin()->second).queue.front(); }

    size_t Count(const Branch* path) const {
      const auto found = members_.find(path->id);
      return found == members_.end() ? 0 : found->second.queue.Count(path + 1);
    }

    void Push(const Branch* path, uint64_t cost, Item&& item) {
      const auto [found, is_new] = members_.try_emplace(path->id);
      Member& member = found->second;
      member.weight = path->weight;
      member.queue.Push(path + 1, cost, std::move(item));
      if (is_new) {
        member.start = virtual_time_;
        member.position = order_.emplace(member.Finish(), path->id);
      } else if (member.Finish() != member.position->first) {
        Reorder(member);
      }
    }

    void Pop() {
      const auto [finish, id] = *order_.begin();
      virtual_time_ = std::max(virtual_time_, finish);
      Member& member = members_.at(id);
      member.start = finish;
      member.queue.Pop();
      if (!member.queue.empty()) return Reorder(member);
      order_.erase(member.position);
      members_.erase(id);
    }

   private:
    using Order = std::multimap<uint64_t, uint64_t>;  // ids by finish time, ties by arrival

    struct Member {
      uint64_t Finish() { return start + queue.front().cost / weight; }

      Queue queue;
      uint32_t weight = 1;
      uint64_t start = 0;  // of its next item
      Order::iterator position;
    };

    void Reorder(Member& member) {
      auto node = order_.extract(member.position);
      node.key() = member.Finish();
      member.position = order_.insert(std::move(node));
    }

    uint64_t virtual_time_ = 0;
    std::map<uint64_t, Member> members_;
    Order order_;
  };

  std::list<Item> put_back_;
  Level<Level<Level<Fifo>>> classes_;
  size_t size_ = 0;
};

}  // namespace openefs
