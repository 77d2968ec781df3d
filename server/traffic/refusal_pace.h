// Spaces out the replies that refuse a connection's READs and WRITEs for now. Linux sends such a
// request again after 100 ms, with all its data, so a client whose data nodes are away would load
// the front-end more than one that is served.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <functional>
#include <list>

namespace openefs::traffic {

// On the connection's thread. It outlives those who wait.
class RefusalPace {
 public:
  // A client whose slots are all taken has one free so often, or once a second if it writes MiBs.
  static constexpr std::chrono::milliseconds kLeastInterval{250};
  // The slots of a session. A client of NFSv4.0 may send more, and its connection has to be read
  // on.
  static constexpr size_t kMostWaits = 64;

  // Ends an interval after the wait before it, or with ReleaseAll; at once beyond kMostWaits.
  boost::asio::awaitable<void> Wait(size_t record_bytes);
  void ReleaseAll();

 private:
  std::chrono::steady_clock::time_point last_;
  std::list<std::function<void()>> releases_;  // one for each who waits
};

}  // namespace openefs::traffic
