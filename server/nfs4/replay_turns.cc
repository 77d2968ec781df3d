#include "server/nfs4/replay_turns.h"

#include <utility>

#include "server/rpc/await.h"

namespace openefs::nfs4 {

boost::asio::awaitable<bool> ReplayTurns::AwaitTurn(uint32_t slot) {
  if (!waiting_.try_emplace(slot).second) {
    co_await rpc::Await<bool>([&](auto done) { waiting_.at(slot).push_back(std::move(done)); });
  }
  co_return !is_closed_;
}

void ReplayTurns::EndTurn(uint32_t slot) {
  auto& waiters = waiting_.at(slot);
  if (waiters.empty()) return void(waiting_.erase(slot));
  waiters.front()(true);
  waiters.pop_front();
}

}  // namespace openefs::nfs4
