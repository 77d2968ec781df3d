#!/usr/bin/env python3
"""A Max I/O file system from its creation by boto3 to its deletion: all that the service does for files reaches every shard.

usage: max_io_test.py OPENEFS_BINARY
"""

import json
import random
import re
import unittest

import botocore.exceptions

import dev
import nfs
from classes_test import FILE_BYTES, await_cold_bytes

FILES = {b"%d/file" % i: random.Random(i).randbytes(FILE_BYTES) for i in range(8)}


class MaxIo(unittest.TestCase):
    def setUp(self):
        self.dev = dev.Dev("--days-ahead", "0")
        self.addCleanup(self.dev.stop)
        self.efs = self.dev.client("efs")

    def command(self, *words):
        done = self.dev.run(*words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def create(self, shards, **members):
        members = {"PerformanceMode": "maxIO", "Tags": [{"Key": "openefs:shards", "Value": shards}], **members}
        return self.efs.create_file_system(CreationToken="t", **members)

    def read_all(self, address):
        with nfs.mount(address, self.dev.nfs_port) as client:
            for path, data in FILES.items():
                client.verify(path, data)

    def test_what_does_not_go_with_it(self):
        for shards, members, why in (("3", {}, "power of two"), ("2048", {}, "power of two"), ("4", {"AvailabilityZoneName": "az-a"}, "One Zone"),
                                     ("4", {"PerformanceMode": "generalPurpose"}, "needs PerformanceMode")):
            self.assertRaisesRegex(botocore.exceptions.ClientError, f"BadRequest.*{why}", self.create, shards, **members)
        self.assertIn("needs a number", self.dev.run("fs", "create", "unset", "--max-io", "--shards", "").stderr)

    def test_its_whole_life(self):
        made = self.create("4", Encrypted=True)
        self.assertEqual(made["PerformanceMode"], "maxIO")
        fs = made["FileSystemId"]
        dev.wait(lambda: self.efs.describe_file_systems(FileSystemId=fs)["FileSystems"][0]["LifeCycleState"] == "available")
        self.assertRegex(self.command("cluster", "status"), f"{fs} +1 +serving +0,1,2,3")
        for wrong in fs, f"{fs}/4":
            self.assertIn(f"name one of its shards, {fs}/0 to {fs}/3", self.dev.run("cluster", "migrate", wrong, "--group", "1").stderr)
        self.assertIn(f"{fs}/0 is already in group 1", self.command("cluster", "migrate", f"{fs}/0", "--group", "1"))
        self.assertIn("maxIO", self.dev.run("fs", "update", fs, "--throughput-mode", "elastic").stderr)
        address = re.search(r"(\S+):/ ", self.command("mount-target", "create", fs))[1]
        with nfs.mount(address, self.dev.nfs_port) as client:
            for path, data in FILES.items():
                dev.wait(lambda: client.mkdir(path.split(b"/")[0]) == nfs.OK)
                self.assertEqual(client.write(path, data), nfs.OK)
        size = len(FILES) * (FILE_BYTES + 2048 + 6144) + 6144
        dev.wait(lambda: json.loads(self.command("fs", "describe", fs, "--json"))["SizeInBytes"]["Value"] == size)
        self.assertIn(str(size), self.command("fs", "du", fs, "--json"))

        self.command("fs", "update", fs, "--new-data-key")
        # A round that a restart interrupts is not counted.
        dev.wait(lambda: " 1 MiB re-encrypted" in self.command("fs", "describe", fs))
        self.dev.options = ("--days-ahead", "1")
        self.dev.restart(lambda: None)
        self.assertEqual(dev.wait(lambda: re.search(r"(\d+) MiB re-encrypted, done ", self.command("fs", "describe", fs)))[1], "1")

        self.command("fs", "update", fs, "--ia-after", "30", "--back-after-access")
        self.dev.options = ("--days-ahead", "32")
        self.dev.restart(lambda: None)
        await_cold_bytes(self.dev.run, fs, len(FILES) * FILE_BYTES, 0)
        self.read_all(address)
        await_cold_bytes(self.dev.run, fs, 0, 0)
        self.read_all(address)

        self.command("fs", "delete", fs, "--mounted")
        dev.wait(lambda: fs not in self.command("cluster", "status"))
        self.command("fsck")


if __name__ == "__main__":
    dev.run_tests()
