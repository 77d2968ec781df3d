#!/usr/bin/env python3
"""The calls of Terraform's provider for AWS and of the EFS CSI driver of Kubernetes, in their order and with what they
expect of each answer, by boto3 before `openefs dev`. terraform_test.py has Terraform itself, where it is installed.

usage: efs_sequences_test.py OPENEFS_BINARY
"""

import concurrent.futures
import json
import os
import ssl
import struct
import subprocess
import unittest

import dev
import nfs

try:
    from botocore.exceptions import ClientError
except ImportError:
    dev.skip("python3-boto3 is not installed")


class SequenceTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.efs = cls.dev.client("efs")
        cls.ec2 = cls.dev.client("ec2")

    @classmethod
    def tearDownClass(cls):
        cls.dev.stop()

    def code_of(self, call, **arguments):
        """Of the error; None where the call succeeds."""
        try:
            call(**arguments)
        except ClientError as error:
            return error.response["Error"]["Code"]
        return None

    def poll(self, describe, **name):
        """Until it is available. Before that Terraform bears `creating` and `updating` alone, and exactly one thing."""
        def look():
            answer = describe(**name)
            found, = next(value for key, value in answer.items() if key != "ResponseMetadata")
            self.assertIn(found["LifeCycleState"], ("creating", "updating", "available"))
            return found if found["LifeCycleState"] == "available" else None
        return dev.wait(look)

    def poll_gone(self, code, describe, **name):
        """An empty list would be an error to Terraform."""
        dev.wait(lambda: self.code_of(describe, **name) == code)


class TerraformTest(SequenceTest):
    def test_apply_refresh_destroy(self):
        fs = self.apply_file_system()
        policy = self.apply_policies(fs)
        targets = [self.apply_mount_target(fs, subnet) for subnet in self.subnets()]
        point = self.apply_access_point(fs)
        self.refresh(fs, policy, targets, point)
        self.destroy(fs, targets, point)

    def subnets(self):
        self.assertRegex(self.dev.client("sts").get_caller_identity()["Account"], "^[0-9]{12}$")
        vpc, = self.ec2.describe_vpcs(Filters=[{"Name": "isDefault", "Values": ["true"]}])["Vpcs"]
        found = self.ec2.describe_subnets(Filters=[{"Name": "vpc-id", "Values": [vpc["VpcId"]]}])["Subnets"]
        self.assertEqual(len(found), 3)
        return [subnet["SubnetId"] for subnet in found]

    def apply_file_system(self):
        fs = self.efs.create_file_system(CreationToken="terraform-1", ThroughputMode="bursting",
                                         Tags=[{"Key": "Name", "Value": "web"}])["FileSystemId"]
        self.poll(self.efs.describe_file_systems, FileSystemId=fs)
        self.efs.put_lifecycle_configuration(FileSystemId=fs, LifecyclePolicies=[])
        return fs

    def apply_policies(self, fs):
        policy = json.dumps({"Version": "2012-10-17", "Statement": [
            {"Sid": "All", "Effect": "Allow", "Principal": {"AWS": "*"}, "Action": "elasticfilesystem:*"}]})
        self.efs.put_file_system_policy(FileSystemId=fs, Policy=policy, BypassPolicyLockoutSafetyCheck=False)
        self.efs.put_backup_policy(FileSystemId=fs, BackupPolicy={"Status": "DISABLED"})
        dev.wait(lambda: self.efs.describe_backup_policy(FileSystemId=fs)["BackupPolicy"]["Status"] == "DISABLED")
        return policy

    def apply_mount_target(self, fs, subnet):
        zone = self.ec2.describe_subnets(SubnetIds=[subnet])["Subnets"][0]["AvailabilityZone"]
        made = self.efs.create_mount_target(FileSystemId=fs, SubnetId=subnet)["MountTargetId"]
        found = self.poll(self.efs.describe_mount_targets, MountTargetId=made)
        self.assertEqual((found["AvailabilityZoneName"], found["SubnetId"]), (zone, subnet))
        return made

    def apply_access_point(self, fs):
        made = self.efs.create_access_point(ClientToken="terraform-2", FileSystemId=fs, Tags=[])["AccessPointId"]
        self.assertEqual(self.poll(self.efs.describe_access_points, AccessPointId=made)["RootDirectory"]["Path"], "/")
        return made

    def refresh(self, fs, policy, targets, point):
        """Whatever is told otherwise than it was given would be a change in every plan."""
        found = self.poll(self.efs.describe_file_systems, FileSystemId=fs)
        self.assertEqual((found["CreationToken"], found["NumberOfMountTargets"]), ("terraform-1", len(targets)))
        self.assertEqual(self.efs.describe_lifecycle_configuration(FileSystemId=fs)["LifecyclePolicies"], [])
        self.assertEqual(json.loads(self.efs.describe_file_system_policy(FileSystemId=fs)["Policy"]), json.loads(policy))
        for target in targets:
            groups = self.efs.describe_mount_target_security_groups(MountTargetId=target)["SecurityGroups"]
            self.assertEqual(len(groups), 1)
        self.assertEqual(self.poll(self.efs.describe_access_points, AccessPointId=point)["FileSystemId"], fs)

    def destroy(self, fs, targets, point):
        self.efs.delete_access_point(AccessPointId=point)
        self.poll_gone("AccessPointNotFound", self.efs.describe_access_points, AccessPointId=point)
        for target in targets:
            self.efs.delete_mount_target(MountTargetId=target)
            self.poll_gone("MountTargetNotFound", self.efs.describe_mount_targets, MountTargetId=target)
        self.efs.put_backup_policy(FileSystemId=fs, BackupPolicy={"Status": "DISABLED"})
        self.efs.delete_file_system_policy(FileSystemId=fs)
        # A replication goes in the region of the copy first, whose name the signature then has.
        for efs in (self.dev.client("efs", region_name="eu-west-1"), self.efs):
            self.assertEqual(self.code_of(efs.delete_replication_configuration, SourceFileSystemId=fs), "ReplicationNotFound")
        self.efs.delete_file_system(FileSystemId=fs)
        self.poll_gone("FileSystemNotFound", self.efs.describe_file_systems, FileSystemId=fs)


