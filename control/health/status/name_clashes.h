// Hosts that take each other's sessions away because they have the same name as NFS clients, as the
// front-ends tell of them (server/nfs4/name_clashes.h).
#pragma once

#include <vector>

#include "proto/metadata.pb.h"

namespace openefs::control {

// One for each name, the latest.
std::vector<pb::NameClash> FindNameClashes(const pb::FrontEndsResult& list);

}  // namespace openefs::control
