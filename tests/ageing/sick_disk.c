// Preloaded into the nodes of the ageing run: makes one file system hang, crawl or fail.
// SICK_DISK_CONTROL names a file that holds a `struct Control`, which disks.py changes.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

enum Mode { kHealthy, kHung, kSlow, kReadOnly, kErroring };
enum Access { kRead, kWrite, kSync };
enum { kPollUs = 50000, kSlowAccessUs = 50000, kSlowSyncSeconds = 3 };

struct Control {
  _Atomic uint64_t mode;
  _Atomic uint64_t device;
  _Atomic uint64_t affected_calls;
};

static struct Control* control;

__attribute__((constructor)) static void MapControl(void) {
  const char* path = getenv("SICK_DISK_CONTROL");
  if (path == NULL) abort();
  const int fd = open(path, O_RDWR);
  control = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (control == MAP_FAILED) abort();
  close(fd);
}

// Delays the call, or sets errno and returns true.
static bool Fails(int fd, enum Access kind) {
  const uint64_t mode = control == NULL ? kHealthy : control->mode;
  if (mode == kHealthy || (mode == kReadOnly && kind == kRead)) return false;
  struct stat file;
  if (fstat(fd, &file) != 0 || file.st_dev != control->device) return false;
  ++control->affected_calls;
  if (mode == kReadOnly || mode == kErroring) {
    errno = mode == kReadOnly ? EROFS : EIO;
    return true;
  }
  while (control->mode == kHung) usleep(kPollUs);
  if (mode == kSlow) usleep(kSlowAccessUs);
  if (mode == kSlow && kind == kSync) sleep(kSlowSyncSeconds);
  return false;
}

#define INTERCEPT(kind, result, name, parameters, ...) \
  result name parameters { \
    static __typeof__(name)* _Atomic next; \
    if (next == NULL) next = (__typeof__(name)*)dlsym(RTLD_NEXT, #name); \
    return Fails(fd, kind) ? -1 : next(__VA_ARGS__); \
  }

INTERCEPT(kRead, ssize_t, read, (int fd, void* buf, size_t n), fd, buf, n)
INTERCEPT(kRead, ssize_t, pread, (int fd, void* buf, size_t n, off_t at), fd, buf, n, at)
INTERCEPT(kRead, ssize_t, preadv2, (int fd, const struct iovec* v, int n, off_t at, int flags), fd, v, n, at, flags)
INTERCEPT(kWrite, ssize_t, write, (int fd, const void* buf, size_t n), fd, buf, n)
INTERCEPT(kWrite, ssize_t, pwrite, (int fd, const void* buf, size_t n, off_t at), fd, buf, n, at)
INTERCEPT(kWrite, ssize_t, pwritev, (int fd, const struct iovec* v, int n, off_t at), fd, v, n, at)
INTERCEPT(kWrite, int, ftruncate, (int fd, off_t length), fd, length)
INTERCEPT(kWrite, int, fallocate, (int fd, int mode, off_t at, off_t length), fd, mode, at, length)
INTERCEPT(kSync, int, fsync, (int fd), fd)
INTERCEPT(kSync, int, fdatasync, (int fd), fd)
