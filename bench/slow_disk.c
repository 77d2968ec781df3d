// Preloaded into data nodes by bench/overload. While the file $SLOW_WHILE exists, segment files
// behave as on a hard disk without a page cache: it serves two requests at once, each in 20 ms, and
// writes 40 MB a second.
#define _GNU_SOURCE
#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { kRequestsAtOnce = 2, kRequestUs = 20000, kBytesPerUs = 40 };

static sem_t disk;

__attribute__((constructor)) static void OpenDisk(void) { sem_init(&disk, 0, kRequestsAtOnce); }

static int IsSlow(int fd) {
  const char* const flag = getenv("SLOW_WHILE");
  if (flag == NULL || access(flag, F_OK) != 0) return 0;
  char link[40];
  char path[4096];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  const ssize_t length = readlink(link, path, sizeof path);
  return length > 4 && memcmp(path + length - 4, ".seg", 4) == 0;
}

static void Occupy(int fd, size_t us) {
  if (!IsSlow(fd)) return;
  while (sem_wait(&disk) != 0) continue;
  usleep((useconds_t)us);
  sem_post(&disk);
}

ssize_t pread(int fd, void* to, size_t bytes, off_t offset) {
  Occupy(fd, kRequestUs);
  return syscall(SYS_pread64, fd, to, bytes, offset);
}

ssize_t preadv2(int fd, const struct iovec* to, int count, off_t offset, int flags) {
  if ((flags & RWF_NOWAIT) == 0 || !IsSlow(fd))
    return syscall(SYS_preadv2, fd, to, count, offset, 0L, flags);
  errno = EAGAIN;
  return -1;
}

ssize_t pwritev(int fd, const struct iovec* from, int count, off_t offset) {
  const ssize_t written = syscall(SYS_pwritev, fd, from, count, offset, 0L);
  if (written > 0) Occupy(fd, kRequestUs + (size_t)written / kBytesPerUs);
  return written;
}
