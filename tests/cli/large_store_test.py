#!/usr/bin/env python3
"""Wide blobs, packs and growing pools, together with faults and copies. Every role is a process.

usage: large_store_test.py OPENEFS_BINARY [WideBlobs | PacksInRecoveries | GrowingPools]

Run it through tests/harness/scaled.
"""

import collections
import json
import os
import random
import re
import shutil
import struct
import subprocess
import unittest

import classes_test
import dev
from waiting import wait_for
from nfs_client import ANONYMOUS, IO_BYTES, SAVEFH, Client, putfh, status_of, u32

MIB = 1 << 20
NFS4ERR_IO = 5
RECORD_MAGIC, RECORD_ALIGN, PUT, TOMBSTONE = b"ROEF", 64, 1, 2  # datastore/node/record.h

BlobId = collections.namedtuple("BlobId", "group high low")


class Client42(Client):
    minor_version = 2

    def read_at(self, file, offset, count):
        result = self.call(putfh(file), u32(25) + ANONYMOUS + struct.pack(">QI", offset, count))
        result.take("I")
        return result.opaque()

    def copy(self, source, offset, target, count):
        self.call(putfh(source), SAVEFH, putfh(target), u32(60) + 2 * ANONYMOUS + struct.pack(">QQQ", offset, 0, count) + u32(1, 1, 0))


class Cluster(classes_test.Cluster):
    """Encrypted, and with a read cache. Each data node is a host of its own."""

    def start(self, data_nodes):
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", self.directory / "clock.so"], input=classes_test.CLOCK_AHEAD,
                       text=True, check=True)
        (self.directory / "root-key").write_text(os.urandom(32).hex())
        (self.directory / "root-key").chmod(0o600)
        self.addresses = collections.defaultdict(lambda: f"127.0.0.1:{dev.free_port()}")
        self.start_metadata(days_ahead=0)
        self.start_data_nodes(data_nodes)
        self.start_role("control", 1, {"api_listen": self.new_address(),
                                       "subnets": {zone: f"127.3.{number}.0/24" for number, zone in enumerate(classes_test.ZONES)}})
        self.start_front_end()

    def start_role(self, role, node, settings, **variables):
        key = {} if role == "datanode" else {"root_key_file": str(self.directory / "root-key")}
        super().start_role(role, node, {**settings, **key}, **variables)

    def start_data_nodes(self, nodes):
        for node in nodes:
            self.start_role("datanode", node, {"calls_listen": self.addresses[node], "host": f"host{node}", "segment_bytes": 4 << 20})

    def start_front_end(self):
        self.start_role("frontend", 1, {"nfs_listen": ["127.0.0.1"], "nfs_port": self.nfs_port})

    def fragments(self, nodes, wanted=PUT):
        """The blob and length of each fragment that these nodes have ever stored, or deleted."""
        for node in nodes:
            for segment in (self.directory / f"datanode-{node}").rglob("*.seg"):
                log = segment.read_bytes()
                for header in re.finditer(RECORD_MAGIC, log):
                    if header.start() % RECORD_ALIGN == 0:
                        kind, high, low, length = struct.unpack_from("<4xIQQ4xI", log, header.start())
                        if kind == wanted:
                            yield BlobId(high >> 48, high, low), length


class OnProcesses(unittest.TestCase):
    def begin(self, data_nodes):
        self.cluster = Cluster()
        self.addCleanup(self.cluster.stop)
        self.cluster.start(range(1, data_nodes + 1))
        self.id = re.search(r"fs-\w+", self.must("cluster", "format", "--data-nodes", str(data_nodes)))[0]
        dev.wait(lambda: self.cluster.run("fs", "list").returncode == 0)
        self.client, self.root = self.mount()

    def must(self, *command):
        ended = self.cluster.run(*command)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)
        return ended.stdout

    def mount(self):
        client = Client42(("127.0.0.1", self.cluster.nfs_port))
        return client, client.mount()

    def empty_caches(self):
        self.cluster.kill("frontend", [1])
        self.cluster.start_front_end()
        self.client, self.root = self.mount()

    def expect_files(self, files, directory=None):
        for name, data in files.items():
            self.assertTrue(self.client.read(self.client.lookup(directory or self.root, name)) == data, name)

    def await_data_check(self, words):
        said = []
        try:
            dev.wait(lambda: said.append(self.cluster.run("fsck", "--data").stdout) or words in said[-1])
        except AssertionError:
            self.fail(f"never {words!r}: {said[-1]}")

    def use_backup_store(self):
        self.must("backup", "set-store", self.cluster.directory / "store", "--recovery-key", self.cluster.directory / "recovery-key")


