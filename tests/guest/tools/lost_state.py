"""Opens, upgrades and closes files just before a power failure, and uses them afterwards.

usage: lost_state.py FLAG      in a directory with the files "open", "upgrade" and "close"

It makes FLAG.open when the power can fail, and goes on when FLAG.go is there.
"""

import fcntl
import os
import pathlib
import sys
import time


def append(descriptor: int) -> None:
    os.write(descriptor, b"client\n")
    os.fsync(descriptor)
    os.close(descriptor)


def main() -> None:
    flag = sys.argv[1]
    writing = os.O_RDWR | os.O_APPEND
    upgrade_reader = os.open("upgrade", os.O_RDONLY)
    closed = os.open("close", writing)
    time.sleep(2)  # All of that is in the log now.

    opened = os.open("open", writing)
    upgrade_writer = os.open("upgrade", writing)
    os.close(closed)
    pathlib.Path(f"{flag}.open").touch()
    while not os.path.exists(f"{flag}.go"):
        time.sleep(0.1)

    append(os.open("close", writing))
    fcntl.lockf(opened, fcntl.LOCK_EX)
    append(opened)
    fcntl.lockf(upgrade_reader, fcntl.LOCK_SH)
    fcntl.lockf(upgrade_writer, fcntl.LOCK_EX)
    append(upgrade_writer)
    os.close(upgrade_reader)


if __name__ == "__main__":
    main()
