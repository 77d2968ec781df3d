// The hard limits that a group's store counts towards (common/limit_use.h).
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "common/ids.h"
#include "metadata/kv/kv.h"
#include "proto/common.pb.h"

namespace openefs::metadata {

// It runs for every status call, so it reads few rows.
std::vector<pb::LimitUse> LimitsOfGroup(std::unique_ptr<KvSnapshot> state, GroupId group);

}  // namespace openefs::metadata
