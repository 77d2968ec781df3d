// The procedure of `openefs cluster init`: begins a cluster on its first host. It can be repeated
// after an interruption.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "control/cluster/enrolment/join_token.h"
#include "host/membership/init_plan.h"

namespace openefs {

inline constexpr int64_t kTokenHourMs = 3'600'000;

struct NewCluster {
  std::vector<HostRole> roles;
  uint32_t awaited_hosts = 0;                    // the initial size, as the cluster has it
  std::optional<control::JoinToken> token = {};  // for the other hosts, if there are any
};

// With `no_start` it only writes the configuration. Errors are one line.
absl::StatusOr<NewCluster> InitCluster(const InitOptions& options, Remarks& remarks);

}  // namespace openefs
