#include "server/nfs4/rounds.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <utility>

namespace openefs::nfs4 {

using boost::asio::awaitable;

Rounds::Rounds(boost::asio::io_context& io, int64_t interval_ms, std::function<void(Rounds&)> round)
    : timer_(io) {
  Spawn(Run(interval_ms, std::move(round)));
}

Rounds::~Rounds() {
  Stop();
  MutexLock lock(mu_);
  while (running_ > 0) changed_.Wait(mu_);
}

void Rounds::Stop() { Spawn(Interrupt(/*stop=*/true)); }

void Rounds::Wake() { Spawn(Interrupt(/*stop=*/false)); }

void Rounds::Spawn(awaitable<void> task) {
  {
    MutexLock lock(mu_);
    ++running_;
  }
  boost::asio::co_spawn(timer_.get_executor(), std::move(task), [this](const std::exception_ptr&) {
    MutexLock lock(mu_);
    --running_;
    changed_.SignalAll();
  });
}

void Rounds::SpawnFor(GroupId group, awaitable<void> task) {
  if (busy_.insert(group).second) Spawn(RunFor(group, std::move(task)));
}

awaitable<void> Rounds::Run(int64_t interval_ms, std::function<void(Rounds&)> round) {
  while (!stopping_) {
    timer_.expires_after(std::chrono::milliseconds(interval_ms));
    co_await timer_.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    if (!stopping_) round(*this);
  }
}

awaitable<void> Rounds::RunFor(GroupId group, awaitable<void> task) {
  co_await std::move(task);
  busy_.erase(group);
}

awaitable<void> Rounds::Interrupt(bool stop) {
  stopping_ |= stop;
  timer_.cancel();
  co_return;
}

}  // namespace openefs::nfs4
