// What `cluster init`, `join` and `add-subnet` decide and report about mount target addresses.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/config/role_config.h"
#include "control/core/resources/network.h"
#include "host/connection/remarks.h"
#include "host/setup/host_options.h"

namespace openefs {

// The mount_target_interface of a new front-end; empty: none.
std::string ChooseFloatingInterface(const HostOptions& options, const RoleConfig& front_end,
                                    bool has_subnets);

// The mount_target_interface of a front-end that has its new address. It follows that address,
// unless the configured interface still exists and leads to `subnets` no worse.
std::string InterfaceAfterMove(const RoleConfig& front_end,
                               const std::vector<SubnetConfig>& subnets);

// Notes which zones' mount targets this front-end cannot take over.
void ReportZonesWithoutFailover(const RoleConfig& front_end, const control::Network& network,
                                Remarks& remarks);

// Notes which of these zones have no front-end that takes floating addresses.
absl::Status ReportZonesWithoutHolder(metadata::MetadataClient& client,
                                      const std::vector<control::ZoneSubnet>& subnets,
                                      Remarks& remarks);

// Both note which ranges are outside the network of their hosts: before this
// host's front-end runs, and by those that run.
void WarnOfUnreachableRange(const RoleConfig& front_end, const std::vector<SubnetConfig>& subnets,
                            Remarks& remarks);
void WarnOfUnreachableRanges(metadata::MetadataClient& client, Remarks& remarks);

}  // namespace openefs
