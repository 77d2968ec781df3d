// Which nodes the record of hosts in maintenance covers. Pure.
#pragma once

#include <string>

#include "common/ids.h"
#include "proto/cluster.pb.h"
#include "proto/maintenance.pb.h"

namespace openefs::metadata {

using MaintenanceWindow = pb::Maintenance::Window;

// Null: there is none. An empty `host` finds that of the whole cluster.
const MaintenanceWindow* FindWindow(const pb::Maintenance& maintenance, const std::string& host);

// Whether the node is on a host that has a window of its own. That of the whole cluster names none.
bool HasMetadataNode(const pb::Maintenance& maintenance, NodeId node);
bool HasDataNode(const pb::Maintenance& maintenance, NodeId node);
bool HasFrontEnd(const pb::Maintenance& maintenance, const pb::FrontEnd& front_end);

// Both use only `host` and `listen` of the front-end.
void AddFrontEnd(const pb::FrontEnd& front_end, MaintenanceWindow& window);
bool HasFrontEnd(const MaintenanceWindow& window, const pb::FrontEnd& front_end);

}  // namespace openefs::metadata
