// Asks the metadata to record a segment's changes in the file audit log.
#pragma once

#include "proto/metadata.pb.h"
#include "server/nfs4/compound_context.h"

namespace openefs::nfs4 {

// Does nothing unless the export is audited and the segment may cause an event. The segment must
// have its operations and credentials.
void RequestFileAudit(const CompoundContext& context, pb::SegmentRequest* request);

}  // namespace openefs::nfs4
