// Who tries tokens that are wrong is not listened to for a while. Nobody guesses 16 random bytes;
// this keeps those who try from taking the metadata service's time.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/clock.h"

namespace openefs::control {

// One thread.
class WrongTokens {
 public:
  static constexpr int kMaxWrong = 5;
  static constexpr int64_t kForgetMs = 60'000;
  // Hosts that are remembered. When there are more, the one that tried first is forgotten.
  static constexpr size_t kMaxHosts = 1'024;

  explicit WrongTokens(const Clock* clock) : clock_(clock) {}

  // Whether the host has tried too many within the last minute.
  bool Refuses(const std::string& host);
  void Count(const std::string& host);

 private:
  struct Tries {
    int count = 0;
    int64_t since_ms = 0;  // monotonic
  };

  const Clock* const clock_;
  std::map<std::string, Tries> hosts_;
};

}  // namespace openefs::control
