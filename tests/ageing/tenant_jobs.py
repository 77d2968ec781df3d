"""Snapshots, backups, replication and key rotation of a tenant, in turn, while its client works."""

import collections
import itertools
import pathlib
import tempfile

from client import Client
from tenant import ROOT, addresses_of, digest, read_state

KEPT_POINTS = 3
MAX_ROTATIONS = 200  # a file system can have 256 data keys
PAUSE_S = 4


class TenantJobs:
    """A fault may fail any command. Each job returns whether it got through, and asserts that its result is right."""

    def __init__(self, cluster, tenant):
        self.cluster, self.tenant, self.id = cluster, tenant, tenant.id
        self.replica = cluster.must("replication", "create", self.id, "--no-wait")["Destinations"][0]["FileSystemId"]
        self.source_client = Client(tenant.addresses[-1], minor_version=2)
        self.replica_client = None
        self.points = {}  # the state that each recovery point has, the oldest first
        self.jobs = [self.rotate_key, self.snapshot, self.backup, self.sync]
        self.turns, self.numbers = itertools.cycle(self.jobs), itertools.count()
        self.tried, self.done = collections.Counter(), collections.Counter()

    def step(self):
        job = next(self.turns)
        self.tried[job.__name__] += 1
        self.done[job.__name__] += job()
        return PAUSE_S

    def succeeds(self, *words):
        return self.cluster.admin(*words).returncode == 0

    def mount(self, file_system):
        """None if the command fails. A copy does not inherit the clients of an access point."""
        targets = self.cluster.ask("mount-target", "create", file_system, "--security-group", "default")
        return targets and Client(addresses_of(targets)[0], minor_version=2)

    def compare_snapshot(self, file_system, client, root, since, what):
        name = f"snapshot-{next(self.numbers)}"
        taken = self.succeeds("snapshot", "create", file_system, name)
        if taken:
            self.tenant.require_state(read_state(client, f"{root}.snapshot/{name}"), since, what)
        for snapshot in self.cluster.ask("snapshot", "list", file_system) or []:
            if snapshot.get("Name", "").startswith("snapshot-"):  # backups and replication have their own
                self.cluster.admin("snapshot", "delete", file_system, snapshot["SnapshotId"])
        return taken

    def snapshot(self):
        return self.compare_snapshot(self.id, self.source_client, "", self.tenant.moment(), "a snapshot")

    def sync(self):
        since = self.tenant.moment()
        self.replica_client = self.replica_client or self.mount(self.replica)
        return (bool(self.replica_client) and self.succeeds("replication", "sync", self.id)
                and self.compare_snapshot(self.replica, self.replica_client, ROOT + "/", since, "the replica"))

    def backup(self):
        since = self.tenant.moment()
        job = self.cluster.ask("backup", "create", self.id)
        if job is None:
            return False
        point = job["RecoveryPointArn"]
        self.points[point] = self.extract(point)
        self.tenant.require_state(self.points[point], since, "a backup")
        for old in list(self.points)[1:1 - KEPT_POINTS]:  # the first stays, and must survive pruning
            del self.points[old]
            self.cluster.admin("backup", "delete", old)
        return True

    def extract(self, point):
        with tempfile.TemporaryDirectory(dir="/run") as directory:
            target = pathlib.Path(directory, "point")
            result = self.cluster.in_store("extract", point, target)
            assert result.returncode == 0, result.stdout + result.stderr
            return {str(path.relative_to(target / ROOT)): digest(path.read_bytes())
                    for path in target.rglob("*") if path.is_file()}

    def rotation(self):
        """As `fs describe` tells it: empty before the first, and None if the command fails."""
        described = self.cluster.ask("fs", "describe", self.id)
        return described and described.get("DataKey", "")

    def rotate_key(self):
        """Begins a rotation if the last one has ended."""
        rotation = self.rotation()
        return (rotation is not None and "in progress" not in rotation and self.done["rotate_key"] < MAX_ROTATIONS
                and self.succeeds("fs", "update", self.id, "--new-data-key", "--yes"))
