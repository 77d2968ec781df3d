// Which operations a peer may run that may call kMetadataExecute at all
// (common/calls/methods.h).
#pragma once

#include "common/tls/identity.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// A data node registers itself and says that it is alive, under the id and the zone of its
// certificate: it has no business with names, records and secrets. The others may run everything.
bool MayRun(const tls::Identity& caller, const pb::SegmentRequest& request);

}  // namespace openefs::metadata
