// What the installation commands say about the first file system.
#pragma once

#include <string>

#include "cli/output/notice.h"
#include "control/provisioning/host_access.h"

namespace openefs::cli {

// A host that joins may lack the right to read whether it is closed already.
inline void PrintOpenFirstFileSystemNotice() {
  PrintNotice(std::string("By default, the first file system is open to any root that can reach a "
                          "host's own address. To close it: ") +
              control::kCloseFirstFileSystemCommand);
}

}  // namespace openefs::cli
