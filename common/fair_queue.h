// A queue in which file systems take turns, and the clients of each file system among themselves.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "common/requester.h"

namespace openefs {

// Items of one client keep their order. Every call takes constant time. One thread at a time.
template <typename Item>
class FairQueue {
 public:
  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }

  void Push(const Requester& requester, Item item) {
    file_systems_.Join(requester.file_system).Join(requester.client).push_back(std::move(item));
    ++size_;
  }

  // Whether a queue whose owner bounds it by `limit`, in any unit, may grow to `wanted`. A client
  // of which little waits may exceed the limit by a quarter, so that a flood shuts out only itself.
  bool HasRoom(const Requester& requester, uint64_t wanted, uint64_t limit) const {
    if (wanted <= limit) return true;
    if (wanted - limit > limit / 4) return false;
    const Clients* clients = file_systems_.Find(requester.file_system);
    const std::list<Item>* own = clients == nullptr ? nullptr : clients->Find(requester.client);
    return own == nullptr || own->size() < kLittle;
  }

  // An item that has had its turn and is not done with: it comes before all others.
  void PutBack(Item item) {
    put_back_.push_front(std::move(item));
    ++size_;
  }

  // The item whose turn it is. The queue must not be empty.
  Item& front() {
    return put_back_.empty() ? file_systems_.front().front().front() : put_back_.front();
  }
  Item Pop() {
    Item item = std::move(front());
    --size_;
    if (!put_back_.empty()) {
      put_back_.pop_front();
      return item;
    }
    Clients& clients = file_systems_.front();
    clients.front().pop_front();
    clients.EndTurn();
    file_systems_.EndTurn();
    return item;
  }

 private:
  static constexpr size_t kLittle = 4;

  // Members that are not empty, in the order of their turns.
  template <typename Member>
  class Ring {
   public:
    bool empty() const { return turns_.empty(); }
    Member& front() { return turns_.front().second; }

    const Member* Find(uint64_t id) const {
      const auto found = members_.find(id);
      return found == members_.end() ? nullptr : found->second;
    }

    Member& Join(uint64_t id) {
      Member*& member = members_[id];
      if (member == nullptr) member = &turns_.emplace_back(id, Member()).second;
      return *member;
    }

    void EndTurn() {
      if (!front().empty()) return turns_.splice(turns_.end(), turns_, turns_.begin());
      members_.erase(turns_.front().first);
      turns_.pop_front();
    }

   private:
    std::list<std::pair<uint64_t, Member>> turns_;
    absl::flat_hash_map<uint64_t, Member*> members_;
  };
  using Clients = Ring<std::list<Item>>;

  std::list<Item> put_back_;
  Ring<Clients> file_systems_;
  size_t size_ = 0;
};

}  // namespace openefs