class WideBlobs(OnProcesses):
    def test_they_are_shared_rekeyed_repaired_moved_and_copied(self):
        self.begin(13)
        cluster = self.cluster
        self.must("fs", "update", self.id, "--throughput-mode", "elastic", "--limits", "off", "--archive-after", "90")
        data = random.Random(1).randbytes(16 * MIB)  # 7 + 7 + 2
        file = self.client.put(self.root, "cold", b"")
        for offset in range(0, len(data), IO_BYTES):
            self.client.write(file, offset, data[offset:offset + IO_BYTES])
        cluster.go_to_day(91)
        classes_test.await_cold_bytes(cluster.run, self.id, 0, len(data))
        self.await_data_check("all 3 blobs have")
        self.assertEqual(max(length for _, length in cluster.fragments(range(1, 14))), MIB)

        # Small reads make the cache fetch larger parts, some of which span two fragments.
        offsets = random.Random(2).choices(range(len(data)), k=300) + [mib * MIB - 100 for mib in range(1, 16)]
        for offset in 2 * offsets:
            self.assertEqual(self.client.read_at(file, offset, 4096), data[offset:offset + 4096])

        files = {"cold": data, "clone": data, "part": data[6 * MIB + 4096:9 * MIB]}
        self.client.clone(file, self.client.put(self.root, "clone", b""))
        self.client.copy(file, 6 * MIB + 4096, self.client.put(self.root, "part", b""), len(files["part"]))
        self.must("fs", "update", self.id, "--new-data-key")
        dev.wait(lambda: " 16 MiB re-encrypted" in self.must("fs", "describe", self.id))
        self.await_data_check("all 3 blobs have")

        # A group leaves out one of the 13 nodes, so at least one of these two has a fragment of each blob.
        cluster.kill("datanode", [1, 2])
        self.empty_caches()
        self.expect_files(files)
        for node in 1, 2:
            shutil.rmtree(cluster.directory / f"datanode-{node}")
        cluster.start_data_nodes([1, 2])
        self.await_data_check("all 3 blobs have")
        self.assertIn(MIB, {length for _, length in cluster.fragments([1, 2])})
        self.must("cluster", "drain", "--node", "4")
        self.await_data_check("all 3 blobs have")

        self.use_backup_store()
        point = json.loads(self.must("backup", "create", self.id, "--json"))["RecoveryPointArn"]
        self.must("backup", "restore", point, "--into", self.id)
        restored, = (name for name in self.client.names(self.root) if name not in files)
        self.expect_files(files, self.client.lookup(self.root, restored))
        replica = json.loads(self.must("replication", "create", self.id, "--json"))["Destinations"][0]["FileSystemId"]
        point = json.loads(self.must("backup", "create", replica, "--json"))["RecoveryPointArn"]
        self.must("backup", "restore", point, "--into", self.id)
        replicated, = (name for name in self.client.names(self.root) if name not in [*files, restored])
        self.expect_files(files, self.client.lookup(self.root, replicated))

        # Without the drained node and four others, reads need the fragments that were rebuilt and moved.
        cluster.kill("datanode", [4, 3, 6, 9, 12])
        self.empty_caches()
        self.expect_files(files)
        self.must("fsck")


