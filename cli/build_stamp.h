// What cmake/BuildStamp.cmake writes into the program.
#pragma once

namespace openefs::cli {

extern const char kVersion[];
extern const char kCommit[];

}  // namespace openefs::cli
