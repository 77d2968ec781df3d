#!/usr/bin/python3
"""Disaster recovery from real S3 servers, and the runbook of docs/operators/s3.md.

usage: s3_test.py OPENEFS_BINARY [OnRadosgw|OnSeaweedFs]
"""

import datetime
import os
import pathlib
import re
import shlex
import subprocess
import time

import boto3
import botocore.exceptions

import disaster
import s3_servers

RUNBOOK = pathlib.Path(__file__).resolve().parents[2] / "docs/operators/s3.md"


class S3Cases:
    def setUp(self):
        super().setUp()
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            del os.environ[name]
        os.environ.update(AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="secret", AWS_EC2_METADATA_DISABLED="true",
                          AWS_CONFIG_FILE=str(self.scratch / "none"), AWS_SHARED_CREDENTIALS_FILE=str(self.scratch / "none"),
                          AWS_DEFAULT_REGION="us-east-1", no_proxy="127.0.0.1,localhost," + os.environ.get("no_proxy", ""))
        self.server = self.server_type(self)
        self.bucket = boto3.resource("s3", endpoint_url=self.server.endpoint, verify=self.server.certificate).Bucket("backups")
        self.address = ["--endpoint", self.server.endpoint, "--ca-file", self.server.certificate]
        self.options = [*self.key, *self.address]

    def keys(self, prefix):
        return [each.key for each in self.bucket.objects.filter(Prefix=prefix) if not each.key.endswith("/")]

    def test_a_bucket_and_its_key_survive_the_cluster(self):
        self.bucket.create()
        store = ["s3://backups/old/cluster", *self.options]
        points = self.lose_a_cluster(store, random_blocks=600)
        self.check_without_cluster(store, points)
        cluster = self.start_cluster()
        # libcurl resolves every name below localhost to the loopback address, without DNS.
        by_name = ["--addressing", "virtual", "--endpoint", f"https://s3.localhost:{self.server.port}", *self.address[2:]]
        self.check_on_new_cluster(cluster, [store[0], *self.key, *by_name], points)
        self.assertIn("NoSuchBucket", self.offline("inspect", "s3://missing", *self.options, status=1))
        self.assertIn("certificate", self.offline("inspect", *store[:-2], status=1))
        self.assertIn("ObjectLockConfigurationNotFound", self.offline("renew-locks", store[0], *self.address, status=1))

        cluster.must("backup", "set-store", "s3://backups/new", *self.options)
        point = self.back_up_through_an_outage(cluster)
        if self.server_type is s3_servers.Radosgw:  # SeaweedFS enforces quotas only from a maintenance script
            self.server.tool("radosgw-admin quota set --quota-scope bucket --bucket backups --max-size 1M")
            self.server.tool("radosgw-admin quota enable --quota-scope bucket --bucket backups")
            self.assertIn("QuotaExceeded", cluster.run("backup", "create", "sharded").stderr)
        self.assertIn(": ok", self.offline("verify", "s3://backups/new", *self.options, point))

        cluster.must("backup", "delete", point)
        disaster.dev.wait(lambda: self.keys("new/packs/fs-") + self.keys("new/points/fs-") == [])

    def back_up_through_an_outage(self, cluster):
        self.server.gateway.kill()
        job_id = cluster.json("backup", "create", "general", "--no-wait")["BackupJobId"]
        api = cluster.client("backup")

        def job():
            return api.describe_backup_job(BackupJobId=job_id)
        disaster.dev.wait(lambda: f"127.0.0.1:{self.server.port}" in job().get("StatusMessage", ""))
        self.server.start()
        disaster.dev.wait(lambda: job()["State"] == "COMPLETED")
        return job()["RecoveryPointArn"]

    def test_a_locked_bucket_survives_its_key(self):
        self.follow("Protect a bucket")
        store = ["s3://backups/prod", *self.options]
        old = self.start_cluster()
        old.must("backup", "set-store", *store)
        points = old.make_points("general", random_blocks=20)
        kept = self.keys("prod/packs/fs-")
        old.must("backup", "delete", old.back_up("general", "--full"))
        disaster.dev.wait(lambda: set(self.keys("prod/packs/fs-")) <= set(kept))  # pruning works under the lock
        old.stop()

        time.sleep(1)  # S3's times have whole seconds
        needed = [key for prefix in ("config", "lifecycles/", "packs/", "points/") for key in self.keys("prod/" + prefix)]
        before = {key: self.locked_until(key) for key in needed}
        self.assertIn(f"locked {len(needed)} objects", self.follow("Renew the locks"))
        for key in needed:
            self.assertGreater(self.locked_until(key), before[key])
        intact = datetime.datetime.now(datetime.timezone.utc).isoformat()
        time.sleep(1)

        self.spoil_every_object(needed)
        self.offline("inspect", *store, status=1)
        self.assertIn("held no backup store", self.offline("undelete", *store, "--as-of", "2001-01-01T00:00:00Z", status=1))
        self.assertIn("expected a time", self.offline("undelete", *store, "--as-of", "yesterday", status=1))
        self.check_without_cluster([*store, "--as-of", intact], points)

        new = self.start_cluster()
        self.assertIn(f"brought back {len(needed)} objects", self.follow("Everything was deleted or overwritten", intact, new))
        self.assertIn("brought back 0 objects", self.offline("undelete", *store, "--as-of", intact))
        self.check_on_new_cluster(new, store, points)
        for key in needed:
            self.assertGreater(self.locked_until(key), before[key])

    def test_a_cluster_that_is_kept_learns_which_points_are_lost(self):
        self.follow("Protect a bucket")
        store = ["s3://backups/prod", *self.options]
        cluster = self.start_cluster()
        cluster.must("backup", "set-store", *store)
        cluster.must("fs", "create", "web")
        kept = cluster.back_up("web")
        time.sleep(1)  # S3's times have whole seconds
        intact = datetime.datetime.now(datetime.timezone.utc).isoformat()
        time.sleep(1)
        lost = cluster.back_up("web")
        self.bucket.objects.delete()
        self.offline("undelete", *store, "--as-of", intact)

        self.follow("Only the S3 key was stolen", cluster=cluster)

        def damaged():
            return [line.split()[0] for line in cluster.must("backup", "list").splitlines() if "damaged" in line.lower()]
        self.assertEqual(disaster.dev.wait(damaged), [lost.split(":")[-1]])
        cluster.must("backup", "delete", lost)
        verified = self.offline("verify", *store)
        self.assertEqual(verified.count(": ok"), 2)
        self.assertIn(kept.split(":")[-1], verified)

    def locked_until(self, key):
        return self.bucket.meta.client.get_object_retention(Bucket="backups", Key=key)["Retention"]["RetainUntilDate"]

    def spoil_every_object(self, locked):
        for key in locked:
            stored = self.bucket.Object(key)
            self.assertRaisesRegex(botocore.exceptions.ClientError, "AccessDenied", stored.delete, VersionId=stored.version_id)
        for number, key in enumerate(self.keys("prod/")):
            if number % 3 != 0:
                self.bucket.Object(key).put(Body=b"junk")
            if number % 3 != 1:
                self.bucket.Object(key).delete()

    def follow(self, heading, as_of=None, cluster=None):
        """Runs the commands in a section of the runbook against this server. Returns what openefs prints."""
        section = RUNBOOK.read_text().split(f"## {heading}\n")[1].split("\n## ")[0].replace("\\\n", "")
        placeholders = {"2027-01-04T21:46:24Z": as_of, "recovery-key": self.key[1]}
        output = ""
        for line in re.findall(r"^ *((?:aws s3api|openefs backup) .*)", section, re.MULTILINE):
            words = [placeholders.get(word, word) for word in shlex.split(line)]
            if words[0] == "aws":
                subprocess.run([*words, "--endpoint-url", self.server.endpoint, "--ca-bundle", self.server.certificate],
                               check=True, stdout=subprocess.DEVNULL)
            elif words[2] in ("attach", "set-store"):
                output += cluster.must(*words[1:], *self.address)
            elif words[2] in ("verification", "create"):
                output += cluster.must(*words[1:])
            else:
                output += self.offline(*words[2:], *self.address)
        return output


class OnRadosgw(S3Cases, disaster.DisasterCase):
    server_type = s3_servers.Radosgw


class OnSeaweedFs(S3Cases, disaster.DisasterCase):
    server_type = s3_servers.SeaweedFs


if __name__ == "__main__":
    disaster.dev.run_tests()
