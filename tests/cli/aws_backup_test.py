#!/usr/bin/env python3
"""Backups and restores through boto3 and `openefs backup`, against `openefs dev`.

usage: aws_backup_test.py OPENEFS_BINARY
"""

import json
import random
import unittest

import dev
import nfs

ROLE = "arn:aws:iam::000000000000:role/backup"
DATA = random.Random(1).randbytes(100_000)


class AwsBackupTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)
        cls.backup, cls.efs = cls.dev.client("backup"), cls.dev.client("efs")
        cls.subnet = cls.dev.client("ec2").describe_subnets()["Subnets"][0]

    def describe(self, arn):
        return self.efs.describe_file_systems(FileSystemId=arn)["FileSystems"][0]

    def create(self, name, **settings):
        arn = self.efs.create_file_system(Tags=[{"Key": "Name", "Value": name}], **settings)["FileSystemArn"]
        dev.wait(lambda: self.describe(arn)["LifeCycleState"] == "available")
        return arn

    def mount(self, arn):
        target = self.efs.create_mount_target(FileSystemId=arn, SubnetId=self.subnet["SubnetId"])
        client = self.enterContext(nfs.mount(target["IpAddress"], self.dev.nfs_port))
        dev.wait(lambda: client.look() == nfs.OK)
        return client

    def finish(self, describe, **job):
        dev.wait(lambda: "CompletionDate" in describe(**job))
        ended = describe(**job)
        self.assertEqual(ended.get("State", ended.get("Status")), "COMPLETED", ended)
        return ended

    def pages(self, action, member, **arguments):
        page = action(MaxResults=1, **arguments)
        if "NextToken" not in page:
            return page[member]
        return page[member] + self.pages(action, member, **{**arguments, "NextToken": page["NextToken"]})

    def command(self, *words):
        done = self.dev.run("backup", *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_boto3(self):
        key = self.dev.client("kms").create_key()["KeyMetadata"]["Arn"]
        source = self.create("web", Encrypted=True, KmsKeyId=key)
        files = self.mount(source)
        vault = {"BackupVaultName": "web"}
        self.backup.create_backup_vault(**vault)
        points = []
        for data in (DATA, DATA[::-1]):
            dev.wait(lambda: files.write(b"file", data) == nfs.OK)
            job = self.backup.start_backup_job(**vault, ResourceArn=source, IamRoleArn=ROLE, RecoveryPointTags={"a": "1"})
            job = self.finish(self.backup.describe_backup_job, BackupJobId=job["BackupJobId"])
            self.assertEqual(job["BackupSizeInBytes"], len(data))
            points.insert(0, job["RecoveryPointArn"])

        for listed in (self.pages(self.backup.list_recovery_points_by_backup_vault, "RecoveryPoints", **vault),
                       self.pages(self.backup.list_recovery_points_by_resource, "RecoveryPoints", ResourceArn=source),
                       self.pages(self.backup.list_backup_jobs, "BackupJobs", ByResourceArn=source, ByCreatedAfter=1)):
            self.assertEqual([each["RecoveryPointArn"] for each in listed], points)
        self.assertEqual(self.backup.list_backup_jobs(ByCreatedBefore=1)["BackupJobs"], [])
        protected = [each["ResourceArn"] for each in self.pages(self.backup.list_protected_resources, "Results")]
        self.assertEqual(protected.count(source), 1)
        self.backup.tag_resource(ResourceArn=points[0], Tags={"b": "2", "c": "3"})
        self.backup.untag_resource(ResourceArn=points[0], TagKeyList=["b"])
        self.assertEqual(self.backup.list_tags(ResourceArn=points[0])["Tags"], {"a": "1", "c": "3"})

        where = self.backup.get_recovery_point_restore_metadata(**vault, RecoveryPointArn=points[1])["RestoreMetadata"]
        job = self.backup.start_restore_job(RecoveryPointArn=points[1], IamRoleArn=ROLE,
                                            Metadata={**where, "newFileSystem": "true"})
        copy = self.finish(self.backup.describe_restore_job, RestoreJobId=job["RestoreJobId"])["CreatedResourceArn"]
        for point in points:
            self.backup.delete_recovery_point(**vault, RecoveryPointArn=point)
        self.assertEqual(self.describe(copy)["KmsKeyId"], key)
        restored = self.mount(copy)
        dev.wait(lambda: restored.read(b"file", len(DATA)) == DATA)
        self.backup.delete_backup_vault(**vault)
        with self.assertRaises(self.backup.exceptions.ResourceNotFoundException):
            self.backup.describe_backup_vault(**vault)

    def test_commands(self):
        files = self.mount(self.create("home"))
        dev.wait(lambda: files.write(b"file", DATA) == nfs.OK)
        point = self.command("create", "home", "--keep-days", "2").split()[2].rstrip(":")
        self.assertIn(point, self.command("list", "home"))
        job = json.loads(self.command("restore", point, "--into", "home", "--path", "/file", "--json"))
        dev.wait(lambda: files.read(job["Directory"][1:].encode() + b"/file", len(DATA)) == DATA)
        failed = self.dev.run("backup", "restore", point, "--path", "/missing")
        self.assertEqual(failed.returncode, 1)
        self.assertIn("/missing", failed.stderr)
        self.assertRegex(self.command("jobs"), r"(?s)Restore .* FAILED .*Backup .* COMPLETED")
        self.command("delete", point)
        self.assertEqual(json.loads(self.command("list", "home", "--json")), [])
        self.assertIn("are off", self.command("policy", "home"))
        self.assertIn("kept 35 days", self.command("policy", "home", "on"))

    def test_one_zone_is_backed_up_by_default(self):
        for settings, status in (({}, "ENABLED"), ({"Backup": False}, "DISABLED")):
            arn = self.create("zone", AvailabilityZoneName=self.subnet["AvailabilityZone"], **settings)
            self.assertEqual(self.efs.describe_backup_policy(FileSystemId=arn)["BackupPolicy"]["Status"], status)
        automatic = self.backup.describe_backup_vault(BackupVaultName="aws/efs/automatic-backup-vault")
        self.assertEqual(self.backup.list_tags(ResourceArn=automatic["BackupVaultArn"])["Tags"], {})


if __name__ == "__main__":
    dev.run_tests()
