#!/usr/bin/python3
"""Disaster recovery from a real S3 server: Ceph's radosgw with one OSD in memory, on loopback, over TLS.

usage: s3_test.py OPENEFS_BINARY
"""

import os
import socket
import subprocess
import uuid

import boto3

import disaster

CONFIG = """[global]
fsid = {fsid}
mon host = v2:127.0.0.1:{mon_port}/0
public addr = 127.0.0.1
cluster addr = 127.0.0.1
ms bind msgr1 = false
ms mon client mode = crc
auth cluster required = none
auth service required = none
auth client required = none
run dir = {directory}
crash dir = {directory}
admin socket =
log file = {directory}/$name.log
mon cluster log file = {directory}/cluster.log
mon data = {directory}/mon
mon data avail crit = 0
osd data = {directory}/osd
osd objectstore = memstore
osd crush chooseleaf type = 0
osd pool default size = 1
osd pool default pg num = 1
rgw data = {directory}
rgw frontends = beast ssl_endpoint=127.0.0.1:{port} ssl_certificate={directory}/certificate ssl_private_key={directory}/tls-key
rgw thread pool size = 8
# Makes every listing paged.
rgw max listing results = 2
"""


class S3Store(disaster.DisasterCase):
    def setUp(self):
        super().setUp()
        fsid, mon_port, self.port = uuid.uuid4(), disaster.dev.free_port(), disaster.dev.free_port()
        (self.scratch / "osd").mkdir()
        (self.scratch / "ceph.conf").write_text(CONFIG.format(fsid=fsid, mon_port=mon_port, port=self.port, directory=self.scratch))
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            del os.environ[name]
        os.environ.update(CEPH_CONF=str(self.scratch / "ceph.conf"), AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="secret",
                          AWS_EC2_METADATA_DISABLED="true", no_proxy="127.0.0.1")
        self.tool("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=s3 -addext subjectAltName=IP:127.0.0.1 -keyout tls-key -out certificate")
        self.tool(f"monmaptool --create --fsid {fsid} --addv a v2:127.0.0.1:{mon_port} monmap")
        self.tool("ceph-mon --mkfs --id a --monmap monmap")
        self.daemon("ceph-mon --id a")
        self.tool(f"ceph osd new {fsid} 0")
        self.tool(f"ceph-osd --id 0 --mkfs --osd-uuid {fsid}")
        self.daemon("ceph-osd --id 0")
        self.tool("radosgw-admin user create --uid test --display-name test --access-key test --secret secret")
        self.start_gateway()
        endpoint, certificate = f"https://127.0.0.1:{self.port}", str(self.scratch / "certificate")
        self.bucket = boto3.resource("s3", "us-east-1", endpoint_url=endpoint, verify=certificate).create_bucket(Bucket="backups")
        self.options = [*self.key, "--endpoint", endpoint, "--ca-file", certificate]

    def tool(self, command):
        done = subprocess.run(command.split(), cwd=self.scratch, capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, 0, done.stderr)

    def daemon(self, command):
        process = self.enterContext(subprocess.Popen([*command.split(), "--foreground"]))
        self.addCleanup(process.kill)
        return process

    def start_gateway(self):
        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port)) == 0
        self.gateway = self.daemon("radosgw")
        disaster.dev.wait(listens)

    def test_a_bucket_and_its_key_survive_the_cluster(self):
        store = ["s3://backups/old/cluster", *self.options]
        points = self.lose_a_cluster(store, random_blocks=600)
        self.check_without_cluster(store, points)
        cluster = self.start_cluster()
        self.check_on_new_cluster(cluster, store, points)
        self.assertIn("NoSuchBucket", self.offline("inspect", "s3://missing", *self.options, status=1))
        self.assertIn("certificate", self.offline("inspect", *store[:-2], status=1))

        cluster.must("backup", "set-store", "s3://backups/new", *self.options)
        point = self.back_up_through_an_outage(cluster)
        self.tool("radosgw-admin quota set --quota-scope bucket --bucket backups --max-size 1M")
        self.tool("radosgw-admin quota enable --quota-scope bucket --bucket backups")
        self.assertIn("QuotaExceeded", cluster.run("backup", "create", "sharded").stderr)
        self.assertIn(": ok", self.offline("verify", "s3://backups/new", *self.options, point))

        cluster.must("backup", "delete", point)
        disaster.dev.wait(lambda: [each.key for each in self.bucket.objects.filter(Prefix="new/")] == ["new/config", "new/config-copy"])

    def back_up_through_an_outage(self, cluster):
        self.gateway.kill()
        job_id = cluster.json("backup", "create", "general", "--no-wait")["BackupJobId"]
        api = cluster.client("backup")

        def job():
            return api.describe_backup_job(BackupJobId=job_id)
        disaster.dev.wait(lambda: f"127.0.0.1:{self.port}" in job().get("StatusMessage", ""))
        self.start_gateway()
        disaster.dev.wait(lambda: job()["State"] == "COMPLETED")
        return job()["RecoveryPointArn"]


if __name__ == "__main__":
    disaster.dev.run_tests()
