// How many file systems an account has, and all accounts together: records that change with each
// file system that comes or goes, because counting ten thousand for every one that is made would
// take longer than all the rest. A file system counts from the request that makes it until its
// namespace is gone, so there is room for whatever is below the limit.
#pragma once

#include <cstdint>
#include <string>

#include "control/core/records/draft.h"

namespace openefs::control {

// What `draft` decides by it holds only if it is still so when the change is made.
uint32_t CountFileSystems(Draft& draft, const std::string& account);
uint32_t CountAllFileSystems(Draft& draft);

// One more (1) or fewer (-1), with the other changes of `draft`. Among all file systems, one of
// Max I/O counts as its `shards`, for each takes a row of the cluster state.
void ChangeFileSystemCount(Draft& draft, const std::string& account, int by, uint32_t shards = 0);

}  // namespace openefs::control
