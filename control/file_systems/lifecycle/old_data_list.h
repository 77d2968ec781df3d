// One step of a pass that writes some of a file system's data anew: for another key, or for another
// place.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "control/core/scheduler/job.h"

namespace openefs::control {

struct OldDataStep {
  std::string after;      // for the next list; empty: the pass is through
  bool found = false;     // something was old, also if it is still so
  bool has_more = false;  // other control nodes could share what follows
  uint64_t bytes = 0;     // that were rewritten
};

using ListOldDataAfter = std::function<absl::StatusOr<pb::MergesResult>(const std::string& after)>;

// `runs` is an answer to ListOldData. `list` gives further ones, if the step takes more.
absl::StatusOr<OldDataStep> RewriteOldData(JobContext& context, GroupId group,
                                           pb::MergesResult runs, const metadata::DataHome& home,
                                           const ListOldDataAfter& list);

}  // namespace openefs::control
