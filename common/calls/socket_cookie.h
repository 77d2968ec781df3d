// Reaches a socket that gRPC owns. gRPC may close it at any time, and another one get its
// descriptor, so the kernel's cookie identifies it.
#pragma once

#include <cstdint>

namespace openefs::calls {

// 0: the descriptor is no socket now.
uint64_t CookieOf(int socket);

// Ends reading and writing, if the descriptor is still that socket.
void CutSocket(int socket, uint64_t cookie);

}  // namespace openefs::calls
