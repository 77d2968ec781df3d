#!/usr/bin/python3
"""The bucket and the backup store, when their address answers with something else than the right objects.

usage: wrong_server_test.py OPENEFS_BINARY [SwapsInMemory|SwapsOnSeaweedFs|Archives|OlderCopies]

OPENEFS_FROM  the seed. Default: 1
"""

import os
import random
import re
import shutil

import bucket_test
import disaster
import s3_memory
import s3_servers
import s3_switch

dev, nfs, PIECE = disaster.dev, bucket_test.nfs, bucket_test.PIECE
SEED = int(os.environ.get("OPENEFS_FROM", "1"))
FILES_IN_ROUND = 10


class ClusterCase(disaster.DisasterCase):
    def setUp(self):
        super().setUp()
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            del os.environ[name]
        os.environ.update(AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="secret", AWS_EC2_METADATA_DISABLED="true",
                          AWS_CONFIG_FILE=str(self.scratch / "none"), AWS_SHARED_CREDENTIALS_FILE=str(self.scratch / "none"),
                          AWS_DEFAULT_REGION="us-east-1", no_proxy="127.0.0.1," + os.environ.get("no_proxy", ""))
        self.cluster = disaster.Cluster("--days-ahead", "0", "--read-cache-mib", "4")
        self.addCleanup(self.cluster.stop)
        self.random, self.files, self.day = random.Random(SEED), {}, 0

    def create(self, *options):
        self.address = re.search(r"(\S+):/ ", self.cluster.must("fs", "create", "logs", *options))[1]
        self.cluster.must("backup", "policy", "logs", "off")

    def mount(self):
        return nfs.mount(self.address, self.cluster.nfs_port)

    def write_files(self, count):
        with self.mount() as client:
            for _ in range(count):
                name = f"file{len(self.files)}"
                self.files[name] = self.random.randbytes(self.random.randint(2, 3) * PIECE)
                bucket_test.write_file(client, name.encode(), self.files[name])

    def pass_days(self, meanwhile=lambda: None):
        self.day += 2
        self.cluster.options = ("--days-ahead", str(self.day), *self.cluster.options[2:])
        self.cluster.restart(meanwhile)

    def await_cold(self):
        size = sum(map(len, self.files.values()))
        dev.wait(lambda: self.cluster.json("fs", "describe", "logs")["SizeInBytes"].get("ValueInIA", 0) >= size)

    def status(self):
        return self.cluster.run("cluster", "status").stdout

    def check_files(self):
        with self.mount() as client:
            wrong = {name for name, data in self.files.items() for offset in range(0, len(data), PIECE)
                     if bucket_test.read_range(client, name.encode(), offset, PIECE) != data[offset:offset + PIECE]}
        self.assertEqual(wrong, set())

    def check_point(self, store, point, files):
        self.offline("extract", *store, point, self.scratch / point)
        self.assertTrue({path.name: path.read_bytes() for path in (self.scratch / point).iterdir()} == files, point)


class SwapCases:
    def back_up(self, points, *options):
        """A backup may fail. One that completes is a promise."""
        job_id, api = self.cluster.json("backup", "create", "logs", "--no-wait", *options)["BackupJobId"], self.cluster.client("backup")

        def ended():
            job = api.describe_backup_job(BackupJobId=job_id)
            return job["State"] not in ("CREATED", "PENDING", "RUNNING") and job
        job = dev.wait_for(ended, "the backup ends", 300)
        api.close()
        if job["State"] == "COMPLETED":
            points[job["RecoveryPointArn"].split(":")[-1]] = dict(self.files)

    def test_no_acknowledged_byte_is_lost(self):
        print("seed", SEED, flush=True)
        switch = self.enterContext(s3_switch.Switch(self.start_server(), SEED))
        store = ["s3://right/backups", *self.key, "--endpoint"]
        self.cluster.must("cluster", "bucket", "set", "s3://right/cold", "--endpoint", switch.endpoint)
        self.cluster.must("backup", "set-store", *store, switch.endpoint)
        self.create("--ia-after", "1")
        # Other objects lie between the uploads and the marks, so that a proof needs several pages.
        own = self.cluster.json("fs", "describe", "logs")["FileSystemId"]
        for number in range(s3_switch.NAMES_IN_PAGE + 2):
            for key in f"cold/cold-data/4000x{number}", f"backups/packs/{own}/x{number}", f"backups/packs/fs-x{number}/x":
                switch.s3.put_object(Bucket="right", Key=key, Body=b"x")
        points = {}
        for _ in range(self.rounds):
            # The copy lacks one file and one backup. A copy that lacks nothing would be as good as the bucket.
            self.write_files(1)
            self.pass_days(switch.copy)
            self.await_cold()
            self.back_up(points)
            self.write_files(FILES_IN_ROUND)
            self.pass_days(lambda: switch.swap(self.swaps))
            self.await_cold()
            switch.swap(self.swaps)
            self.back_up(points)
            deleted = self.random.choice(sorted(points))
            del points[deleted]
            self.cluster.must("backup", "delete", deleted)
            self.back_up(points, "--full")
            switch.swap(0)
        print("swallowed:", dict(+switch.swallowed), "points:", len(points), flush=True)

        self.pass_days()
        self.check_files()
        self.cluster.must("fsck", "--data", "--download")
        for point, files in points.items():
            self.check_point([*store, switch.upstream.endpoint], point, files)
        self.assertGreaterEqual(len(points), self.rounds)
        self.assertEqual({server for kind, server in +switch.swallowed}, set(s3_switch.WRONG))
        self.assertLessEqual({"cold-data", "points"}, {kind for kind, server in +switch.swallowed})
        dev.wait(lambda: not re.search("Requests to the bucket fail|cannot use the backup store|has lost or changed", self.status()))


