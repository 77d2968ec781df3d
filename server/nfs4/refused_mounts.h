// The clients that a front-end has lately refused, for `openefs cluster status`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "proto/cluster.pb.h"

namespace openefs::nfs4 {

// Any thread. It has the latest refusal of each client at each file system.
class RefusedMounts {
 public:
  // They travel with every heartbeat. The log has the others.
  static constexpr size_t kMaxRefusals = 8;
  static constexpr size_t kMaxReasonBytes = 512;
  // Long enough for a user to ask an operator.
  static constexpr int64_t kForgetMs = 900'000;

  explicit RefusedMounts(const Clock* clock) : clock_(clock) {}

  // The reason may quote a client's certificate, so it need not be UTF-8.
  void Note(const std::string& client, const std::string& file_system, const std::string& reason,
            const std::string& remedy);
  // The client has been admitted.
  void Forget(const std::string& client, const std::string& file_system);
  void Tell(pb::FrontEnd* front_end) const;

 private:
  struct Known {
    pb::RefusedMount refusal;
    int64_t noted_ms = 0;
  };

  void Erase(const std::string& client, const std::string& file_system)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Clock* const clock_;
  mutable Mutex mu_;
  std::vector<Known> known_ ABSL_GUARDED_BY(mu_);  // oldest first
};

}  // namespace openefs::nfs4
