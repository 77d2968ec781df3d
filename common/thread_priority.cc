#include "common/thread_priority.h"

#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>

namespace openefs {
namespace {

// The kernel's own slice is 0.7 to 3 ms. A small request needs a thread for less than this.
constexpr uint64_t kPromptSliceNs = 300'000;
constexpr uint64_t kKernelsSliceNs = 0;
constexpr int kBackgroundNicer = 7;

// The first version of the kernel's `sched_attr`, which glibc declares only since 2.41.
struct SchedAttr {
  uint32_t size = sizeof(SchedAttr);
  uint32_t policy = 0;
  uint64_t flags = 0;
  int32_t nice = 0;
  uint32_t priority = 0;
  uint64_t runtime_ns = 0;
  uint64_t deadline_ns = 0;
  uint64_t period_ns = 0;
};

void Schedule(uint32_t policy, int nicer, uint64_t slice_ns) {
  const SchedAttr wanted = {
      .policy = policy, .nice = ::getpriority(PRIO_PROCESS, 0) + nicer, .runtime_ns = slice_ns};
  (void)::syscall(SYS_sched_setattr, 0, &wanted, 0);
}

}  // namespace

// Another policy is the administrator's choice, such as that of a data node's unit.
void RunPromptly() {
  if (::sched_getscheduler(0) == SCHED_OTHER) Schedule(SCHED_OTHER, 0, kPromptSliceNs);
}

void RunInBackground() { Schedule(SCHED_BATCH, kBackgroundNicer, kKernelsSliceNs); }

}  // namespace openefs
