#include "host/roles/shutdown.h"

#include <unistd.h>

#include <csignal>

namespace openefs {
namespace {

sigset_t ShutdownSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  return signals;
}

}  // namespace

void BlockBrokenPipes() {
  sigset_t blocked;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
}

void BlockShutdownSignals() {
  const sigset_t blocked = ShutdownSignals();
  pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
}

void WaitForShutdownSignal() {
  const sigset_t signals = ShutdownSignals();
  int signal = 0;
  sigwait(&signals, &signal);
}

bool ShutdownSignalled() { return ShutdownSignalledWithin(0); }

bool ShutdownSignalledWithin(int64_t wait_ms) {
  const sigset_t signals = ShutdownSignals();
  const timespec wait = {wait_ms / 1'000, wait_ms % 1'000 * 1'000'000};
  return sigtimedwait(&signals, nullptr, &wait) > 0;
}

void RequestShutdown() { ::kill(::getpid(), SIGTERM); }

}  // namespace openefs
