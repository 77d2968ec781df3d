// The procedure of `openefs cluster mirror`.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "host/connection/remarks.h"
#include "host/setup/host_options.h"

namespace openefs {

// Returns the mirror's directory once the mirror follows. `disk` is a mount point; empty: any that
// works. It can be repeated. Errors are one line.
absl::StatusOr<std::string> SetUpMirror(const HostOptions& host, const std::string& disk,
                                        Remarks& remarks);

}  // namespace openefs
