// Names by which top -H, perf and bench/hops tell the threads on a request's path apart.
#pragma once

#include <sys/prctl.h>

namespace openefs {

// Of the calling thread; the kernel keeps 15 bytes of it.
inline void NameThread(const char* name) { ::prctl(PR_SET_NAME, name); }

}  // namespace openefs
