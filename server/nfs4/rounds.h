// Background work of a front-end that comes in rounds and asks several metadata groups.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <set>
#include "common/ids.h"
#include "common/mutex.h"

namespace openefs::nfs4 {

// Rounds and tasks run on the thread of `io`.
class Rounds {
 public:
  Rounds(boost::asio::io_context& io, int64_t interval_ms, std::function<void(Rounds&)> round);
  // Stops, and waits for the tasks.
  ~Rounds();

  // Begins no more rounds. Any thread.
  void Stop();

  // Begins the next round now, but not inside this call. Any thread.
  void Wake();

  // From a round or a task.
  bool stopping() const { return stopping_; }
  void Spawn(boost::asio::awaitable<void> task);
  // The same, unless the group's last task is still under way. So a group that does not answer
  // holds up no other.
  void SpawnFor(GroupId group, boost::asio::awaitable<void> task);

 private:
  boost::asio::awaitable<void> Run(int64_t interval_ms, std::function<void(Rounds&)> round);
  boost::asio::awaitable<void> RunFor(GroupId group, boost::asio::awaitable<void> task);
  boost::asio::awaitable<void> Interrupt(bool stop);

  // On the io thread only.
  boost::asio::steady_timer timer_;
  bool stopping_ = false;
  std::set<GroupId> busy_;

  Mutex mu_;
  CondVar changed_;
  int running_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace openefs::nfs4
