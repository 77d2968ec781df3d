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
  // The last of a client's 64 slots is answered after 16 s, and one of them is free that often.
  static constexpr std::chrono::milliseconds kInterval{250};

  // Ends an interval after the wait before it, or with ReleaseAll.
  boost::asio::awaitable<void> Wait();
  void ReleaseAll();

 private:
  std::chrono::steady_clock::time_point last_;
  std::list<std::function<void()>> releases_;  // one for each who waits
};

}  // namespace openefs::traffic
