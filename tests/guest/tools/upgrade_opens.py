"""Opens two files for reading, waits for a fault, and then upgrades a lock on one and writes to the other.

usage: upgrade_opens.py FLAG      in a directory with the files "upgrade", "write" and "warm-*"

It makes FLAG.open when both files are open, and goes on when FLAG.go is there.
"""

import fcntl
import glob
import os
import pathlib
import sys
import time


def main():
    flag = sys.argv[1]
    # These reads earn the front-end a lease. Each file is read once, because a third open would be delegated.
    for name in glob.glob("warm-*"):
        pathlib.Path(name).read_bytes()
        time.sleep(0.05)
    readers = {name: os.open(name, os.O_RDONLY) for name in ("upgrade", "write")}
    pathlib.Path(f"{flag}.open").touch()
    while not os.path.exists(f"{flag}.go"):
        time.sleep(0.1)
    for name, reader in readers.items():
        fcntl.lockf(reader, fcntl.LOCK_SH)
        writer = os.open(name, os.O_RDWR)
        if name == "upgrade":
            fcntl.lockf(writer, fcntl.LOCK_EX | fcntl.LOCK_NB)
        os.write(writer, b"new")
        os.fsync(writer)
        os.close(writer)
        os.close(reader)


if __name__ == "__main__":
    main()
