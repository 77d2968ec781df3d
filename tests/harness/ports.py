"""TCP ports for programs that a test starts."""

import pathlib
import random
import socket

# A port that `bind` to port 0 has found is not safe: before the program listens there, the kernel may give it to
# another listener, also to one of the same program. These ports are ones that the kernel gives to nobody.
FIRST_EPHEMERAL, LAST_EPHEMERAL = map(int, pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split())
CANDIDATES = [port for port in range(23000, 65536) if not FIRST_EPHEMERAL <= port <= LAST_EPHEMERAL]

_claims = []


def avoid_other_namespaces():
    """Claims end at a network namespace, but SeaweedFS also names sockets in /tmp after its ports."""
    CANDIDATES[:] = random.sample(CANDIDATES[len(CANDIDATES) // 2:], len(CANDIDATES) // 4)


def free_port():
    """A port that nobody listens on, and that no other test gets as long as this process lives."""
    # Where the kernel may give out every port, one of those has to do.
    for port in CANDIDATES or range(23000, 65536):
        claim = socket.socket(socket.AF_UNIX)
        try:
            claim.bind(f"\0openefs-test-port-{port}")
            with socket.socket() as probe:
                probe.bind(("", port))
        except OSError:
            claim.close()
            continue
        _claims.append(claim)
        return port
    raise AssertionError("no port is free")
