#!/usr/bin/env python3
"""Quotas by command line, API and tags, and what becomes of them in restores and replicas.

usage: quotas_test.py OPENEFS_BINARY
"""

import json
import pathlib
import re
import unittest
import urllib.request

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from botocore.httpsession import URLLib3Session

import dev
import nfs
from ports import free_port

DQUOT = 69
BLOCK = 4096
MAX_IO = ("--max-io", "--shards", "4")


def tag(value, dimension="bytes"):
    return [{"Key": "openefs:quota-" + dimension, "Value": value}]


def served(call, *arguments):
    """The first status that is not NFS4ERR_DELAY."""
    return dev.wait(lambda: {call(*arguments)} - {nfs.DELAY}).pop()


class Quotas(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev(metrics=f"127.0.0.1:{free_port()}")
        cls.addClassCleanup(cls.dev.stop)
        cls.efs = cls.dev.client("efs")
        cls.http = URLLib3Session()
        cls.addClassCleanup(cls.http.close)

    def command(self, *words):
        done = self.dev.run(*words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def create(self, *options):
        return re.search(r"fs-\w+", self.command("fs", "create", "--no-mount-targets", *options))[0]

    def mount(self, fs):
        address = re.search(r"(\S+):/ ", self.command("mount-target", "create", fs))[1]
        return self.enterContext(nfs.mount(address, self.dev.nfs_port))

    def api(self, method, fs, query="", **members):
        given = self.dev.environment
        url = f"{given['AWS_ENDPOINT_URL']}/openefs/2026-12-01/file-systems/{fs}/quotas{query}"
        request = AWSRequest(method, url, data=json.dumps(members) if members else "")
        key = Credentials(given["AWS_ACCESS_KEY_ID"], given["AWS_SECRET_ACCESS_KEY"])
        SigV4Auth(key, "elasticfilesystem", given["AWS_DEFAULT_REGION"]).add_auth(request)
        reply = self.http.send(request.prepare())
        return reply.status_code, json.loads(reply.content or "{}")

    def await_quotas(self, fs, wanted, member="MaxBytes"):
        def look():
            status, answer = self.api("GET", fs)
            return status == 200 and wanted == {each.get("Directory", each["QuotaId"]): each["State"] == "ACTIVE" and each.get(member)
                                                for each in answer["Quotas"]}
        dev.wait(look)

    def metrics(self):
        with urllib.request.urlopen(f"http://{self.dev.metrics}/metrics", timeout=dev.PATIENCE_S) as page:
            return page.read().decode()

    def test_commands_pages_and_metrics(self):
        fs = self.create()
        client = self.mount(fs)
        self.assertEqual(served(client.mkdir, "é x".encode()), nfs.OK)
        self.assertRegex(self.command("quota", "set", fs, "--path", "/é x/", "--bytes", "1.5TiB"), r"/é x +4.0 KiB +1.5 TiB +1 +none")
        self.command("quota", "set", fs, "--path", "é x", "--files", "1")
        self.command("quota", "set", fs, "--group", "7", "--bytes", "10G")
        self.await_quotas(fs, {"/é x": 3 << 39, "group-7": 10 << 30})
        self.assertEqual(served(client.write, "é x/f".encode(), b""), DQUOT)
        first = self.api("GET", fs, "?MaxResults=1")[1]
        second = self.api("GET", fs, "?MaxResults=1&NextToken=" + first["NextToken"])[1]
        self.assertEqual(first["Quotas"] + second.pop("Quotas"), json.loads(self.command("quota", "list", fs, "--json")))
        self.assertEqual(second, {})
        quota = first["Quotas"][0]["QuotaId"]
        series = f'openefs_quota_limit_files{{file_system="{fs}",quota="{quota}"}} 1'
        dev.wait(lambda: series in self.metrics())
        self.assertNotIn("é x", self.metrics())
        self.assertIn("/é x", self.command("quota", "list", fs, "--id", quota))
        self.assertEqual(self.api("DELETE", fs, "?QuotaId=" + first["Quotas"][0]["QuotaId"])[0], 204)
        self.assertEqual(served(client.write, "é x/f".encode(), b""), nfs.OK)
        dev.wait(lambda: series not in self.metrics())

        for words, why in (("set --bytes 10Q", "not a size"), ("set --user ann --files 1", "not a numeric id"),
                           ("set --bytes none", "needs a limit"), ("set --path /missing --bytes 1G", "no directory '/missing'"),
                           ("set --path /.snapshot --bytes 1G", "no directory"), ("delete --user 5", "no quota for user-5")):
            done = self.dev.run("quota", *words.split(), fs)
            self.assertEqual(done.returncode, 1, words)
            self.assertIn(why, done.stderr)
        for members in {"Uid": 1, "Gid": 1, "MaxFiles": 1}, {"MaxBytes": -1}, {"MaxBytes": 2**60 + 1}, {"Directory": "", "MaxFiles": 1}:
            self.assertEqual(self.api("PUT", fs, **members)[0], 400, members)

    def test_tags(self):
        fs = self.create(*MAX_IO)
        client = self.mount(fs)
        root = {"Path": "/volumes/a", "CreationInfo": {"OwnerUid": 7, "OwnerGid": 7, "Permissions": "750"}}
        point = self.efs.create_access_point(FileSystemId=fs, RootDirectory=root, Tags=tag("16Ki"))["AccessPointId"]
        self.assertEqual(served(client.write, b"volumes/a/f", bytes(4 * BLOCK)), DQUOT)
        self.assertIn(f"The tags of '{point}'", self.dev.run("quota", "delete", fs, "--access-point", point).stderr)
        self.assertRaisesRegex(ClientError, "'lots' is not a size", self.efs.tag_resource, ResourceId=point, Tags=tag("lots"))

        self.efs.tag_resource(ResourceId=point, Tags=tag("1M"))
        self.efs.tag_resource(ResourceId=fs, Tags=tag("1G"))
        lower, _ = (self.efs.create_access_point(FileSystemId=fs, RootDirectory={"Path": "/later"}, Tags=tag(size))["AccessPointId"]
                    for size in ("2M", "3M"))
        self.assertEqual(served(client.mkdir, b"later"), nfs.OK)
        self.await_quotas(fs, {"file-system": 1 << 30, "/volumes/a": 1 << 20, "/later": 2 << 20})
        self.assertEqual(served(client.write, b"volumes/a/f", bytes(4 * BLOCK)), nfs.OK)

        tenant = self.efs_only_client()
        tenant.tag_resource(ResourceId=point, Tags=[{"Key": "team", "Value": "a"}])
        self.assertRaisesRegex(ClientError, "openefs:PutQuota", tenant.tag_resource, ResourceId=point, Tags=tag("9", "files"))
        self.assertRaisesRegex(ClientError, "openefs:PutQuota", tenant.untag_resource, ResourceId=fs, TagKeys=["openefs:quota-bytes"])

        self.efs.untag_resource(ResourceId=fs, TagKeys=["openefs:quota-bytes"])
        for gone in point, lower:
            self.efs.delete_access_point(AccessPointId=gone)
        self.await_quotas(fs, {"/later": 3 << 20})

    def efs_only_client(self):
        policy = pathlib.Path(self.dev.directory, "policy.json")
        policy.write_text(json.dumps({"Statement": {"Effect": "Allow", "Action": "elasticfilesystem:*", "Resource": "*"}}))
        key, secret = re.findall(r"=(\S+)", self.command("access", "create", "tenant", "--policy", str(policy)))
        return self.dev.client("efs", aws_access_key_id=key, aws_secret_access_key=secret)

    def check_restored(self, fs, client):
        """There is room for two blocks in /q, and for two more files of the user."""
        self.await_quotas(fs, {"/q": 9 * BLOCK, "user-0": 10 * BLOCK}, "UsedBytes")
        self.assertEqual(served(client.write, b"q/new", bytes(3 * BLOCK)), DQUOT)
        self.assertEqual(served(client.write, b"q/new", bytes(2 * BLOCK)), nfs.OK)
        self.assertEqual([served(client.mkdir, name) for name in (b"last", b"beyond")], [nfs.OK, DQUOT])

    def test_restores_and_replicas(self):
        for options in (), MAX_IO:
            with self.subTest(options):
                fs = self.create(*options)
                client = self.mount(fs)
                self.assertEqual([served(client.mkdir, b"q"), served(client.write, b"q/f", bytes(8 * BLOCK))], [nfs.OK] * 2)
                self.command("quota", "set", fs, "--path", "/q", "--bytes", str(11 * BLOCK))
                self.command("quota", "set", fs, "--user", "0", "--files", "5")
                self.await_quotas(fs, {"/q": 2, "user-0": 3}, "UsedFiles")
                self.command("snapshot", "create", fs, "limited")
                copies = self.copy_by_backup(fs), self.copy_by_replication(fs)

                self.command("quota", "delete", fs, "--path", "/q")
                self.command("quota", "set", fs, "--user", "0", "--files", "1M")
                self.command("quota", "set", fs, "--bytes", "1G")
                self.assertEqual(served(client.write, b"q/large", bytes(20 * BLOCK)), nfs.OK)
                self.command("snapshot", "restore", fs, "limited")
                # A restore in place brings back the usage, and keeps the present limits.
                self.await_quotas(fs, {"file-system": 1 << 30, "user-0": None})
                self.await_quotas(fs, {"file-system": 3, "user-0": 3}, "UsedFiles")
                self.command("quota", "delete", fs)
                self.command("quota", "set", fs, "--path", "/q", "--bytes", str(11 * BLOCK))
                self.command("quota", "set", fs, "--user", "0", "--files", "5")
                self.check_restored(fs, client)
                for copy in copies:
                    self.check_restored(copy, self.mount(copy))
        self.command("fsck")

    def copy_by_backup(self, fs):
        point = json.loads(self.command("backup", "create", fs, "--json"))["RecoveryPointArn"]
        return json.loads(self.command("backup", "restore", point, "--json"))["CreatedResourceArn"].split("/")[-1]

    def copy_by_replication(self, fs):
        made = self.efs.create_replication_configuration(SourceFileSystemId=fs, Destinations=[{"Region": self.efs.meta.region_name}])
        copy = made["Destinations"][0]["FileSystemId"]
        self.command("replication", "sync", fs)
        self.assertIn("quotas of its source", self.dev.run("quota", "set", copy, "--bytes", "1G").stderr)
        self.command("replication", "delete", fs)
        return copy


if __name__ == "__main__":
    dev.run_tests()
