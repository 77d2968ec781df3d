// Finds the host that an operator names, and follows its nodes as they leave and return. Pure.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "control/core/records/maintenance_record.h"
#include "control/health/status/observation.h"

namespace openefs::control {

// The host's window, or a new one without times, with the nodes that the host has now. `host` is a
// name or an address; empty: the whole cluster. NOT_FOUND lists the hosts.
absl::StatusOr<MaintenanceWindow> WindowFor(const Observation& seen, const std::string& host);

// Whether each of its front-ends has given up its addresses, or has nobody to give them to.
bool HaveAddressesLeft(const pb::FrontEndsResult& front_ends, const MaintenanceWindow& window);

// Its metadata and data nodes that are down, as in "data node 3". The window of the whole cluster
// leaves out those that have one of their own.
std::vector<std::string> FindNodesStillAway(const Observation& seen,
                                            const MaintenanceWindow& window);

}  // namespace openefs::control
