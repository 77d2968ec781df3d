#!/usr/bin/python3
"""Runs one cluster with two builds. They exchange Raft snapshots, and each serves the disks that the other wrote.

usage: mixed_builds.py rocksdb|arm64 OPENEFS [OTHER_OPENEFS]

Without OTHER_OPENEFS the working tree is built under build/roots: with another version of RocksDB, or for arm64.
"""

import os
import platform
import random
import re
import sys

from system import System

from client import Client
from cluster import DATA, METADATA, NODES, Cluster, id_of
from shared import THIRD, wait_for

# Writes of this size go through the Raft log, whose front is cut after 32 MiB. From then on an empty replica needs a snapshot.
INLINE_BYTES = 16 << 10
LOGGED_BYTES = 40 << 20
PATIENCE_S = 600  # an emulated node is slow
ALARMS = re.compile(r"^.*(?:index_rebuilt|snapshot_damaged|state_wrong|state_undecided|store_\w+_failed).*$", re.M)


class MixedCluster:
    def __init__(self, cluster):
        self.cluster, self.native = cluster, cluster.program
        self.chance, self.files = random.Random(1), {}

    def write(self, prefix):
        """Rows in tables, rows in blob files, and fragments on data nodes. The names have bytes over 127."""
        client = Client(self.cluster.server)
        top = client.mount()
        for number, size in enumerate((0, 100, 5000, 40_000, 120_000) * 4):
            name = f"{prefix}-größe-{number}"
            self.files[name] = self.chance.randbytes(size)
            client.put(top, name, self.files[name])

    def cut_log(self):
        client = Client(self.cluster.server)
        file = client.put(client.mount(), "filler", b"")
        blocks = {}
        for number in range(LOGGED_BYTES // INLINE_BYTES):
            blocks[number % 64] = self.chance.randbytes(INLINE_BYTES)
            client.write(file, number % 64 * INLINE_BYTES, blocks[number % 64])
        self.files["filler"] = b"".join(blocks.values())

    def verify(self):
        client = Client(self.cluster.server)
        top = client.mount()
        assert client.names(top) == sorted(self.files)
        for name, data in self.files.items():
            assert client.read(client.lookup(top, name)) == data, name
        self.cluster.admin("fsck")
        self.cluster.admin("fsck", "--data")
        for node in NODES:
            assert not ALARMS.findall(self.cluster.log(node)), (node, ALARMS.findall(self.cluster.log(node)))

    def start(self, program, *nodes):
        self.cluster.program = program
        self.cluster.launch(*nodes)
        self.cluster.program = self.native
        for node in nodes:
            self.await_log(node, "cli.serving")

    def await_log(self, node, pattern):
        def look():
            assert self.cluster.processes[node].poll() is None, self.cluster.log(node)
            return re.search(pattern, self.cluster.log(node))
        wait_for(look, f"{node} logs {pattern}", PATIENCE_S)

    def await_healthy(self):
        wait_for(lambda: self.cluster.status().get("whole"), "the cluster is healthy", PATIENCE_S)

    def lead(self, node):
        self.await_healthy()
        self.cluster.admin("cluster", "transfer", "--to", id_of(node))
        self.cluster.stop("frontend-1")  # and its cache
        self.start(self.native, "frontend-1")

    def rebuild(self, node, program, leader):
        """The node loses its store of the file system, and gets the leader's."""
        group, = self.cluster.status()["group_of_file_system"].values()
        self.cluster.stop(node)
        store, = (self.cluster.directory / node).glob(f"**/group-{group}/store-*")
        (store / "DAMAGED").write_text("by the test")
        self.start(program, node)
        self.await_log(leader, rf"raft\.snapshot_sent .*group={group} to={id_of(node)} ")
        self.await_log(node, rf"raft\.snapshot_installed .*group={group} ")

    def switch_all(self, program):
        """Metadata nodes must replay their logs. Data nodes flush their indexes, and must open them again."""
        self.cluster.kill(*(node for node in NODES if node not in DATA))
        self.cluster.stop(*DATA)
        self.start(program, *NODES)
        self.await_healthy()

    def rocksdb_version(self):
        """Of the program that last opened a data node's index."""
        newest = max((self.cluster.directory / DATA[0]).glob("**/OPTIONS-*"))
        return re.search(r"rocksdb_version=(\S+)", newest.read_text())[1]


def exercise(mixed, other):
    """Returns the versions of RocksDB that ran."""
    first, _, third = METADATA
    native = mixed.native

    def passed(step):
        mixed.verify()
        print(step, flush=True)

    versions = [mixed.rocksdb_version()]
    mixed.lead(first)
    mixed.write("native")
    mixed.cut_log()
    mixed.rebuild(third, other, leader=first)
    mixed.lead(third)
    mixed.write("other leader")
    passed("the other build serves a Raft snapshot of this one")
    mixed.rebuild(first, native, leader=third)
    mixed.lead(first)
    mixed.write("native leader")
    passed("this build serves a Raft snapshot of the other")
    mixed.switch_all(other)
    versions.append(mixed.rocksdb_version())
    mixed.write("other")
    passed("the other build serves all disks of this one")
    mixed.switch_all(native)
    passed("this build serves all disks of the other")
    return versions


def build_other(kind):
    if kind == "arm64":
        system = System("arm64", "bookworm")
        return system.launcher(system.build("arm64"), "aarch64")
    is_debian12 = platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm"
    system = System("debian13", "trixie") if is_debian12 else System("debian12", "bookworm")
    return system.launcher(system.build("release"), "x86_64")


def main(kind, program, other=None):
    other = os.path.abspath(other or build_other(kind))
    with Cluster(os.path.abspath(program), THIRD) as cluster:
        cluster.create_encrypted()
        versions = exercise(MixedCluster(cluster), other)
    print("RocksDB", " and ".join(versions))
    assert kind != "rocksdb" or versions[0] != versions[1], "both builds have the same RocksDB"


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4) or sys.argv[1] not in ("rocksdb", "arm64"):
        sys.exit(__doc__)
    main(*sys.argv[1:])
