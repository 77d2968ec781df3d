#!/usr/bin/env python3
"""The program `aws` before `openefs dev`: what a person types from the first file system to the last, and what he reads.

usage: aws_test.py OPENEFS_BINARY
"""

import json
import os
import shutil
import subprocess
import time
import unittest

import dev

# Debian's, where there are several.
AWS = shutil.which("aws", path="/usr/bin:" + os.environ.get("PATH", ""))


class AwsTest(unittest.TestCase):
    def setUp(self):
        self.dev = dev.Dev()
        self.addCleanup(self.dev.stop)

    def run_aws(self, service, *arguments):
        return subprocess.run(
            [AWS, "--endpoint-url", self.dev.environment["AWS_ENDPOINT_URL"], "--output", "json", service, *arguments],
            capture_output=True, text=True, timeout=dev.PATIENCE_S,
            env={**os.environ, **self.dev.environment, "AWS_PAGER": "", "AWS_MAX_ATTEMPTS": "1"})

    def aws(self, service, *arguments):
        done = self.run_aws(service, *arguments)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout) if done.stdout.strip() else None

    def refused(self, code, *arguments):
        done = self.run_aws("efs", *arguments)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(f"({code})", done.stderr)

    def state(self, what, option, name):
        return lambda: self.aws("efs", "describe-" + what, option, name, "--query", "*[0].LifeCycleState") == ["available"]

    def test_backup_and_restore(self):
        arn = self.dev.client("efs").describe_file_systems()["FileSystems"][0]["FileSystemArn"]
        backup = self.dev.client("backup")
        role = ("--iam-role-arn", "arn:aws:iam::000000000000:role/backup")
        job = self.aws("backup", "start-backup-job", "--backup-vault-name", "Default", "--resource-arn", arn, *role)
        dev.wait(lambda: backup.describe_backup_job(BackupJobId=job["BackupJobId"])["State"] == "COMPLETED")
        job = self.aws("backup", "start-restore-job", "--recovery-point-arn", job["RecoveryPointArn"], *role, "--metadata",
                       "newFileSystem=true,Encrypted=false,PerformanceMode=generalPurpose,CreationToken=copy")
        dev.wait(lambda: backup.describe_restore_job(**job)["Status"] == "COMPLETED")

    def test_life_of_a_file_system(self):
        fs = self.aws("efs", "create-file-system", "--creation-token", "home", "--tags", "Key=Name,Value=home")["FileSystemId"]
        dev.wait(self.state("file-systems", "--file-system-id", fs))
        self.refused("FileSystemAlreadyExists", "create-file-system", "--creation-token", "home")
        subnet = self.aws("ec2", "describe-subnets", "--query", "Subnets[0].SubnetId")
        target = self.aws("efs", "create-mount-target", "--file-system-id", fs, "--subnet-id", subnet)
        dev.wait(self.state("mount-targets", "--mount-target-id", target["MountTargetId"]))
        self.assertEqual(dev.nfs_null(target["IpAddress"], self.dev.nfs_port), 0)
        self.refused("FileSystemInUse", "delete-file-system", "--file-system-id", fs)
        # As in docs/users/efs-compatibility.md.
        point = self.aws("efs", "create-access-point", "--file-system-id", fs, "--posix-user", "Uid=1001,Gid=1001",
                         "--root-directory", "Path=/home/ann,CreationInfo={OwnerUid=1001,OwnerGid=1001,Permissions=750}")
        self.assertEqual(point["RootDirectory"]["CreationInfo"]["OwnerUid"], 1001)
        self.aws("efs", "tag-resource", "--resource-id", point["AccessPointArn"], "--tags", "Key=team,Value=a b")
        tags = self.aws("efs", "list-tags-for-resource", "--resource-id", point["AccessPointId"])["Tags"]
        self.assertEqual(tags, [{"Key": "team", "Value": "a b"}])
        self.aws("efs", "delete-access-point", "--access-point-id", point["AccessPointId"])
        self.aws("efs", "delete-mount-target", "--mount-target-id", target["MountTargetId"])
        self.aws("efs", "delete-file-system", "--file-system-id", fs)
        dev.wait(lambda: "(FileSystemNotFound)" in self.run_aws("efs", "describe-file-systems", "--file-system-id", fs).stderr)

    def test_metrics(self):
        metric = ["--namespace", "AWS/EFS", "--metric-name", "BurstCreditBalance"]
        dimensions = dev.wait(lambda: self.aws("cloudwatch", "list-metrics", *metric, "--query", "Metrics[0].Dimensions"))
        now = int(time.time())
        points = dev.wait(lambda: self.aws(
            "cloudwatch", "get-metric-statistics", *metric, "--dimensions", json.dumps(dimensions), "--period", "60",
            "--statistics", "Minimum", "--start-time", str(now - 600), "--end-time", str(now + 600))["Datapoints"])
        self.assertEqual(points[0]["Minimum"], int(2.1 * 2**40))
        query = {"Id": "credits", "MetricStat": {"Period": 60, "Stat": "Minimum", "Metric": {
            "Namespace": "AWS/EFS", "MetricName": "BurstCreditBalance", "Dimensions": dimensions}}}
        result, = self.aws("cloudwatch", "get-metric-data", "--metric-data-queries", json.dumps([query]),
                           "--start-time", str(now - 600), "--end-time", str(now + 600))["MetricDataResults"]
        self.assertEqual(result["Values"][0], points[0]["Minimum"])

    def test_keys(self):
        # As in docs/users/encryption.md.
        key = self.aws("kms", "create-key", "--description", "files of ann", "--query", "KeyMetadata.KeyId")
        self.aws("kms", "create-alias", "--alias-name", "alias/ann", "--target-key-id", key)
        made = self.aws("efs", "create-file-system", "--encrypted", "--kms-key-id", "alias/ann")
        self.assertTrue(made["KmsKeyId"].endswith(":key/" + key))
        sealed = self.aws("kms", "encrypt", "--key-id", "alias/ann", "--plaintext", "c2VjcmV0", "--encryption-context", "a=b",
                          "--query", "CiphertextBlob")
        opened = self.aws("kms", "decrypt", "--ciphertext-blob", sealed, "--encryption-context", "a=b")
        self.assertEqual(opened["Plaintext"], "c2VjcmV0")
        refused = self.run_aws("kms", "decrypt", "--ciphertext-blob", sealed)
        self.assertIn("(InvalidCiphertextException)", refused.stderr)
        self.aws("kms", "disable-key", "--key-id", key)
        self.assertEqual(self.aws("kms", "describe-key", "--key-id", key)["KeyMetadata"]["KeyState"], "Disabled")


if __name__ == "__main__":
    if AWS is None:
        dev.skip("awscli is not installed")
    dev.run_tests()
