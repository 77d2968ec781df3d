#!/usr/bin/env python3
"""Replication to another account, in one cluster and in a peer, by boto3, `aws` and the manual's commands.

usage: replication_accounts_test.py OPENEFS_BINARY
"""

import json
import os
import pathlib
import random
import re
import shlex
import subprocess
import tempfile
import unittest

import dev
import nfs
from aws_test import AWS
from botocore.exceptions import ClientError
from peers import Site

PRODUCTION, RECOVERY = "111122223333", "444455556666"
PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/users/replication.md"
SECTION = PAGE.read_text().split("\n## To another account\n")[1].split("\n## ")[0].replace("\\\n", " ")
CONSENT, FOR_CLIENTS, PEER_POLICY = re.findall(r"```json\n(.*?)```", SECTION, re.S)
MANUAL_ID = "fs-0fedcba9876543210"
FILE_BYTES = 128 << 10
ACCESS, ROFS = 13, 30

# Debian 12's boto3 and `aws` are older than these members of the API. botocore merges them into its model.
TEXT = {"shape": "Description"}
NEWER_MEMBERS = {"version": 1.0, "merge": {"shapes": {
    "Description": {"type": "string"},
    "DestinationToCreate": {"members": {"FileSystemId": TEXT, "RoleArn": TEXT}},
    "Destination": {"members": {"OwnerId": TEXT, "RoleArn": TEXT, "StatusMessage": TEXT}},
    "ReplicationConfigurationDescription": {"members": {"SourceFileSystemOwnerId": TEXT}},
    "DeleteReplicationConfigurationRequest": {"members": {
        "DeletionMode": {**TEXT, "location": "querystring", "locationName": "deletionMode"}}}}}}


class Tenant:
    """An account of a site, with one encrypted file system."""

    def __init__(self, site, account, name):
        self.site, self.account = site, account
        self.role = f"arn:aws:iam::{account}:role/replication"
        self.keys = dict(re.findall(r"(AWS_\w*KEY\w*)=(\S+)", self.command("access", "create", "owner-of-" + name)))
        self.efs = site.client("efs", aws_access_key_id=self.keys["AWS_ACCESS_KEY_ID"],
                               aws_secret_access_key=self.keys["AWS_SECRET_ACCESS_KEY"])
        made = self.efs.create_file_system(Encrypted=True, Tags=[{"Key": "Name", "Value": name}, {"Key": "openefs:root-mode", "Value": "1777"}])
        self.id, self.arn = made["FileSystemId"], made["FileSystemArn"]
        dev.wait(lambda: self.efs.describe_file_systems(FileSystemId=self.id)["FileSystems"][0]["LifeCycleState"] == "available")
        subnet = site.client("ec2").describe_subnets()["Subnets"][0]["SubnetId"]
        self.address = self.efs.create_mount_target(FileSystemId=self.id, SubnetId=subnet)["IpAddress"]

    def command(self, *words):
        return self.site.command(*words, "--account", self.account)

    def aws(self, *words):
        url = self.site.environment["AWS_ENDPOINT_URL"]
        done = subprocess.run([AWS, "--endpoint-url", url, "--output", "json", *words], capture_output=True, text=True,
                              cwd=self.site.directory, env={**os.environ, **self.site.environment, **self.keys, "AWS_PAGER": ""})
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def admit(self, other, without=None):
        policy = json.loads(CONSENT.replace(PRODUCTION, other.account))
        if without:
            policy["Statement"][0]["Action"].remove("elasticfilesystem:" + without)
        policy["Statement"].append(json.loads(FOR_CLIENTS))
        self.efs.put_file_system_policy(FileSystemId=self.id, Policy=json.dumps(policy))

    def replicate(self, arn):
        return self.efs.create_replication_configuration(SourceFileSystemId=self.id, Destinations=[{"FileSystemId": arn, "RoleArn": self.role}])

    def seen(self):
        return self.efs.describe_replication_configurations(FileSystemId=self.id)["Replications"][0]["Destinations"][0]

    def has_none(self):
        return all(self.id not in (each["SourceFileSystemId"], each["Destinations"][0]["FileSystemId"])
                   for each in self.efs.describe_replication_configurations()["Replications"])

    def admits_plain_clients(self):
        try:
            with nfs.mount(self.address, self.site.nfs_port):
                return True
        except AssertionError as refusal:
            assert refusal.args == (ACCESS,), refusal
            return False

    def write(self, name, status=nfs.OK):
        with nfs.mount(self.address, self.site.nfs_port) as client:
            dev.wait(lambda: client.write(name, random.Random(name).randbytes(FILE_BYTES)) == status)

    def check(self, name):
        with nfs.mount(self.address, self.site.nfs_port) as client:
            dev.wait(lambda: client.read_whole(name, FILE_BYTES) == random.Random(name).randbytes(FILE_BYTES))


