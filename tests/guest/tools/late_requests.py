"""Removes, replaces, truncates and overwrites files during a fault, and then writes "new" to each.

usage: late_requests.py FLAG      in an empty directory

It makes FLAG.ready, and begins when FLAG.go is there. After more requests than a server's reply cache holds, it makes
FLAG.done, and keeps its files open until FLAG.end is there.
"""

import concurrent.futures
import os
import pathlib
import sys
import time

REQUESTS = 1000


def wait_for(path):
    while not os.path.exists(path):
        time.sleep(0.05)


def main():
    flag = sys.argv[1]
    # Linux changes one name of a directory at a time.
    for name in "removed/file", "renamed/file", "renamed/other", "truncated/file", "written/file":
        pathlib.Path(name).parent.mkdir(exist_ok=True)
        pathlib.Path(name).write_text("old\n")
    written, truncated = (os.open(f"{name}/file", os.O_RDWR | os.O_DIRECT) for name in ("written", "truncated"))
    pathlib.Path(f"{flag}.ready").touch()
    wait_for(f"{flag}.go")
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        for call in [threads.submit(os.remove, "removed/file"), threads.submit(os.rename, "renamed/file", "renamed/other"),
                     threads.submit(os.ftruncate, truncated, 0), threads.submit(os.pwrite, written, b"mid\n", 0)]:
            call.result()
    for descriptor in written, truncated:
        os.pwrite(descriptor, b"new\n", 0)
    for name in "removed/file", "renamed/file":
        pathlib.Path(name).write_text("new\n")
    for number in range(REQUESTS):
        os.utime(".", (number, number))
    pathlib.Path(f"{flag}.done").touch()
    wait_for(f"{flag}.end")


if __name__ == "__main__":
    main()
