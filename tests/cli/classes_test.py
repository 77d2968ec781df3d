#!/usr/bin/env python3
"""Files move between storage classes and stay in One Zone, in the program itself with real data nodes.

usage: classes_test.py OPENEFS_BINARY

The bytes on disk for each byte of a file are printed by class.
"""

import collections
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import tempfile
import unittest

import dev
import launcher
import nfs
from replicas_test import CLUSTER_ID

FILE_BYTES = 140 << 10  # whole blocks
FILES = {b"%d" % i: random.Random(i).randbytes(FILE_BYTES) for i in range(8)}
ALL_BYTES = len(FILES) * FILE_BYTES
ZONES = ("az-a", "az-b", "az-c")

# Only `openefs dev` has --days-ahead, and its data nodes take all classes. Metadata nodes that are processes get their date
# from this library instead, which replaces std::chrono::system_clock::now().
CLOCK_AHEAD = """
#include <stdlib.h>
#include <time.h>
long _ZNSt6chrono3_V212system_clock3nowEv(void) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return (now.tv_sec + 86400 * atol(getenv("DAYS_AHEAD"))) * 1000000000 + now.tv_nsec;
}
"""


def logged_bytes(segment):
    """In a file of a data node's log, without the room that the node has taken ahead."""
    return len(segment.read_bytes().rstrip(b"\0"))


def await_cold_bytes(run, file_system, ia, archive):
    """Asks `fs describe`, because Debian's boto3 is older than ValueInArchive and drops it."""
    def reached():
        described = run("fs", "describe", file_system, "--json")
        size = json.loads(described.stdout)["SizeInBytes"] if described.returncode == 0 else {}
        return "Timestamp" in size and (size["ValueInIA"], size["ValueInArchive"]) == (ia, archive) and size
    size = dev.wait(reached)
    assert size["Value"] == size["ValueInStandard"] + ia + archive, size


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
        return nfs.mount(self.address, self.dev.nfs_port)

    def go_to_day(self, day):
        self.dev.options = (*self.dev.options[:-1], str(day))
        self.dev.restart(lambda: None)

    def await_classes(self, ia, archive):
        await_cold_bytes(self.dev.run, self.id, ia, archive)

    def read_all(self):
        with self.mount() as client:
            for name, data in FILES.items():
                client.verify(name, data)

    def bytes_by_node(self):
        found = collections.Counter()
        for segment in pathlib.Path(self.dev.directory).rglob("*.seg"):
            found[os.path.dirname(segment)] += logged_bytes(segment)
        return found

    def expect_overhead(self, what, factor):
        # A write is acknowledged before its last fragment is stored, which must not count towards the next class.
        dev.wait(lambda: sum(self.bytes_by_node().values()) - self.logged >= (factor - 0.005) * ALL_BYTES)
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
                    segment.write(bytes(logged_bytes(path)))
            self.read_all()

    def test_a_replica_has_its_own_policy(self):
        def run(*words):
            done = self.dev.run(*words)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout
        self.start(2)
        source = self.id
        self.id = re.search(r"replicates to (fs-\w+)", run("replication", "create", source))[1]
        self.address = re.search(r"(\S+):/ ", run("mount-target", "create", self.id))[1]
        run("fs", "update", self.id, "--ia-after", "1", "--back-after-access")
        self.go_to_day(2)
        self.await_classes(ALL_BYTES, 0)
        await_cold_bytes(self.dev.run, source, 0, 0)
        self.assertEqual(json.loads(run("replication", "sync", source, "--json"))["Destinations"][0]["Sync"]["Bytes"], 0)
        with self.mount() as client:
            for name, data in FILES.items():
                dev.wait(lambda: client.read_whole(name, len(data)) == data)
        self.await_classes(0, 0)
        run("fsck")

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


