// Reads and changes the cluster's client networks (metadata/client/client_networks.h). Calls block.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/core/records/draft.h"
#include "proto/efs.pb.h"

namespace openefs::control {

std::vector<std::string> ReadClientNetworks(Draft& draft);
absl::StatusOr<std::vector<std::string>> ReadClientNetworks(metadata::RecordStore& records);

pb::HostNetworks ReadHostNetworks(Draft& draft);

// INVALID_ARGUMENT: SetClientNetworks would refuse them. Pure.
absl::Status CheckClientNetworks(const std::vector<std::string>& networks);

// `networks` has CIDR blocks and perhaps metadata::kHostNetworks. Without that, the hosts' networks
// are forgotten.
absl::Status SetClientNetworks(Draft& draft, const std::vector<std::string>& networks);
// The same, but it keeps those that there are.
absl::Status AddClientNetworks(Draft& draft, const std::vector<std::string>& networks);

}  // namespace openefs::control
