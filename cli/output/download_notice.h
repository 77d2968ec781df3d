// Providers charge for downloads, so a command that reads all cold data says so first.
#pragma once

#include <string>

#include "host/connection/efs_calls.h"

namespace openefs::cli {

// Prints "WHAT downloads up to 3.0 TiB from the bucket.", unless the file system has no data
// there. Returns whether it did.
bool NoteDownload(EfsCalls& calls, const std::string& file_system_id, const std::string& what);

// The same if the file system's next backup is `full`, or its first.
void NoteBackupDownload(EfsCalls& calls, const std::string& file_system_id, bool full);

}  // namespace openefs::cli
