#!/usr/bin/env python3
"""Small files of several times the metadata disk's size are imported into a single host, restored there, and replicated.

usage: small_files_test.py OPENEFS_BINARY

OPENEFS_TIMES  how many times. Default: 3
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import sys
import threading
import time

import single_host
from waiting import wait_for

CLIENTS = 8
METADATA_MIB = 420
FILE_BYTES = 16 << 10  # the most that goes into the metadata
FILES = int(float(os.environ.get("OPENEFS_TIMES", "3")) * (METADATA_MIB << 20)) // FILE_BYTES


class SmallFiles(single_host.Case):
    def store_mib(self):
        total = 0
        for path in pathlib.Path(self.host.path("data/metadata")).glob("group-*/*/*"):
            with contextlib.suppress(FileNotFoundError):
                total += path.stat().st_size
        return total / 2**20

    @contextlib.contextmanager
    def watching(self, what):
        """Prints how much the metadata stores grew at most."""
        sizes, ended, began = [self.store_mib()], threading.Event(), time.monotonic()

        def watch():
            while not ended.wait(0.5):
                sizes.append(self.store_mib())
        threading.Thread(target=watch, daemon=True).start()
        try:
            yield
        finally:
            ended.set()
        print(f"{what}: {time.monotonic() - began:.0f} s; stores {sizes[0]:.1f} MiB before, {max(sizes):.1f} at most, "
              f"{self.store_mib():.1f} after", file=sys.stderr, flush=True)

    def in_parallel(self, request, address, files):
        shares = [dict(list(files.items())[number::CLIENTS]) for number in range(CLIENTS)]
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            return set().union(*pool.map(lambda share: request(address, share), shares))

    def address_of(self, fs):
        self.host.must("mount-target", "create", fs)
        return json.loads(self.host.must("mount-target", "list", fs, "--json"))[0]["IpAddress"]

    def test_they_fit_back(self):
        self.host = host = self.new_host(data=METADATA_MIB, disk=(FILES * FILE_BYTES >> 20) * 4 + 2048).init()
        files = {f"file-{number}": FILE_BYTES for number in range(FILES)}
        with self.reporting(host, f"{FILES} files"):
            os.mkdir(store := host.path("store"))
            host.must("backup", "set-store", store, "--recovery-key", host.path("recovery-key"))
            with self.watching("import"):
                self.assertEqual(self.in_parallel(host.write, host.create("web")[1], files), {0})
            host.must("backup", "create", "web")
            point, = pathlib.Path(store).glob("points/*/*")
            print(f"packed source: stores {self.store_mib():.1f} MiB", file=sys.stderr, flush=True)
            host.must("fs", "delete", "web", "--mounted")

            with self.watching("restore"):
                host.must("backup", "restore", point.name, "--name", "again")
            self.assertEqual(self.in_parallel(host.unreadable, self.address_of("again"), files), set())

            with self.watching("replication"):
                made = json.loads(host.must("replication", "create", "again", "--region", "us-east-1", "--json"))
                replica = made["Destinations"][0]["FileSystemId"]
                wait_for(lambda: host.run("replication", "sync", replica)[0] == 0, "the first sync")
            self.assertEqual(self.in_parallel(host.unreadable, self.address_of(replica), files), set())
            host.must("fsck", "--data")


if __name__ == "__main__":
    single_host.main()
