// Ports for programs that several people run on one machine.
#pragma once

namespace openefs {

// The first of `port` and the ninety-nine behind it at which nobody listens on 127.0.0.1; `port`
// itself if all are taken, so that the error names it. Somebody else may take it before the caller
// does.
int FreePort(int port);

}  // namespace openefs
