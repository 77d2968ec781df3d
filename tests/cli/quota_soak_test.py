#!/usr/bin/env python3
"""64 writers on three front-ends fill a quota that is raised step by step, while metadata leaders are killed.

usage: quota_soak_test.py OPENEFS_BINARY
"""

import concurrent.futures
import json
import random
import re
import struct
import sys
import time
import unittest

import join_test
import nfs
from join_test import NFS_PORT, ZONES, wait_for
from nfs import opaque, u32

DQUOT, EXIST = 69, 17
WRITERS = 64
ROUNDS = 3
BLOCK = 4096
CHUNK = 8 * BLOCK
BYTES_PER_ROUND = 32 << 20
ANONYMOUS = bytes(16)  # the stateid


class Writer:
    """Appends to one file in a directory of its own, and remembers what was acknowledged."""

    def __init__(self, address, number):
        self.client = nfs.mount(address, NFS_PORT)
        self.client.connection.settimeout(join_test.LIMIT_SECONDS)
        self.number, self.chunks = number, 0
        name = b"%d" % number
        top = u32(24), u32(15) + opaque(b"q")
        assert self.call(u32(24), u32(6, 2) + opaque(b"q") + u32(0, 0))[0] in (nfs.OK, EXIST)
        assert self.call(*top, u32(6, 2) + opaque(name) + u32(0, 0))[0] in (nfs.OK, EXIST)
        assert self.call(*self.client.reach(b"q/%s/f" % name), u32(4, 0) + nfs.CURRENT)[0] == nfs.OK
        self.path = *top, u32(15) + opaque(name), u32(15) + opaque(b"f")
        assert self.write(0) == nfs.OK
        self.chunks = 1

    def call(self, *operations):
        def attempt():
            answer = self.client.call(*operations)
            return answer[0] != nfs.DELAY and answer
        return wait_for(attempt, "the file system serves")

    def data(self, chunk):
        return random.Random(f"{self.number} {chunk}").randbytes(CHUNK)

    def write(self, chunk):
        return self.call(*self.path, u32(38) + ANONYMOUS + struct.pack(">QI", chunk * CHUNK, 2) + opaque(self.data(chunk)))[0]

    def fill(self):
        while (status := self.write(self.chunks)) == nfs.OK:
            self.chunks += 1
            assert self.chunks * CHUNK <= ROUNDS * BYTES_PER_ROUND
        assert status == DQUOT, status
        assert self.write(0) == nfs.OK

    def verify(self):
        for chunk in range(self.chunks):
            status, results = self.call(*self.path, u32(25) + ANONYMOUS + struct.pack(">QI", chunk * CHUNK, CHUNK))
            assert status == nfs.OK and results.endswith(u32(chunk + 1 == self.chunks) + opaque(self.data(chunk))), chunk


class QuotaSoak(join_test.Hosts):
    HOSTS = 3

    def openefs(self, *words):
        code, said, errors = self.hosts[0].run(*words)
        self.assertEqual(code, 0, (said, errors))
        return said

    def test_writers_never_pass_the_limit(self):
        subnets = [f"--subnet={zone}={host.address.rsplit('.', 1)[0]}.128/25" for zone, host in zip(ZONES, self.hosts)]
        token = self.init(self.hosts[0], *subnets)
        for host, zone in zip(self.hosts[1:], ZONES[1:]):
            self.join(host, token, zone)
        self.await_leader()
        with concurrent.futures.ThreadPoolExecutor(WRITERS) as self.pool:
            self.fill_file_system("general")
            self.fill_file_system("max-io", "--max-io", "--shards", "8")
        self.await_leader()
        self.openefs("fsck")

    def await_leader(self):
        """The host that leads the group of all file systems and shards."""
        def look():
            status = self.hosts[0].status()
            return status["whole"] and status["groups"][1]["leader"]
        return self.hosts[wait_for(look, "the cluster is healthy") - 1]

    def fill_file_system(self, name, *options):
        addresses = re.findall(r"(\S+):/ ", self.openefs("fs", "create", name, *options))
        self.assertEqual(len(set(addresses)), 3)
        writers = [Writer(addresses[number % 3], number) for number in range(WRITERS)]

        def acknowledged():
            return sum(writer.chunks for writer in writers) * CHUNK + (WRITERS + 1) * BLOCK

        def quota():
            return json.loads(self.openefs("quota", "list", name, "--path", "/q", "--json"))[0]

        self.openefs("quota", "set", name, "--user", "0", "--bytes", str(ROUNDS * BYTES_PER_ROUND + CHUNK))
        for step in range(1, ROUNDS + 1):
            limit = step * BYTES_PER_ROUND
            self.openefs("quota", "set", name, "--path", "/q", "--bytes", str(limit))
            wait_for(lambda: quota()["State"] == "ACTIVE", "the quota is active")
            leader = self.await_leader()
            work = [self.pool.submit(writer.fill) for writer in writers]
            while acknowledged() < limit - (BYTES_PER_ROUND >> step) and not any(each.done() for each in work):
                time.sleep(0.002)
            self.kill_metadata_node(leader)
            for each in work:
                each.result()
            print(f"{name}: {acknowledged()} of {limit} bytes")
            self.assertEqual(quota()["UsedBytes"], acknowledged())
            self.assertIn(limit - acknowledged(), range(CHUNK))
        list(self.pool.map(Writer.verify, writers))
        for writer in writers:
            writer.client.__exit__()

    def kill_metadata_node(self, host):
        config = host.path("etc", "metadata.yaml")
        host.roles[config].kill()
        host.roles[config].wait()
        host.start("metadata", config)


if __name__ == "__main__":
    join_test.OPENEFS = sys.argv.pop(1)
    unittest.main()
