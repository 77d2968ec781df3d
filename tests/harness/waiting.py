"""Waiting for what a cluster does by itself."""

import time


def wait_for(look, what, limit_s=120):
    """Returns what `look` finds, as soon as that is something. Gives up only where the test would hang otherwise."""
    deadline = time.monotonic() + limit_s
    while True:
        began = time.monotonic()
        found = look()
        if found:
            return found
        if time.monotonic() > deadline:
            raise AssertionError("never: " + what)
        # Most looks start a program. Back to back they would take a processor from the cluster.
        time.sleep(min(0.05 + 3 * (time.monotonic() - began), 1))
