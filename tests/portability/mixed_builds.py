#!/usr/bin/python3
"""Runs one cluster with two builds. They exchange Raft snapshots, and each serves the disks that the other wrote.

usage: mixed_builds.py rocksdb|arm64 OPENEFS [OTHER_OPENEFS]

Without OTHER_OPENEFS the working tree is built under build/roots: with another version of RocksDB, or for arm64.
"""

import os
import platform
import random
import re
import subprocess
import sys
import tempfile

from system import System

from nfs_client import Client
from cluster import DATA, METADATA, NODES, Cluster, id_of
from shared import THIRD, wait_for

# Writes of this size go through the Raft log, whose front is cut after 32 MiB. From then on an empty replica needs a snapshot.
INLINE_BYTES = 16 << 10
LOGGED_BYTES = 40 << 20
PATIENCE_S = 600  # an emulated node is slow
ALARMS = re.compile(r"^.*(?:index_rebuilt|snapshot_damaged|state_wrong|state_undecided|store_\w+_failed).*$", re.M)


def write_files(client, files, prefix, chance):
    """Rows in tables, rows in blob files, and fragments on data nodes. The names have bytes over 127."""
    top = client.mount()
    for number, size in enumerate((0, 100, 5000, 40_000, 120_000) * 4):
        name = f"{prefix}-größe-{number}"
        files[name] = chance.randbytes(size)
        client.put(top, name, files[name])


def verify_files(client, files):
    top = client.mount()
    assert client.names(top) == sorted(files)
    for name, data in files.items():
        assert client.read(client.lookup(top, name)) == data, name


class MixedCluster:
    def __init__(self, cluster):
        self.cluster, self.native = cluster, cluster.program
        self.chance, self.files = random.Random(1), {}

    def write(self, prefix):
        write_files(Client(self.cluster.server), self.files, prefix, self.chance)

    def cut_log(self):
        client = Client(self.cluster.server)
        file = client.put(client.mount(), "filler", b"")
        blocks = {}
        for number in range(LOGGED_BYTES // INLINE_BYTES):
            blocks[number % 64] = self.chance.randbytes(INLINE_BYTES)
            client.write(file, number % 64 * INLINE_BYTES, blocks[number % 64])
        self.files["filler"] = b"".join(blocks.values())

    def passed(self, step):
        verify_files(Client(self.cluster.server), self.files)
        self.cluster.admin("fsck")
        self.cluster.admin("fsck", "--data")
        for node in NODES:
            assert not ALARMS.findall(self.cluster.log(node)), (node, ALARMS.findall(self.cluster.log(node)))
        print(step, flush=True)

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

    def rebuild(self, node, program, senders):
        """The node loses its store of the file system, and gets that of one of the senders."""
        group, = self.cluster.status()["group_of_file_system"].values()
        self.cluster.stop(node)
        store, = (self.cluster.directory / node).glob(f"**/group-{group}/store-*")
        (store / "DAMAGED").write_text("by the test")
        self.start(program, node)
        self.await_log(node, rf"raft\.snapshot_installed .*group={group} ")
        sent = rf"raft\.snapshot_sent .*group={group} to={id_of(node)} "
        wait_for(lambda: any(re.search(sent, self.cluster.log(sender)) for sender in senders), f"one of {senders} logs {sent}")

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


def exchange_snapshots(mixed, other):
    first, second, third = METADATA
    mixed.lead(first)
    mixed.write("native")
    mixed.cut_log()
    mixed.rebuild(third, other, senders=(first, second))
    mixed.lead(third)
    mixed.write("other leader")
    mixed.passed("the other build serves a Raft snapshot of this one")
    mixed.rebuild(first, mixed.native, senders=(third,))
    mixed.lead(first)
    mixed.write("native leader")
    mixed.passed("this build serves a Raft snapshot of the other")


def exchange_disks(mixed, other):
    versions = [mixed.rocksdb_version()]
    mixed.switch_all(other)
    versions.append(mixed.rocksdb_version())
    assert versions[0] != versions[1], "both builds have the same RocksDB"
    mixed.write("other")
    mixed.passed("the other build serves all disks of this one")
    mixed.switch_all(mixed.native)
    mixed.passed("this build serves all disks of the other")
    print("RocksDB", " and ".join(versions))


def exchange_dev_store(native, other):
    """With `openefs dev`, because a cluster of emulated processes can be too slow to elect a leader."""
    chance, files, server = random.Random(1), {}, ("127.0.0.1", 20490)
    with tempfile.TemporaryDirectory() as directory:
        options = ["--data-dir", f"{directory}/data", "--nfs-port", str(server[1]), "--dns-port", "0", "--metrics-listen", "", "--api-listen", ""]
        for turn, program in enumerate((native, other, native)):
            with subprocess.Popen([program, "dev", *options], stdout=subprocess.PIPE, text=True) as dev:
                try:
                    assert any("mount -t" in line for line in dev.stdout), f"{program} did not serve"
                    verify_files(Client(server), files)
                    print(f"{program} serves the {len(files)} files of the store", flush=True)
                    write_files(Client(server), files, turn, chance)
                finally:
                    dev.terminate()
                    dev.communicate()
            assert dev.returncode == 0, dev.returncode


def build_other(kind):
    if kind == "arm64":
        system = System("arm64", "bookworm")
        return system.launcher(system.build("arm64"), "aarch64")
    is_debian12 = platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm"
    system = System("debian13", "trixie") if is_debian12 else System("debian12", "bookworm")
    return system.launcher(system.build("release"), "x86_64")


def main(kind, program, other=None):
    other = os.path.abspath(other or build_other(kind))
    program = os.path.abspath(program)
    if kind == "arm64":
        exchange_dev_store(program, other)
    with Cluster(program, THIRD) as cluster:
        cluster.create_encrypted()
        mixed = MixedCluster(cluster)
        exchange_snapshots(mixed, other)
        if kind == "rocksdb":
            exchange_disks(mixed, other)


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4) or sys.argv[1] not in ("rocksdb", "arm64"):
        sys.exit(__doc__)
    main(*sys.argv[1:])
