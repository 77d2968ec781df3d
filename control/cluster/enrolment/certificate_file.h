// Certificates of roles where their processes find and renew them.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace openefs::control {

// Replaces `path` as a whole, durably, by a file that its directory's owner and group may read: the
// roles renew their certificates as their own user, and `openefs cluster ...` does as root. Makes
// the directory for the user `openefs`, where there is one. INTERNAL: one line that says what
// failed.
absl::Status WriteCertificateFile(const std::string& path, const std::string& text);

}  // namespace openefs::control
