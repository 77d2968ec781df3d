#include "control/cluster/enrolment/wrong_tokens.h"

#include <algorithm>

namespace openefs::control {

bool WrongTokens::Refuses(const std::string& host) {
  const auto found = hosts_.find(host);
  if (found == hosts_.end()) return false;
  if (clock_->MonotonicMs() - found->second.since_ms < kForgetMs) {
    return found->second.count >= kMaxWrong;
  }
  hosts_.erase(found);
  return false;
}

void WrongTokens::Count(const std::string& host) {
  const auto [tries, is_new] = hosts_.try_emplace(host, Tries{0, clock_->MonotonicMs()});
  ++tries->second.count;
  if (hosts_.size() <= kMaxHosts) return;
  hosts_.erase(std::min_element(hosts_.begin(), hosts_.end(), [](const auto& a, const auto& b) {
    return a.second.since_ms < b.second.since_ms;
  }));
}

}  // namespace openefs::control
