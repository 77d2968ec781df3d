"""What front-ends that die with leases leave in a file system: made by one build, checked by another.

| File       | State in the archive                                                                       |
| kept       | Removed after its lease had expired. Nobody has it open, but it is stored for a day        |
| lost-N     | Counts as open for that day, because the same front-end had leased it                      |
| registered | Opened by the second front-end alone, registered later, and then removed. It is still open |
| held-N     | Leased by the second front-end, which has a claim on a client                              |
| local      | The same, and open in that front-end alone                                                 |

That is the archive of 0.2.0. From 0.3.0 on, front-ends open nothing alone: the remover of "kept" was evicted, "registered"
has an ordinary open, and the others are only leased.
"""

import json
import time

from nfs_client import STALE, Client, status_of
from cluster import NFS_PORT, role_of
from protection import assert_same, connect, tree_at
from shared import wait_for

TURNS = range(4)
READS = 20  # a front-end asks for a lease only after several reads
PUBLISHED_S = 0.3  # a front-end publishes its metrics four times a second
CACHED_READS = 'openefs_nfs_lease_reads_total{source="cache"}'


def content(name):
    return name.encode() * 1000 if name in ("kept", "registered") else name.encode()


def await_expiry(cluster, before):
    wait_for(lambda: expiries(cluster) > before, "a holder expires")


def expiries(cluster):
    return sum(cluster.metric(node, "openefs_metadata_lease_expiries_total") for node in cluster.nodes if role_of(node) == "metadata")


class Leases:
    """Keeps what it makes in `mount`, its entry in a manifest."""

    def __init__(self, cluster, mount):
        self.cluster, self.mount, self.address = cluster, mount, mount["address"]

    @classmethod
    def create(cls, cluster):
        return cls(cluster, dict(zip(("id", "address"), cluster.create_file_system("leased"))))

    def lease(self, *names):
        client = connect(self.address)
        files = [client.put(client.mount(), name, content(name)) for name in names]

        def are_cached():
            before = self.cached_reads()
            for file in files * READS:
                client.read(file)
            time.sleep(PUBLISHED_S)
            return self.cached_reads() - before >= len(files) * (READS - 1)
        wait_for(are_cached, "the front-end answers from its cache")
        return client

    def cached_reads(self):
        return self.cluster.metric("frontend-1", CACHED_READS)

    def holdings(self):
        return json.loads(self.cluster.admin("fs", "locks", self.mount["id"], "--json"))["Locks"]

    def open_and_remove(self, client, name):
        file, stateid = client.put(client.mount(), name, content(name)), client.open_for_reading(client.mount(), name)
        client.remove(client.mount(), name)
        return file, stateid

    def record_expired_holder(self):
        client, before = self.lease(*(f"lost-{turn}" for turn in TURNS)), expiries(self.cluster)
        self.mount["kept"] = self.open_and_remove(client, "kept")[0].hex()
        holder, = {each["Client"]["ClientId"] for each in self.holdings()}
        self.cluster.admin("fs", "evict", self.mount["id"], holder)
        self.cluster.kill("frontend-1")
        await_expiry(self.cluster, before)
        self.cluster.start("frontend-1")

    def record_live_holder(self):
        client = connect(self.address)
        file, stateid = self.open_and_remove(client, "registered")
        self.mount["registered"] = {"handle": file.hex(), "stateid": stateid.hex(), "session": client.session.hex(),
                                    "sequence": client.sequence}
        self.lease(*(f"held-{turn}" for turn in TURNS), "local")
        self.mount["tree"] = tree_at(self.address)

    def assert_recorded(self):
        await_expiry(self.cluster, 0)
        self.check_registered_open()
        assert_same(sorted(each["Type"] for each in self.holdings()), ["KEPT", "OPEN"], "what holds the removed files")

    def check(self, turn):
        """Each turn, 0 or 1, writes some of the files, and removes others."""
        assert_same(tree_at(self.address), self.mount["tree"], "the leased files")
        self.check_registered_open()
        client = connect(self.address)
        root = client.mount()
        for name in f"held-{2 * turn}", f"lost-{2 * turn}", "local":
            file, stateid = client.open(root, name)
            data = f"written in turn {turn}".encode()
            client.write(file, 0, data, stateid)
            client.close(file, stateid)
            assert_same(connect(self.address).read(file), data, name)
            self.mount["tree"][name] = client.tree(root)[name]
        for name in f"held-{2 * turn + 1}", f"lost-{2 * turn + 1}":
            client.remove(root, name)
            del self.mount["tree"][name]
        assert_same(tree_at(self.address), self.mount["tree"], "the leased files")

    def check_registered_open(self, then_close=False):
        """The client that has the removed file open goes on in its session."""
        held = self.mount["registered"]
        client = Client.resume((self.address, NFS_PORT), bytes.fromhex(held["session"]), held["sequence"])
        file, stateid = bytes.fromhex(held["handle"]), bytes.fromhex(held["stateid"])
        assert_same(client.read(file, stateid), content("registered"), "the open file")
        if then_close:
            client.close(file, stateid)
        held["sequence"] = client.sequence

    def check_kept_is_stale(self):
        """After the upgrade, while the file is still stored."""
        client = connect(self.address)
        assert_same(status_of(client.read, bytes.fromhex(self.mount["kept"])), STALE, "a read of the kept file")

    def check_all_is_gone(self):
        """A day after the last removal."""
        client = connect(self.address)
        for handle in self.mount["kept"], self.mount["registered"]["handle"]:
            assert_same(status_of(client.read, bytes.fromhex(handle)), STALE, "a read of a removed file")
