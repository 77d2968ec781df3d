// Hosts that take each other's sessions away because they have the same name as NFS clients, as the
// front-ends tell of them (server/nfs4/name_clashes.h).
#pragma once

#include <memory>
#include <vector>

#include "common/stop_signal.h"
#include "metadata/client/metadata_client.h"
#include "proto/cluster.pb.h"

namespace openefs::control {

// One for each name, the latest. None too where nobody answers.
std::vector<pb::NameClash> FindNameClashes(const std::shared_ptr<StopSignal>& signal,
                                           metadata::MetadataClient& client);

}  // namespace openefs::control