class Accounts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        models = cls.enterClassContext(tempfile.TemporaryDirectory())
        extras = pathlib.Path(models, "efs/2015-02-01/service-2.sdk-extras.json")
        extras.parent.mkdir(parents=True)
        extras.write_text(json.dumps(NEWER_MEMBERS))
        os.environ.update(no_proxy="127.0.0.1", AWS_DATA_PATH=models)
        cls.east = Site("eu-east-1")
        cls.addClassCleanup(cls.east.stop)

    def refusal(self, call, *arguments, **members):
        with self.assertRaises(ClientError) as raised:
            call(*arguments, **members)
        return "{Code}: {Message}".format(**raised.exception.response["Error"])

    def assert_hidden(self, source, replica, arn):
        answer = self.refusal(source.replicate, arn)
        self.assertIn("does not exist in account", answer)
        self.assertEqual(answer.replace(replica.id, MANUAL_ID), self.refusal(source.replicate, arn.replace(replica.id, MANUAL_ID)))
        return answer

    def withdraw_and_restore_consent(self, source, replica):
        replica.admit(source, without="ReplicationWrite")
        source.write(b"later")
        refused = source.site.run("replication", "sync", source.id, "--account", source.account)
        self.assertIn("does not allow elasticfilesystem:ReplicationWrite", refused.stderr)
        dev.wait(lambda: source.seen()["Status"] == "PAUSED")
        for side in source, replica:
            self.assertEqual(side.seen()["Status"], "PAUSED")
            self.assertIn("resumes by itself", side.seen()["StatusMessage"])
        replica.admit(source)
        source.command("replication", "sync", source.id)
        replica.check(b"later")

    def test_in_one_cluster(self):
        source, replica = Tenant(self.east, PRODUCTION, "web"), Tenant(self.east, RECOVERY, "standby")
        source.write(b"first")
        self.assertRegex(self.assert_hidden(source, replica, replica.arn), "^FileSystemNotFound")
        pathlib.Path(self.east.directory, "consent.json").write_text(CONSENT)
        said = ""
        for line in "".join(re.findall(r"```sh\n(.*?)```", SECTION, re.S)).splitlines():
            program, *words = shlex.split(line.replace(MANUAL_ID, replica.id), comments=True)
            said += self.east.command(*words) if program == "openefs" else json.dumps(replica.aws(*words))
        self.assertIn(f"{source.id} replicates to {replica.id}", said)
        self.assertFalse(replica.admits_plain_clients())
        replica.admit(source)
        dev.wait(replica.admits_plain_clients)
        replica.check(b"first")
        replica.write(b"refused", ROFS)
        described, = replica.aws("efs", "describe-replication-configurations", "--file-system-id", source.arn)["Replications"]
        self.assertEqual((described["SourceFileSystemOwnerId"], described["Destinations"][0]["OwnerId"]), (PRODUCTION, RECOVERY))
        self.withdraw_and_restore_consent(source, replica)

        self.assertRegex(self.refusal(replica.efs.delete_replication_configuration, SourceFileSystemId=source.arn),
                         "^AccessDeniedException.*LOCAL_CONFIGURATION_ONLY")
        self.assertIn("is writable", replica.command("replication", "delete", replica.id, "--local-only"))
        replica.write(b"at the standby")
        source.efs.delete_replication_configuration(SourceFileSystemId=source.id)
        source.admit(replica)
        source.command("replication", "protection", source.id, "off")
        made = replica.aws("efs", "create-replication-configuration", "--source-file-system-id", replica.id,
                           "--destinations", f"FileSystemId={source.arn},RoleArn={replica.role}")
        self.assertEqual(made["Destinations"][0]["RoleArn"], replica.role)
        synced = json.loads(replica.command("replication", "sync", replica.id, "--json"))
        self.assertTrue(synced["Destinations"][0]["Sync"]["Incremental"])
        self.assertIn("becomes writable", replica.command("replication", "delete", replica.id))
        source.check(b"at the standby")
        source.write(b"home again")
        self.east.command("fsck")

    def test_in_a_peer(self):
        east, west = self.east, Site("eu-west-1")
        self.addCleanup(west.stop)

        def connect(site, other, policy):
            key, document = pathlib.Path(other.directory, "key"), pathlib.Path(other.directory, "peer.json")
            document.write_text(policy)
            key.write_text(other.command("access", "create", f"peer-{len(policy)}", "--policy", document, "--account", PRODUCTION))
            dev.wait(lambda: site.run("cluster", "peer", "add", other.region, other.link.url, "--credentials", key,
                                      "--ca", other.ca, "--account", PRODUCTION).returncode == 0)
        without_role = json.dumps({"Statement": {"Effect": "Allow", "Action": "elasticfilesystem:Replication*", "Resource": "*"}})
        connect(east, west, without_role)
        connect(west, east, without_role)
        source, replica = Tenant(east, PRODUCTION, "mail"), Tenant(west, RECOVERY, "standby")
        arn = replica.arn.replace("us-east-1", west.region)
        source.write(b"first")
        self.assertIn("iam:PassRole", self.refusal(source.replicate, arn))
        connect(east, west, PEER_POLICY)
        self.assert_hidden(source, replica, arn)
        replica.admit(source)
        self.assertIn("overwrite protection", self.refusal(source.replicate, arn))
        replica.command("replication", "protection", replica.id, "off")
        made = source.replicate(arn)["Destinations"][0]
        self.assertEqual((made["Region"], made["OwnerId"]), (west.region, RECOVERY))
        source.command("replication", "sync", source.id)
        replica.check(b"first")
        self.assertIn("delete it first", west.run("cluster", "peer", "remove", east.region, "--account", PRODUCTION).stderr)
        self.withdraw_and_restore_consent(source, replica)

        self.assertIn("does not allow elasticfilesystem:DeleteReplicationConfiguration",
                      self.refusal(replica.efs.delete_replication_configuration, SourceFileSystemId=source.id))
        replica.efs.delete_file_system_policy(FileSystemId=replica.id)
        self.assertIn("does not allow", self.refusal(source.efs.delete_replication_configuration, SourceFileSystemId=source.id))
        source.efs.put_file_system_policy(FileSystemId=source.id, Policy=json.dumps({"Statement": {
            "Effect": "Allow", "Principal": {"AWS": RECOVERY}, "Action": "elasticfilesystem:DeleteReplicationConfiguration"}}))
        replica.efs.delete_replication_configuration(SourceFileSystemId=source.id)
        self.assertTrue(source.has_none())
        dev.wait(replica.has_none)
        replica.write(b"failed over")
        west.command("fsck")


if __name__ == "__main__":
    dev.run_tests()
