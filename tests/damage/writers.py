"""Clients that write with FILE_SYNC all the time, and remember what was acknowledged."""

import contextlib
import itertools
import random
import struct
import threading

import nfs
from waiting import wait_for

SIZES = 4 << 10, 128 << 10  # in the metadata, and in blobs
PAUSE_S = 0.04
RECONNECT_S = 0.2
NO_ANSWER = OSError, struct.error, AssertionError


def content(name, size, version=0):
    return struct.pack(">Q", version) + random.Random(f"{name} {version}").randbytes(size - 8)


class Writers:
    """One client for each size. It makes new files, and overwrites one file again and again. Like a hard mount, it repeats a
    write that gets no answer, at any of the `servers`. `tend` is what happens while the test waits."""

    def __init__(self, servers, tend=lambda: None):
        self.servers, self.tend = list(servers), tend
        self.acknowledged = {}  # the size and the version of each name
        self.progress = dict.fromkeys(SIZES, 0)
        self.errors = []
        self.stopping, self.threads = threading.Event(), []
        self.runs = itertools.count()

    def start(self):
        self.stopping.clear()
        run = next(self.runs)
        self.threads = [threading.Thread(target=self.write, args=(f"{run}-{size}", size)) for size in SIZES]
        for thread in self.threads:
            thread.start()
        return self

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def write(self, prefix, size):
        writes = itertools.chain.from_iterable([(f"{prefix}-{number}", 0), (prefix, number)] for number in itertools.count())
        name, version = next(writes)
        while not self.stopping.is_set():
            with contextlib.suppress(*NO_ANSWER), nfs.Client(*random.choice(self.servers), timeout=3) as client:
                while (status := client.write(name.encode(), content(name, size, version))) == nfs.OK:
                    self.acknowledged[name] = size, version
                    self.progress[size] += 1
                    name, version = next(writes)
                    if self.stopping.wait(PAUSE_S):
                        return
                if status not in (nfs.DELAY, nfs.BADSESSION):
                    self.errors.append((name, status))
            self.stopping.wait(RECONNECT_S)

    def await_progress(self, writes=20, limit_s=120):
        wanted = {size: count + writes for size, count in self.progress.items()}
        wait_for(lambda: self.tend() or all(self.progress[size] >= wanted[size] for size in SIZES), "both clients write", limit_s)

    def find_lost(self):
        """What is wrong with each file that lacks an acknowledged write. The clients must have stopped. Their last write may have
        arrived without an answer."""
        left, lost = dict(self.acknowledged), {}

        def read_on():
            self.tend()
            with contextlib.suppress(*NO_ANSWER), nfs.Client(*random.choice(self.servers), timeout=5) as client:
                for name, (size, version) in list(left.items()):
                    found = client.read_whole(name.encode(), size)
                    if found in (nfs.DELAY, nfs.BADSESSION):
                        break
                    if found not in (content(name, size, version), content(name, size, version + 1)):
                        lost[name] = f"NFS status {found}" if isinstance(found, int) else f"{len(found)} other bytes"
                    del left[name]
            return not left
        wait_for(read_on, "every file can be read")
        return lost
