// Which operations a peer may run that may call kMetadataExecute at all (common/calls/methods.h),
// and what it may see of their results.
#pragma once

#include "common/tls/identity.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// A data node registers, reports, drains and removes itself, under the id and the zone of its
// certificate: it has no business with names, records and secrets. A front-end serves files and
// administers nothing, or it could write itself a token that brings the root key. Both may take
// their host's turn in a rolling restart. The others may run everything.
bool MayRun(const tls::Identity& caller, const pb::SegmentRequest& request);

// Leaves in `response` what that role has to know. Other records keep key and revision.
void HideSecrets(Role caller, pb::SegmentResponse* response);

}  // namespace openefs::metadata
