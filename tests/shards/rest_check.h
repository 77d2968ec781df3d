// What must hold over all shards when nothing is under way.
#pragma once

#include "tests/shards/cluster.h"

namespace openefs::shards {

// Every inode has as many names as it says, every name has its inode and stands once, every
// directory hangs below the root, every spread directory has its parts; no lock, leg or guest of an
// ended session is left; and fsck finds nothing. Throws Violation.
void CheckAtRest(Cluster& cluster);

}  // namespace openefs::shards
