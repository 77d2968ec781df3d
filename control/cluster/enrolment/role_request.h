// One role that a host wants to have.
#pragma once

#include "common/ids.h"
#include "common/role.h"

namespace openefs::control {

struct RoleRequest {
  Role role = Role::kDataNode;
  NodeId node_id = 0;  // 0: the next one; front-ends and control nodes have none
};

}  // namespace openefs::control
