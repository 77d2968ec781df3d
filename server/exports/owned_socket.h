// A socket that is closed with its owner.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

namespace openefs::nfs4 {

class OwnedSocket {
 public:
  OwnedSocket(int domain, int type, int protocol)
      : fd_(::socket(domain, type | SOCK_CLOEXEC, protocol)) {}
  ~OwnedSocket() {
    if (fd_ >= 0) ::close(fd_);
  }
  OwnedSocket(const OwnedSocket&) = delete;
  OwnedSocket& operator=(const OwnedSocket&) = delete;
  OwnedSocket(OwnedSocket&&) = delete;
  OwnedSocket& operator=(OwnedSocket&&) = delete;

  // Negative if the kernel has refused it.
  int fd() const { return fd_; }

 private:
  const int fd_;
};

}  // namespace openefs::nfs4
