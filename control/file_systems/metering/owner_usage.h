// Bytes and files of a directory tree by user and by group. The count goes in steps whose whole
// state is a position, so any process can take the next one. It is no snapshot: a file that is
// renamed meanwhile may be missed or counted twice. Calls block.
#pragma once

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "common/clock.h"
#include "common/stop_signal.h"
#include "control/file_systems/metering/directory_pages.h"

namespace openefs::control {

// Each of the names of a file counts for an equal share of it, so that no step has to remember the
// files of earlier ones.
struct OwnerShare {
  double bytes = 0;  // as quotas count them
  double files = 0;
};

struct OwnerUsage {
  std::map<uint32_t, OwnerShare> users;
  std::map<uint32_t, OwnerShare> groups;
};

// Counts the top of the tree. Errors are those of FindTopOfTree.
absl::Status BeginOwnerCount(metadata::MetadataClient& client, FileSystemId fs,
                             const std::string& path, pb::TreePosition& position,
                             OwnerUsage& usage);

// Counts on for about `duration_ms`, or until the position has no unread page. It rests after each
// read for as long as that took, so it yields to a busy leader.
absl::Status ContinueOwnerCount(metadata::MetadataClient& client, FileSystemId fs,
                                const Clock& clock, StopSignal& signal, int64_t duration_ms,
                                pb::TreePosition& position, OwnerUsage& usage);

}  // namespace openefs::control
