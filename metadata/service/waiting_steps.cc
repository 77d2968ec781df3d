#include "metadata/service/waiting_steps.h"

#include <utility>

namespace openefs::metadata {

void WaitingSteps::Add(Scopes scopes, uint64_t rows, Retry retry) {
  MutexLock lock(mu_);
  scopes_.Add(scopes);
  rows_ += rows;
  steps_.emplace(++last_, Step{std::move(scopes), rows, std::move(retry)});
  ++size_;
}

std::vector<WaitingSteps::Ready> WaitingSteps::TakeReady(const ScopeCounts& entries) {
  std::vector<Ready> ready;
  MutexLock lock(mu_);
  for (auto& [ticket, step] : steps_) {
    if (step.retry == nullptr || entries.Meets(step.scopes)) continue;
    rows_ -= step.rows;
    ready.push_back({ticket, std::exchange(step.retry, nullptr)});
  }
  return ready;
}

void WaitingSteps::Remove(Ticket ticket) {
  MutexLock lock(mu_);
  scopes_.Remove(steps_.at(ticket).scopes);
  steps_.erase(ticket);
  --size_;
}

uint64_t WaitingSteps::rows() const {
  MutexLock lock(mu_);
  return rows_;
}

std::optional<WaitingSteps::Ticket> WaitingSteps::InTheWayOf(const Scopes& scopes) const {
  MutexLock lock(mu_);
  if (!scopes_.Meets(scopes) && !scopes_.Meets({kAnyEntry})) return std::nullopt;
  return last_;
}

bool WaitingSteps::HaveRun(Ticket up_to) const {
  MutexLock lock(mu_);
  return steps_.empty() || steps_.begin()->first > up_to;
}

}  // namespace openefs::metadata