class CsiDriverTest(SequenceTest):
    """A volume is an access point: its name is the client token, its directory that of the claim."""

    def setUp(self):
        self.fs = self.efs.create_file_system(CreationToken=self.id())["FileSystemId"]
        self.poll(self.efs.describe_file_systems, FileSystemId=self.fs)

    def access_points(self):
        """As the driver lists them, to find free group ids and volumes that it has made before."""
        found, token = [], {}
        while True:
            page = self.efs.describe_access_points(FileSystemId=self.fs, MaxResults=1000, **token)
            found += page["AccessPoints"]
            if "NextToken" not in page:
                return found
            token = {"NextToken": page["NextToken"]}

    def create_volume(self, name, gid):
        self.assertEqual(len(self.efs.describe_file_systems(FileSystemId=self.fs)["FileSystems"]), 1)
        for point in self.access_points():
            if point["ClientToken"] == name:
                return point["AccessPointId"]
        return self.efs.create_access_point(
            ClientToken=name, FileSystemId=self.fs, PosixUser={"Uid": gid, "Gid": gid},
            RootDirectory={"Path": "/dynamic_provisioning/" + name,
                           "CreationInfo": {"OwnerUid": gid, "OwnerGid": gid, "Permissions": "700"}},
            Tags=[{"Key": "efs.csi.aws.com/cluster", "Value": "true"}])["AccessPointId"]

    def delete_volume(self, volume):
        """With delete-access-point-root-dir, which needs the path. One that is gone already counts as deleted."""
        try:
            point, = self.efs.describe_access_points(AccessPointId=volume)["AccessPoints"]
            self.assertEqual((point["FileSystemId"], point["RootDirectory"]["Path"]),
                             (self.fs, "/dynamic_provisioning/" + point["ClientToken"]))
            self.efs.delete_access_point(AccessPointId=volume)
        except self.efs.exceptions.AccessPointNotFound:
            return False
        return True

    def test_volume(self):
        name = "pvc-4a1c2fdd-8a1b-4d6e-9f0a-2f2b6a0c7d11"
        volume = self.create_volume(name, 50000)
        self.assertEqual(self.create_volume(name, 50001), volume)
        self.assertEqual([point["PosixUser"]["Gid"] for point in self.access_points()], [50000])
        self.assertTrue(self.delete_volume(volume))
        self.assertFalse(self.delete_volume(volume))

    def test_mount_target_in_the_zone_of_the_node(self):
        subnet = self.ec2.describe_subnets()["Subnets"][0]
        made = self.efs.create_mount_target(FileSystemId=self.fs, SubnetId=subnet["SubnetId"])["MountTargetId"]
        self.poll(self.efs.describe_mount_targets, MountTargetId=made)
        target, = self.efs.describe_mount_targets(FileSystemId=self.fs)["MountTargets"]
        self.assertEqual((target["AvailabilityZoneName"], target["AvailabilityZoneId"]),
                         (subnet["AvailabilityZone"], subnet["AvailabilityZoneId"]))
        self.assertEqual(dev.nfs_null(target["IpAddress"], self.dev.nfs_port), 0)

    def test_many_volumes_at_once(self):
        """As with an application of many claims. Nothing is tried again here, though the driver would."""
        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            volumes = list(pool.map(lambda i: self.create_volume(f"pvc-{i}", 50000 + i), range(40)))
            self.assertEqual(len(self.access_points()), 40)
            self.assertEqual(list(pool.map(self.delete_volume, volumes)), 40 * [True])
        self.assertEqual(self.access_points(), [])

    def test_the_shipped_policy(self):
        other = self.efs.create_access_point(FileSystemId=self.fs)["AccessPointId"]
        path = os.path.join(os.path.dirname(__file__), "../../deploy/kubernetes/policy.json")
        made = self.dev.run("access", "create", "kubernetes", "--policy", path)
        self.assertEqual(made.returncode, 0, made.stderr)
        key = dict(word.split("=", 1) for word in made.stdout.split() if "=" in word)
        self.efs = self.dev.client("efs", aws_access_key_id=key["AWS_ACCESS_KEY_ID"],
                                   aws_secret_access_key=key["AWS_SECRET_ACCESS_KEY"])
        self.assertTrue(self.delete_volume(self.create_volume("pvc-own", 50000)))
        self.assertFalse(self.delete_volume("fsap-0123456789abcdef0"))
        tags = [{"Key": "efs.csi.aws.com/cluster", "Value": "true"}]
        self.assertEqual(self.code_of(self.efs.tag_resource, ResourceId=other, Tags=tags), "AccessDeniedException")
        self.assertEqual(self.code_of(self.efs.delete_access_point, AccessPointId=other), "AccessDeniedException")

    def test_only_the_driver_mounts(self):
        root = os.path.join(os.path.dirname(__file__), "../..")
        made = self.dev.run("access", "create", "kubernetes", "--policy", root + "/deploy/kubernetes/policy.json")
        key = dict(word.split("=", 1) for word in made.stdout.split() if "=" in word)
        volume = self.create_volume("pvc-private", 50000)
        subnet = self.ec2.describe_subnets()["Subnets"][0]["SubnetId"]
        target = self.efs.create_mount_target(FileSystemId=self.fs, SubnetId=subnet)["IpAddress"], self.dev.nfs_port

        def mounts(*options):
            files = [os.path.join(self.dev.directory, name) for name in ("client-key", "client-certificate")]
            subprocess.run([root + "/tests/guest/tools/efs_certificate.py", *files, "--file-system", self.fs,
                            "--access-point", volume, *options], env=os.environ | key, check=True)
            context = ssl.create_default_context(cadata=self.dev.run("fs", "ca").stdout)
            context.check_hostname = False
            context.load_cert_chain(*reversed(files))
            try:
                with nfs.TlsClient(*target, context) as client:
                    client.create_session()
                    return client.write(b"file", b"data") == nfs.OK
            except (OSError, AssertionError, struct.error):
                return False

        dev.wait(mounts)
        with open(root + "/deploy/kubernetes/file-system-policy.json") as policy:
            self.efs.put_file_system_policy(FileSystemId=self.fs, Policy=policy.read())
        dev.wait(lambda: not mounts())
        self.assertTrue(mounts("--iam"))
        self.assertTrue(self.delete_volume(volume))

    def test_what_it_may_not_do(self):
        path = os.path.join(self.dev.directory, "policy.json")
        with open(path, "w") as policy:
            json.dump({"Version": "2012-10-17", "Statement": [
                {"Effect": "Allow", "Action": "elasticfilesystem:DescribeFileSystems", "Resource": "*"}]}, policy)
        made = self.dev.run("access", "create", "csi", "--policy", path)
        self.assertEqual(made.returncode, 0, made.stderr)
        key = dict(word.split("=", 1) for word in made.stdout.split() if "=" in word)
        efs = self.dev.client("efs", aws_access_key_id=key["AWS_ACCESS_KEY_ID"],
                              aws_secret_access_key=key["AWS_SECRET_ACCESS_KEY"])
        self.assertEqual(len(efs.describe_file_systems(FileSystemId=self.fs)["FileSystems"]), 1)
        self.assertEqual(self.code_of(efs.create_access_point, ClientToken="a", FileSystemId=self.fs), "AccessDeniedException")


if __name__ == "__main__":
    dev.run_tests()
