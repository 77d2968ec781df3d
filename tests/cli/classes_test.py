#!/usr/bin/env python3
"""Files move between storage classes and stay in One Zone, in the program itself with real data nodes.

usage: classes_test.py OPENEFS_BINARY

The bytes on disk for each byte of a file are printed by class.
"""

import collections
import os
import pathlib
import random
import re
import unittest

import dev
import nfs

FILE_BYTES = 140 << 10  # whole blocks
FILES = {b"%d" % i: random.Random(i).randbytes(FILE_BYTES) for i in range(8)}
ALL_BYTES = len(FILES) * FILE_BYTES


class Classes(unittest.TestCase):
    def start(self, nodes_per_zone, *create):
        self.dev = dev.Dev("--datanodes-per-az", str(nodes_per_zone), "--days-ahead", "0")
        self.addCleanup(self.dev.stop)
        made = self.dev.run("fs", "create", *create)
        self.assertEqual(made.returncode, 0, made.stderr)
        self.id = re.search(r"fs-\w+", made.stdout)[0]
        self.address = re.search(r"(\S+):/ ", made.stdout)[1]
        self.efs = self.dev.client("efs")
        self.logged = 0
        with self.mount() as client:
            for name, data in FILES.items():
                dev.wait(lambda: client.write(name, data) == nfs.OK)

    def mount(self):
        def connect():
            try:
                return nfs.Client(self.address, self.dev.nfs_port)
            except ConnectionError:
                return None
        return dev.wait(connect)

    def go_to_day(self, day):
        self.dev.options = (*self.dev.options[:-1], str(day))
        self.dev.restart(lambda: None)
        self.efs = self.dev.client("efs")

    def await_classes(self, ia, archive):
        def reached():
            size = self.efs.describe_file_systems(FileSystemId=self.id)["FileSystems"][0]["SizeInBytes"]
            cold = size["Value"] - size["ValueInStandard"]
            return "Timestamp" in size and (size["ValueInIA"], cold) == (ia, ia + archive)
        dev.wait(reached)

    def read_all(self):
        with self.mount() as client:
            for name, data in FILES.items():
                self.assertTrue(client.read(name, FILE_BYTES) == data, name)

    def bytes_by_node(self):
        """In the data nodes' logs, without the room that they have taken ahead."""
        found = collections.Counter()
        for segment in pathlib.Path(self.dev.directory).rglob("*.seg"):
            found[os.path.dirname(segment)] += len(segment.read_bytes().rstrip(b"\0"))
        return found

    def expect_overhead(self, what, factor):
        before, self.logged = self.logged, sum(self.bytes_by_node().values())
        measured = (self.logged - before) / ALL_BYTES
        print(f"{what}: {measured:.3f} bytes on disk for one")
        self.assertAlmostEqual(measured, factor, delta=0.04)

    def test_files_get_colder_and_come_back(self):
        self.start(4, "--throughput-mode", "elastic", "--ia-after", "30", "--archive-after", "90")
        self.expect_overhead("Standard", 6 / 3)
        self.go_to_day(31)
        self.await_classes(ALL_BYTES, 0)
        self.read_all()
        self.expect_overhead("Infrequent Access", 9 / 5)
        updated = self.dev.run("fs", "update", self.id, "--back-after-access")
        self.assertEqual(updated.returncode, 0, updated.stderr)
        self.go_to_day(91)
        self.await_classes(0, ALL_BYTES)
        self.expect_overhead("Archive", 12 / 7)
        self.read_all()
        self.await_classes(0, 0)
        self.read_all()
        checked = self.dev.run("fsck")
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)

    def test_cold_classes_are_read_without_a_zone(self):
        self.start(4, "--throughput-mode", "elastic", "--ia-after", "30", "--archive-after", "90")
        for day, classes, zone in (31, (ALL_BYTES, 0), "az-a"), (130, (0, ALL_BYTES), "az-c"):
            self.go_to_day(day)
            self.await_classes(*classes)
            segments = [path for path in pathlib.Path(self.dev.directory).rglob("*.seg") if zone in str(path)]
            self.assertGreaterEqual(len(segments), 4)
            for path in segments:
                with open(path, "r+b") as segment:
                    segment.write(bytes(len(path.read_bytes().rstrip(b"\0"))))
            self.read_all()

    def test_one_zone_keeps_data_on_its_own_nodes(self):
        for nodes, factor in (2, 2.0), (6, 1.5):
            self.start(nodes, "--zone", "az-b")
            self.read_all()
            self.expect_overhead(f"One Zone, {nodes} nodes", factor)
            holders = [node for node, size in self.bytes_by_node().items() if size > FILE_BYTES / 8]
            self.assertEqual(len(holders), nodes)
            self.assertTrue(all("az-b" in node for node in holders), holders)
        with self.mount() as client:
            self.assertEqual(client.write(b"small", b"tiny"), nfs.OK)
            self.assertEqual(client.read(b"small", 4), b"tiny")
            self.logged = sum(self.bytes_by_node().values())
            self.assertEqual(client.write(b"small", FILES[b"0"][:8192]), nfs.OK)
        self.assertGreater(sum(self.bytes_by_node().values()) - self.logged, 1.5 * 8192)  # not in the metadata
        made = self.efs.create_file_system(CreationToken="warned", AvailabilityZoneName="az-b")
        self.assertIn("lost", made["Tags"][0]["Value"])


if __name__ == "__main__":
    dev.run_tests()