class Cluster:
    """Roles as processes. Each zone has a metadata node, two data nodes for Standard and two for Infrequent Access."""

    def __init__(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="openefs-classes-test-"))
        self.processes = {}
        self.ports = [dev.free_port() for _ in range(20)]
        self.nfs_port = self.ports.pop()
        self.members = [{"id": node, "az": zone, "address": self.new_address()} for node, zone in enumerate(ZONES, 1)]
        self.standard, self.cold = range(1, 7), range(7, 13)

    def new_address(self):
        return f"127.0.0.1:{self.ports.pop()}"

    def zone(self, node):
        return ZONES[(node - 1) % 3]

    def start(self):
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", self.directory / "clock.so"], input=CLOCK_AHEAD, text=True, check=True)
        self.start_metadata(days_ahead=0)
        for storage_class, nodes in ("standard", self.standard), ("ia", self.cold):
            for node in nodes:
                self.start_role("datanode", node, {"class": storage_class, "calls_listen": self.new_address(), "segment_bytes": 4 << 20})
        self.start_role("control", 1, {"api_listen": self.new_address(),
                                       "subnets": {zone: f"127.3.{number}.0/24" for number, zone in enumerate(ZONES)}})
        # Without a cache every read goes to the data nodes.
        self.start_role("frontend", 1, {"nfs_listen": ["127.0.0.1"], "nfs_port": self.nfs_port, "read_cache_bytes": 0})

    def start_metadata(self, days_ahead):
        for member in self.members:
            self.start_role("metadata", member["id"], {"calls_listen": member["address"]},
                            LD_PRELOAD=str(self.directory / "clock.so"), DAYS_AHEAD=str(days_ahead))

    def start_role(self, role, node, settings, **variables):
        path = self.directory / f"{role}-{node}"
        config = {"cluster_id": CLUSTER_ID, "az": self.zone(node), "node_id": node, "data_dir": str(path), "allow_plaintext": True,
                  "metadata_nodes": self.members, **settings}
        path.with_suffix(".yaml").write_text(json.dumps(config))
        self.processes[role, node] = launcher.start_role(dev.OPENEFS, role, path.with_suffix(".yaml"), path.with_suffix(".log"), **variables)

    def kill(self, role, nodes):
        for node in nodes:
            process = self.processes.pop((role, node))
            process.kill()
            process.wait()

    def go_to_day(self, day):
        self.kill("metadata", [member["id"] for member in self.members])
        self.start_metadata(day)

    def run(self, *command):
        return subprocess.run([dev.OPENEFS, *command, "--config", self.directory / "control-1.yaml"],
                              capture_output=True, text=True, timeout=dev.PATIENCE_S)

    def stored(self, nodes):
        """The bytes on the disks of these data nodes."""
        return sum(logged_bytes(segment) for node in nodes for segment in (self.directory / f"datanode-{node}").rglob("*.seg"))

    def stop(self):
        for role, node in list(self.processes):
            self.kill(role, [node])
        shutil.rmtree(self.directory, ignore_errors=True)


class NodesOfAClass(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster()
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.id = re.search(r"fs-\w+", self.openefs("cluster", "format", "--data-nodes", "12"))[0]
        dev.wait(lambda: self.cluster.run("fs", "list").returncode == 0)  # the control node may describe the network later
        self.openefs("fs", "update", self.id, "--ia-after", "30")

    def openefs(self, *command):
        ended = self.cluster.run(*command)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)
        return ended.stdout

    def status(self):
        return json.loads(self.openefs("cluster", "status", "--json"))

    def members_of(self, pool):
        return {node for group in self.status()["placement_groups"] if group["pool"] == pool for node in group["nodes"]}

    def write_to_standard(self, files):
        cluster = self.cluster
        standard, cold = cluster.stored(cluster.standard), cluster.stored(cluster.cold)
        with nfs.mount("127.0.0.1", cluster.nfs_port) as client:
            for name, data in files.items():
                dev.wait(lambda: client.write(name, data) == nfs.OK)
        dev.wait(lambda: cluster.stored(cluster.standard) - standard >= 2 * sum(map(len, files.values())))
        self.assertLess(cluster.stored(cluster.cold) - cold, FILE_BYTES / 8)  # less than any fragment

    def expect_files(self, files):
        with nfs.mount("127.0.0.1", self.cluster.nfs_port) as client:
            for name, data in files.items():
                self.assertTrue(client.read(name, len(data)) == data, name)

    def test_a_class_has_its_own_nodes_and_is_read_without_a_zone(self):
        cluster = self.cluster
        self.assertEqual(dev.wait(lambda: self.members_of("ia")), set(cluster.cold))
        self.assertEqual(self.members_of("standard"), set(cluster.standard))
        self.write_to_standard(FILES)

        standard = cluster.stored(cluster.standard)
        cluster.go_to_day(31)
        await_cold_bytes(cluster.run, self.id, ALL_BYTES, 0)
        dev.wait(lambda: all(cluster.stored([node]) >= ALL_BYTES / 3 for node in cluster.cold))  # 3+3
        self.assertLess(cluster.stored(cluster.standard) - standard, FILE_BYTES / 8)

        # The front-end's own zone goes, first unnoticed and then known to be down.
        lost = [node for node in cluster.cold if cluster.zone(node) == "az-a"]
        cluster.kill("datanode", lost)
        self.expect_files(FILES)
        dev.wait(lambda: {node["id"] for node in self.status()["data_nodes"] if node["status"] == "down"} == set(lost))
        self.expect_files(FILES)
        written = {b"new": random.Random("new").randbytes(FILE_BYTES), b"0": random.Random("over").randbytes(FILE_BYTES // 2)}
        self.write_to_standard(written)
        self.expect_files({**FILES, b"new": written[b"new"], b"0": written[b"0"] + FILES[b"0"][FILE_BYTES // 2:]})

        # Standard's nodes may still have the bytes from before the move, so the last reads go without them.
        cluster.kill("datanode", cluster.standard)
        self.expect_files({name: data for name, data in FILES.items() if name not in written})


if __name__ == "__main__":
    dev.run_tests()
