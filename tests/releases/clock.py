"""Gives a process another date, so that a test need not wait for days."""

import subprocess

# Replaces std::chrono::system_clock::now(). Timeouts and TLS use other clocks.
LIBRARY = """
#include <stdlib.h>
#include <time.h>
long _ZNSt6chrono3_V212system_clock3nowEv(void) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return (now.tv_sec + atol(getenv("SECONDS_AHEAD"))) * 1000000000 + now.tv_nsec;
}
"""
DAY_S = 86400


def shifted_clock(directory, seconds_ahead):
    """Returns the variables for such a process."""
    library = directory / "clock.so"
    if not library.exists():
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library], input=LIBRARY, text=True, check=True)
    return {"LD_PRELOAD": str(library), "SECONDS_AHEAD": str(int(seconds_ahead))}
