// Whether NFS is served at an address, as a client would find out.
#pragma once

#include <string>

namespace openefs {

enum class NfsAnswer {
  kNone,
  kRefuses,  // it hangs up: as yet there is no file system at this address
  kServes,
};
// Calls NFSv4's NULL procedure.
NfsAnswer AskNfs(const std::string& host, int port);

}  // namespace openefs
