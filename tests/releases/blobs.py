"""Packs and wide blobs: made by one build, read and changed by another."""

import json
import random
import re
import struct

from nfs_client import IO_BYTES
from clock import DAY_S
from protection import assert_same, connect, tree_at
from shared import wait_for

MIB = 1 << 20
AGE_S = 100 * DAY_S
SMALL_FILES = 12
# Only what is not encrypted can be compressed in the archive, so only that is large.
WIDE_DATA = b"".join(struct.pack(">Q", block) * 512 for block in range(3 * MIB // 4096 + 5))
NARROW_BYTES = 16384


def blob_count(cluster):
    """None while fragments are missing."""
    found = re.search(r"all (\d+) blobs have all their fragments", cluster.attempt(
        "fsck", "--data", "--config", cluster.config("control-1")).stdout)
    return found and int(found[1])


def cold_bytes(cluster, mount):
    size = json.loads(cluster.admin("fs", "describe", mount["id"], "--json"))["SizeInBytes"]
    return [size.get("ValueInIA"), size.get("ValueInArchive")]


def record(cluster):
    """Needs a cluster without files, whose clock is AGE_S behind, and sets that right. Returns the manifest's entry."""
    options = {"packed": [], "narrow": ["--ia-after", 30],
               "wide": ["--no-encryption", "--throughput-mode", "elastic", "--archive-after", 90]}
    mounts = {name: dict(zip(("id", "address"), cluster.create_file_system(name, *words))) for name, words in options.items()}
    chance, clients = random.Random(2), {name: connect(mount["address"]) for name, mount in mounts.items()}
    for number in range(SMALL_FILES):
        clients["packed"].put(clients["packed"].mount(), f"small-{number}", chance.randbytes(500 + number))
    for name, start, data in ("wide", 0, WIDE_DATA), ("narrow", MIB - NARROW_BYTES // 2, chance.randbytes(NARROW_BYTES)):
        file, step = clients[name].put(clients[name].mount(), "cold", b""), min(IO_BYTES, len(data) // 2)
        for offset in range(0, len(data), step):
            clients[name].write(file, start + offset, data[offset:offset + step])
    for mount in mounts.values():
        mount["tree"] = tree_at(mount["address"])

    cluster.restart(seconds_ahead=0)
    cluster.admin("cluster", "set", "--pack-after", "1s")
    wait_for(lambda: cluster.metric("control-1", 'openefs_job_items_total{job="pack_files"}') == SMALL_FILES, "the files are packed")
    cluster.admin("cluster", "set", "--pack-after", "never")  # or the date of a test would decide what else is packed
    mounts["packed"]["cold"], mounts["narrow"]["cold"], mounts["wide"]["cold"] = [0, 0], [NARROW_BYTES, 0], [0, len(WIDE_DATA)]
    wait_for(lambda: all(cold_bytes(cluster, mount) == mount["cold"] for mount in mounts.values()), "the files are cold")
    # One pack, one blob for the two extents of "narrow", and with 3+3 one for the first three of "wide" and one for its tail.
    wait_for(lambda: blob_count(cluster) == 4, "extents share blobs")
    Blobs(cluster, mounts).check_files()
    return mounts


class Blobs:
    def __init__(self, cluster, mounts):
        self.cluster, self.mounts = cluster, mounts

    def check_files(self):
        for name, mount in self.mounts.items():
            assert_same(tree_at(mount["address"]), mount["tree"], name)

    def check_classes(self):
        wait_for(lambda: all(cold_bytes(self.cluster, mount) == mount["cold"] for mount in self.mounts.values()), "the files are cold")

    def change(self, turn):
        """Each turn, from 0, changes another part of each shared blob. The rest must stay."""
        self.patch("packed", f"small-{1 + 3 * turn}", 100)
        self.patch("narrow", "cold", MIB - 2000 + 4096 * turn)
        self.patch("wide", "cold", (1 + turn) * MIB - 3)
        mount, removed = self.mounts["packed"], f"small-{2 + 3 * turn}"
        client = connect(mount["address"])
        client.remove(client.mount(), removed)
        del mount["tree"][removed]
        self.check_files()

    def patch(self, kind, name, offset):
        mount = self.mounts[kind]
        client = connect(mount["address"])
        file = client.mount(name)
        before = client.read(file)
        client.write(file, offset, b"patch")
        assert client.read(file) == before[:offset] + b"patch" + before[offset + 5:], f"{name} of {kind} has other bytes"
        mount["tree"][name] = client.tree(client.mount())[name]
