#include "tests/common/calls/after_unlock.h"

#include <dlfcn.h>

#include <utility>

#include "absl/base/attributes.h"
#include "absl/synchronization/mutex.h"
#include "common/check.h"

namespace {

using UnlockFunction = void (*)(absl::Mutex*);

thread_local int unlocks_left = 0;
thread_local const absl::FunctionRef<void()>* on_last_unlock = nullptr;

// The function of a shared library that the caller stands in for.
ABSL_ATTRIBUTE_NOINLINE void* OriginalOfCaller() {
  Dl_info caller{};
  OPENEFS_CHECK(::dladdr(__builtin_return_address(0), &caller) != 0 && caller.dli_sname != nullptr);
  return ::dlsym(RTLD_NEXT, caller.dli_sname);
}

}  // namespace

// The dynamic linker gives gRPC the program's definition rather than Abseil's.
ABSL_ATTRIBUTE_NOINLINE void absl::Mutex::Unlock() {
  static const auto original = reinterpret_cast<UnlockFunction>(OriginalOfCaller());
  original(this);
  if (unlocks_left > 0 && --unlocks_left == 0) (*on_last_unlock)();
}

namespace openefs::calls {

bool InterruptAfterUnlock(int count, absl::FunctionRef<void()> work,
                          absl::FunctionRef<void()> interruption) {
  on_last_unlock = &interruption;
  unlocks_left = count;
  work();
  return std::exchange(unlocks_left, 0) == 0;
}

}  // namespace openefs::calls
