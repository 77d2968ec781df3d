// The order in which the NFSv4.0 requests of one connection use the slots of their replay keys
// (metadata/state/replay_key.h). A slot keeps the results of one request. While a slow request may
// still be sent again, quick ones can count the xid round to its slot, and must not take it over.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <list>
#include <map>

#include "absl/functional/any_invocable.h"

namespace openefs::nfs4 {

// On the connection's thread. No more wait than the connection has requests under way.
class ReplayTurns {
 public:
  // Waits until earlier requests of the slot have ended; EndTurn must follow. False: the request
  // must not run, because the client will send an earlier one again.
  boost::asio::awaitable<bool> AwaitTurn(uint32_t slot);
  void EndTurn(uint32_t slot);
  // The connection ends, or a request stays without an answer.
  void Close() { is_closed_ = true; }

 private:
  // Of each slot in which a request runs, those that wait.
  std::map<uint32_t, std::list<absl::AnyInvocable<void(bool)>>> waiting_;
  bool is_closed_ = false;
};

}  // namespace openefs::nfs4
