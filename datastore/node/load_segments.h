// Reads the totals of the segments from the index when a data node starts.
#pragma once

#include "absl/status/status.h"
#include "datastore/node/index.h"
#include "datastore/node/segment_set.h"

namespace openefs::datastore {

// Fills the empty `segments`, from one or two rows each. If a release that does not count needed
// tombstones changed the index last, it also reads all tombstone counts and writes the rows that
// follow from them. After a crash, that begins again.
absl::Status LoadSegments(Index* index, SegmentSet* segments);

}  // namespace openefs::datastore