class SwapsInMemory(SwapCases, ClusterCase):
    rounds, swaps = 1, 3

    def start_server(self):
        return s3_memory.Server(self)


class SwapsOnSeaweedFs(SwapCases, ClusterCase):
    rounds, swaps = 3, 6

    def start_server(self):
        return s3_servers.SeaweedFs(self, tls=False)


class Archives(ClusterCase):
    RULE = ("<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status>"
            "<Transition><Days>1</Days><StorageClass>GLACIER</StorageClass></Transition></Rule></LifecycleConfiguration>")

    def archive(self, server, prefix):
        server.archived |= {key for key, data in server.buckets["b"].items() if key.startswith(prefix) and len(data) >= PIECE}

    def test_archived_objects_do_not_pass_for_readable(self):
        server = s3_memory.Server(self)
        store = ["s3://b/backups", *self.key, "--endpoint", server.endpoint]
        server.rules = self.RULE
        self.assertIn('the lifecycle rule "old" moves objects to GLACIER', self.cluster.run("backup", "set-store", *store).stderr)
        self.assertEqual(server.buckets["b"], {})
        server.rules, server.is_versioned = "", True
        for command in ["backup", "set-store", *store], ["cluster", "bucket", "set", "s3://b/cold", *store[-2:]]:
            done = self.cluster.run(*command)
            self.assertEqual((done.returncode, "keeps every version" in done.stderr), (0, True))
        self.create("--ia-after", "1")
        self.write_files(1)
        first = self.cluster.back_up("logs")

        self.archive(server, "backups/")
        self.check_point(store, self.cluster.back_up("logs"), self.files)
        self.assertIn("archived", self.offline("verify", *store, first, status=1))
        server.rules = self.RULE
        self.pass_days()
        self.cluster.must(*dev.wait(lambda: re.search(r"(?s)Next: +openefs (backup[^#]*)#.*destroys backups", self.status()))[1].split())
        dev.wait(lambda: re.search(f"{first}.*DAMAGED", self.cluster.must("backup", "list")))

        self.await_cold()
        self.cluster.restart(lambda: self.archive(server, "cold/"))
        with self.mount() as client:
            dev.wait(lambda: bucket_test.read_once(client, b"file0", 0, PIECE) == nfs.DELAY and "has archived at least 1 object" in self.status())
        checked = self.cluster.run("fsck", "--data")
        self.assertEqual(checked.returncode, 1)
        self.assertRegex(checked.stdout, r"(?s)archived in the bucket.*0 missing or changed, 1 archived.*unreadable: fs-\w+ /file0\n")
        server.archived.clear()
        self.check_files()
        self.cluster.must("fsck", "--data")
        self.assertNotIn("has archived", self.status())


class OlderCopies(ClusterCase):
    def test_a_directory_that_lacks_backups_needs_consent(self):
        path, copy = self.scratch / "store", self.scratch / "copy"
        store = [path, *self.key]
        self.cluster.must("backup", "set-store", *store)
        self.create()
        self.write_files(1)
        kept, kept_files = self.cluster.back_up("logs"), dict(self.files)
        self.cluster.restart(lambda: shutil.copytree(path, copy))
        self.write_files(1)
        lost = self.cluster.back_up("logs")

        shutil.rmtree(path)
        path.mkdir()
        self.assertIn("not mounted, or was emptied", self.cluster.run("backup", "set-store", *store).stderr)
        self.assertEqual(list(path.iterdir()), [])
        self.cluster.restart(lambda: copy.rename(path))
        dev.wait(lambda: re.search("an older copy or another server.*repeat `openefs backup set-store`", self.status()))
        self.assertIn("older copy", self.cluster.run("backup", "rotate-key", path, "--new-recovery-key", self.scratch / "new").stderr)
        job_id = self.cluster.json("backup", "create", "logs", "--no-wait")["BackupJobId"]
        api = self.cluster.client("backup")
        dev.wait(lambda: "older copy" in api.describe_backup_job(BackupJobId=job_id).get("StatusMessage", ""))
        self.assertRegex(self.cluster.run("backup", "set-store", *store).stderr, f"such as {lost}: it is an older copy")

        self.cluster.must("backup", "set-store", *store, "--accept-lost-backups")
        dev.wait(lambda: api.describe_backup_job(BackupJobId=job_id)["State"] == "COMPLETED")
        self.check_point(store, kept, kept_files)
        self.check_point(store, api.describe_backup_job(BackupJobId=job_id)["RecoveryPointArn"].split(":")[-1], self.files)


if __name__ == "__main__":
    dev.run_tests()
