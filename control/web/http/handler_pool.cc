#include "control/web/http/handler_pool.h"

#include <boost/asio/post.hpp>
#include <utility>

namespace openefs::control {
namespace {

bool MayTakeAnother(size_t own, size_t all, size_t limit) {
  return own < limit && own < 2 * limit - all;
}

}  // namespace

bool HandlerPool::Submit(const std::string& kind, Job job) {
  MutexLock lock(mu_);
  const auto found = kinds_.try_emplace(kind).first;
  Kind& own = found->second;
  if (own.waiting.empty() && MayRun(own)) {
    Run(found, std::move(job));
    return true;
  }
  if (MayTakeAnother(own.waiting.size(), waiting_, max_waiting_)) {
    own.waiting.push_back({++arrivals_, std::move(job)});
    ++waiting_;
    return true;
  }
  if (own.running == 0 && own.waiting.empty()) kinds_.erase(found);
  return false;
}

void HandlerPool::Stop() {
  pool_.stop();
  pool_.join();
}

bool HandlerPool::MayRun(const Kind& kind) const {
  return MayTakeAnother(kind.running, running_, threads_);
}

void HandlerPool::Run(Kinds::iterator kind, Job job) {
  ++kind->second.running;
  ++running_;
  boost::asio::post(pool_, [this, kind, job = std::move(job)]() mutable {
    job();
    OnEnded(kind);
  });
}

// Of the kinds that may take a thread, the one that has waited longest does.
void HandlerPool::OnEnded(Kinds::iterator kind) {
  MutexLock lock(mu_);
  --running_;
  if (--kind->second.running == 0 && kind->second.waiting.empty()) kinds_.erase(kind);
  while (waiting_ > 0) {
    auto next = kinds_.end();
    for (auto each = kinds_.begin(); each != kinds_.end(); ++each) {
      const std::deque<Waiting>& waiting = each->second.waiting;
      if (waiting.empty() || !MayRun(each->second)) continue;
      if (next == kinds_.end() || waiting.front().arrival < next->second.waiting.front().arrival)
        next = each;
    }
    if (next == kinds_.end()) return;
    Run(next, std::move(next->second.waiting.front().job));
    next->second.waiting.pop_front();
    --waiting_;
  }
}

}  // namespace openefs::control
