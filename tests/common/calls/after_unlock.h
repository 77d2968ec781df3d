// Holds a thread up between two of gRPC's critical sections, as the kernel's scheduler may.
#pragma once

#include "absl/functional/function_ref.h"

namespace openefs::calls {

// Runs `work`, and `interruption` once when this thread has released an absl::Mutex for the
// `count`-th time within it. The thread may hold other locks then. False: there were fewer.
bool InterruptAfterUnlock(int count, absl::FunctionRef<void()> work,
                          absl::FunctionRef<void()> interruption);

}  // namespace openefs::calls
