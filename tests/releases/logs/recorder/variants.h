// Turns captured requests into the log that a group at some feature version would have had.
#pragma once

#include <cstdint>
#include <vector>

#include "tests/releases/logs/logs.pb.h"

namespace openefs::old_logs {

// The log begins at version `from`. If `to` is higher, it is raised to that in mid-log.
struct Variant {
  uint32_t from = 0;
  uint32_t to = 0;
};

// Those that begin at the given versions.
std::vector<Variant> VariantsFrom(const std::vector<uint32_t>& versions);

// Leaves out what a leader would have refused. Fields of later versions stay, because a newer
// release that runs at an old version logs them.
Log MakeLog(const Log& captured, Variant variant);

}  // namespace openefs::old_logs
