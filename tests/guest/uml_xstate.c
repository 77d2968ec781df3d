// Preloaded into user-mode Linux. Version 6.1 saves 2,696 bytes of a process's extended registers,
// but the host's ptrace accepts only its whole XSAVE area, which is larger on processors with AMX.
// There the guest would panic at boot. This library pads the area to the host's size.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <elf.h>
#include <linux/ptrace.h>
#include <string.h>
#include <sys/uio.h>

static long (*libc_ptrace)(int, int, void*, void*);
static char padded[32768];  // One buffer is enough, because the guest has one processor.
static size_t host_bytes;

__attribute__((constructor)) static void FindPtrace(void) {
  libc_ptrace = dlsym(RTLD_NEXT, "ptrace");
}

long ptrace(int request, int pid, void* address, void* data) {
  if (request != PTRACE_SETREGSET || (long)address != NT_X86_XSTATE) {
    return libc_ptrace(request, pid, address, data);
  }
  if (host_bytes == 0) {
    struct iovec probe = {padded, sizeof padded};
    if (libc_ptrace(PTRACE_GETREGSET, pid, address, &probe) != 0) return -1;
    host_bytes = probe.iov_len;
  }
  const struct iovec* given = data;
  if (given->iov_len >= host_bytes) return libc_ptrace(request, pid, address, data);
  memcpy(padded, given->iov_base, given->iov_len);
  return libc_ptrace(request, pid, address, &(struct iovec){padded, host_bytes});
}
