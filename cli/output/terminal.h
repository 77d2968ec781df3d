// Prints the remarks of the procedures in host/.
#pragma once

#include "host/connection/remarks.h"

namespace openefs::cli {

// Results go to standard output, notes and errors to standard error. Control characters are
// escaped.
Remarks& Terminal();

}  // namespace openefs::cli
