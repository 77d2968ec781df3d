// SIGTERM and SIGINT as something to wait for.
#pragma once

#include <cstdint>

namespace openefs {

// Both hold for threads that are started afterwards, so they come before any.
void BlockBrokenPipes();
// For a subcommand that looks for the two signals by the functions below. They end any other.
void BlockShutdownSignals();

// Returns when one of them has come.
void WaitForShutdownSignal();

// Whether SIGTERM or SIGINT has come since the last call; does not wait.
bool ShutdownSignalled();
// The same, but waits so long for one.
bool ShutdownSignalledWithin(int64_t wait_ms);

// Makes WaitForShutdownSignal return, as SIGTERM does. Any thread.
void RequestShutdown();

}  // namespace openefs
