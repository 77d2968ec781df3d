#include "metadata/client/maintenance_windows.h"

#include "absl/algorithm/container.h"

namespace openefs::metadata {
namespace {

// Every machine has the wildcard and loopback addresses, so they identify none.
bool ListensOnOwnAddress(const pb::FrontEnd& front_end) {
  if (front_end.listen().empty()) return false;
  const std::string& address = front_end.listen(0);
  return address != "0.0.0.0" && address != "::" && address != "127.0.0.1" && address != "::1";
}

}  // namespace

const MaintenanceWindow* FindWindow(const pb::Maintenance& maintenance, const std::string& host) {
  for (const MaintenanceWindow& window : maintenance.windows()) {
    if (window.host() == host) return &window;
  }
  return nullptr;
}

bool HasMetadataNode(const pb::Maintenance& maintenance, NodeId node) {
  return absl::c_any_of(maintenance.windows(), [node](const MaintenanceWindow& window) {
    return absl::c_linear_search(window.metadata_nodes(), node);
  });
}

bool HasDataNode(const pb::Maintenance& maintenance, NodeId node) {
  return absl::c_any_of(maintenance.windows(), [node](const MaintenanceWindow& window) {
    return absl::c_linear_search(window.data_nodes(), node);
  });
}

bool HasFrontEnd(const pb::Maintenance& maintenance, const pb::FrontEnd& front_end) {
  return absl::c_any_of(maintenance.windows(), [&](const MaintenanceWindow& window) {
    return HasFrontEnd(window, front_end);
  });
}

void AddFrontEnd(const pb::FrontEnd& front_end, MaintenanceWindow& window) {
  if (HasFrontEnd(window, front_end)) return;
  if (ListensOnOwnAddress(front_end)) {
    window.add_addresses(front_end.listen(0));
  } else {
    window.set_machine(front_end.host());
  }
}

bool HasFrontEnd(const MaintenanceWindow& window, const pb::FrontEnd& front_end) {
  if (ListensOnOwnAddress(front_end)) {
    return absl::c_linear_search(window.addresses(), front_end.listen(0));
  }
  return !window.machine().empty() && window.machine() == front_end.host();
}

}  // namespace openefs::metadata
