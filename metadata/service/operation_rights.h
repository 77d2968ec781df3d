// Which operations a peer may run that may call kMetadataExecute at all (common/calls/methods.h),
// and what it may see of their results.
#pragma once

#include "common/tls/identity.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// A data node registers itself and says that it is alive, under the id and the zone of its
// certificate: it has no business with names, records and secrets. A front-end serves files and
// administers nothing, or it could write itself a token that brings the root key. The others may
// run everything.
bool MayRun(const tls::Identity& caller, const pb::SegmentRequest& request);

// Leaves of the records in `response` what a front-end has to know. Others keep key and revision.
void HideSecretsFromFrontEnd(pb::SegmentResponse* response);

}  // namespace openefs::metadata