class PacksInRecoveries(OnProcesses):
    """Half of the files in the first of two packs are deleted while metadata node 3 has an older state."""

    def setUp(self):
        self.begin(6)
        self.files = {f"{number:03}": random.randbytes(8192) for number in range(256)}
        for name, data in self.files.items():
            self.client.put(self.root, name, data)
        self.cluster.go_to_day(1)
        dev.wait(lambda: self.cluster.run("cluster", "set", "--pack-after", "1h").returncode == 0)
        self.await_data_check("all 2 blobs have")
        self.packs = self.large_blobs()
        self.assertEqual(len(self.packs), 2)
        wait_for(lambda: json.loads(self.must("cluster", "status", "--json"))["whole"], "all replicas follow")
        self.cluster.kill("metadata", [3])
        self.deleted = list(self.files)[10:70]

    def restart_metadata(self, nodes, day):
        cluster = self.cluster
        cluster.kill("metadata", [node for role, node in cluster.processes if role == "metadata"])
        for node in nodes:
            cluster.start_role("metadata", node, {"calls_listen": cluster.members[node - 1]["address"]},
                               LD_PRELOAD=str(cluster.directory / "clock.so"), DAYS_AHEAD=str(day))

    def large_blobs(self):
        return {blob for blob, length in self.cluster.fragments(range(1, 7)) if length > MIB / 10}

    def delete(self):
        self.empty_caches()
        for name in self.deleted:
            self.client.remove(self.root, name)

    def recover(self, day):
        self.restart_metadata([], day)
        ended = subprocess.run([dev.OPENEFS, "cluster", "recover", "--config", self.cluster.directory / "metadata-3.yaml"],
                               input="recover\n", capture_output=True, text=True, timeout=dev.PATIENCE_S)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)
        self.restart_metadata([3], day)
        self.empty_caches()

    def pass_days_until(self, nodes, look):
        """Compaction and collection wait for minutes of the cluster's time. Returns the day."""
        for day in range(2, 12):
            self.restart_metadata(nodes, day)
            try:
                return wait_for(look, "", 15) and day
            except AssertionError:
                continue
        self.fail("the jobs do not get on")

    def test_a_replica_that_was_down_has_all_its_files(self):
        self.delete()
        log = self.cluster.directory / "control-1.log"
        self.recover(self.pass_days_until([1, 2], lambda: "control.relocation.waits_for_replica" in log.read_text()))
        self.expect_files(self.files)
        self.await_data_check("all 2 blobs have")
        self.assertEqual(self.large_blobs(), self.packs)

    def test_an_image_reports_the_files_of_a_compacted_pack(self):
        cluster = self.cluster
        store, image = cluster.directory / "metadata-3", cluster.directory / "image"
        shutil.copytree(store, image)
        self.restart_metadata([1, 2, 3], 1)
        self.delete()
        day = self.pass_days_until([1, 2, 3], lambda: sum(blob in self.packs for blob, _ in cluster.fragments(range(1, 7), TOMBSTONE)) == 6)
        self.restart_metadata([], day)
        shutil.rmtree(store)
        image.rename(store)
        self.recover(day)

        statuses = {name: status_of(self.expect_files, {name: data}) for name, data in self.files.items()}
        lost = {name for name, status in statuses.items() if status}
        self.assertEqual(collections.Counter(statuses.values()), {0: 128, NFS4ERR_IO: 128})
        self.assertLess(set(self.deleted), lost)
        self.await_data_check("1 CANNOT BE READ")
        self.use_backup_store()
        partial = cluster.run("backup", "create", self.id)
        self.assertRegex(partial.stdout + partial.stderr, r"\b128 files")


class GrowingPools(OnProcesses):
    def write(self, prefix):
        files = {f"{prefix}{number}": random.randbytes(20_000) for number in range(128)}
        for name, data in files.items():
            self.client.put(self.root, name, data)
        return files

    def groups(self):
        status = json.loads(self.must("cluster", "status", "--json"))
        return {group["id"] for group in status["placement_groups"]} if status["whole"] else set()

    def test_old_data_stays_and_new_groups_get_data(self):
        self.begin(3)  # with three copies, the first groups suffice for 32 disks
        files = self.write("old")
        first = dev.wait(self.groups)
        self.cluster.start_data_nodes(range(4, 34))
        added = wait_for(lambda: self.groups() - first, "the pool grows", 240)
        self.assertEqual(len(added), len(first))
        files |= self.write("new")
        used = {blob.group for blob, _ in self.cluster.fragments(range(1, 34))}
        self.assertEqual(used, first | added)
        self.empty_caches()
        self.expect_files(files)
        self.await_data_check("all 256 blobs have")
        self.must("fsck")


if __name__ == "__main__":
    dev.run_tests()
