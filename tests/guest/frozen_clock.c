// Preloaded into a server whose virtual machine is to be frozen. The clock of its leases falls
// behind by the number of seconds that is the size of the file $FROZEN_CLOCK.
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
int clock_gettime(clockid_t clock, struct timespec* now) {
  const int result = (int)syscall(SYS_clock_gettime, clock, now);
  const char* path = clock == CLOCK_BOOTTIME ? getenv("FROZEN_CLOCK") : nullptr;
  struct stat lost;
  if (result == 0 && path != NULL && stat(path, &lost) == 0) now->tv_sec -= lost.st_size;
  return result;
}
