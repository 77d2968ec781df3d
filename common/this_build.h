// Which program this process runs, as nodes report it in their status.
#pragma once

#include "proto/common.pb.h"

namespace openefs {

// `main` calls this before it starts a thread. The libraries do not contain the commit, so a new
// commit relinks only the program, not every test.
void SetThisBuild(pb::Build build);

// Empty in a test, unless the test has set it.
const pb::Build& ThisBuild();

}  // namespace openefs
