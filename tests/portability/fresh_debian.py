#!/usr/bin/python3
"""Does what the README says, on a minimal Debian: clones the last commit, and runs `./do dev` and `./do test`.

usage: fresh_debian.py 12|13 [--keep] [CTEST_ARGUMENT...]

The system is made anew, unless --keep is given. Its compiler cache is always kept.
"""

import subprocess
import sys

from system import SOURCE, System

from nfs_client import Client

SUITES = {"12": "bookworm", "13": "trixie"}


def check_dev(system):
    with subprocess.Popen(system.command("./do", "dev"), stdout=subprocess.PIPE, text=True) as dev:
        try:
            assert any("mount -t" in line for line in dev.stdout), "./do dev ended without a mount command"
            client = Client(("127.0.0.1", 2049))
            data = bytes(range(256)) * 256
            assert client.read(client.put(client.mount(), "hello", data)) == data
        finally:
            dev.terminate()
            dev.communicate()
    assert dev.returncode == 0, f"./do dev ended with status {dev.returncode}"


def main(release, *options):
    system = System("debian" + release, SUITES[release])
    subprocess.run(["rm", "-rf", "--one-file-system", system.tree if "--keep" in options else system.directory], check=True)
    system.make()
    subprocess.run(["git", "clone", "--quiet", "--no-local", SOURCE, system.tree], check=True)
    check_dev(system)
    print("./do dev has served a file", flush=True)
    return subprocess.call(system.command("./do", "test", *(option for option in options if option != "--keep")))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if sys.argv[1:] and sys.argv[1] in SUITES else __doc__)
