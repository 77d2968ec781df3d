#include "control/health/maintenance/host_window.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace openefs::control {
namespace {

MaintenanceWindow WindowOfHost(const Observation& seen, const ClusterHost& host) {
  MaintenanceWindow window;
  // An earlier window also knows the front-ends that are down now.
  if (const auto* earlier = metadata::FindWindow(seen.maintenance, host.name)) window = *earlier;
  window.set_host(host.name);
  window.mutable_metadata_nodes()->Assign(host.metadata_nodes.begin(), host.metadata_nodes.end());
  window.mutable_data_nodes()->Assign(host.data_nodes.begin(), host.data_nodes.end());
  for (const std::string& address : host.addresses) {
    if (!absl::c_linear_search(window.addresses(), address)) window.add_addresses(address);
  }
  for (const pb::FrontEnd& front_end : seen.front_ends.front_ends()) {
    if (absl::c_linear_search(host.front_ends, front_end.id())) {
      metadata::AddFrontEnd(front_end, window);
    }
  }
  return window;
}

}  // namespace

absl::StatusOr<MaintenanceWindow> WindowFor(const Observation& seen, const std::string& host) {
  if (host.empty()) {
    const MaintenanceWindow* earlier = metadata::FindWindow(seen.maintenance, host);
    return earlier != nullptr ? *earlier : MaintenanceWindow();
  }
  std::vector<MaintenanceWindow> candidates;
  std::set<std::string> names;
  for (const ClusterHost& each : HostsOf(seen)) {
    if (!each.name.empty() && names.insert(each.name).second) {
      candidates.push_back(WindowOfHost(seen, each));
    }
  }
  // A host is not listed after its removal, or while its only role, a front-end, is down.
  for (const MaintenanceWindow& window : seen.maintenance.windows()) {
    if (!window.host().empty() && names.insert(window.host()).second) candidates.push_back(window);
  }
  std::erase_if(candidates, [&](const MaintenanceWindow& window) {
    return names.contains(host) ? window.host() != host
                                : !absl::c_linear_search(window.addresses(), host);
  });
  if (candidates.size() == 1) return candidates.front();
  return absl::NotFoundError(
      absl::StrCat(candidates.empty() ? "there is no host \"" : "several hosts have the address \"",
                   host, "\"; the hosts are ", absl::StrJoin(names, ", ")));
}

bool HaveAddressesLeft(const pb::FrontEndsResult& front_ends, const MaintenanceWindow& window) {
  const auto has_left = [&](const pb::FrontEnd& each) {
    if (!metadata::HasFrontEnd(window, each)) return true;
    // The leader lists it as a holder only while it finds no successor.
    return each.in_maintenance() && (each.held_addresses() == 0 || each.holds_addresses());
  };
  return front_ends.complete() && std::ranges::all_of(front_ends.front_ends(), has_left);
}

std::vector<std::string> FindNodesStillAway(const Observation& seen,
                                            const MaintenanceWindow& window) {
  const bool is_cluster = window.host().empty();
  std::vector<std::string> away;
  for (const auto& [id, location] : seen.metadata_locations) {
    const bool is_covered = is_cluster ? !metadata::HasMetadataNode(seen.maintenance, id)
                                       : absl::c_linear_search(window.metadata_nodes(), id);
    const auto node = seen.metadata_nodes.find(id);
    const bool serves = node != seen.metadata_nodes.end() && node->second.formed() &&
                        node->second.failure().empty();
    if (is_covered && !serves) away.push_back(absl::StrCat("metadata node ", id));
  }
  for (const pb::DataNode& node : seen.state.map().data_nodes()) {
    const NodeId id = node.node_id();
    const bool is_covered = is_cluster ? !metadata::HasDataNode(seen.maintenance, id)
                                       : absl::c_linear_search(window.data_nodes(), id);
    if (is_covered && node.status() != pb::NODE_GONE && !seen.data_nodes.contains(id)) {
      away.push_back(absl::StrCat("data node ", id));
    }
  }
  return away;
}

}  // namespace openefs::control
