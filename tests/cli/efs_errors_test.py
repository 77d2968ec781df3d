#!/usr/bin/env python3
"""Every error of the EFS API that can be provoked, by boto3 before `openefs dev`. What boto3 knows of the API decides
which errors there are, what their status is, and which actions give them.

usage: efs_errors_test.py OPENEFS_BINARY
"""

import unittest

import dev

try:
    from botocore import xform_name
    from botocore.exceptions import ClientError
except ImportError:
    dev.skip("python3-boto3 is not installed")

# Nothing has these ids.
MISSING = {"FileSystem": "fs-" + 17 * "0", "AccessPoint": "fsap-" + 17 * "0", "MountTarget": "fsmt-" + 17 * "0"}
SUBNET, GROUP = "subnet-" + 17 * "0", "sg-" + 17 * "f"

# What an action requires besides the id of the thing that it is about.
REQUIRED = {
    "CreateAccessPoint": {"ClientToken": "nowhere"},
    "CreateMountTarget": {"SubnetId": SUBNET},
    "CreateReplicationConfiguration": {"Destinations": [{"Region": "eu-west-1"}]},
    "CreateTags": {"Tags": []},
    "DeleteTags": {"TagKeys": ["a"]},
    "PutBackupPolicy": {"BackupPolicy": {"Status": "DISABLED"}},
    "PutFileSystemPolicy": {"Policy": "{}"},
    "PutLifecycleConfiguration": {"LifecyclePolicies": []},
    "TagResource": {"Tags": []},
    "UntagResource": {"TagKeys": ["a"]},
    "UpdateFileSystemProtection": {"ReplicationOverwriteProtection": "ENABLED"},
}

# Features that are not there and settings that cannot be, with the error that says so.
NOT_OFFERED = [
    ("BadRequest", "CreateFileSystem", {"CreationToken": "n", "Backup": True}),
    ("BadRequest", "CreateFileSystem", {"CreationToken": "n", "PerformanceMode": "maxIO", "ThroughputMode": "elastic"}),
    ("ThroughputLimitExceeded", "CreateFileSystem",
     {"CreationToken": "n", "ThroughputMode": "provisioned", "ProvisionedThroughputInMibps": 5000.0}),
    ("BadRequest", "CreateFileSystem", {"CreationToken": "n", "ProvisionedThroughputInMibps": 10.0}),
    ("UnsupportedAvailabilityZone", "CreateFileSystem", {"CreationToken": "n", "AvailabilityZoneName": "az-z"}),
    ("BadRequest", "UpdateFileSystem", {"FileSystemId": "FS", "ThroughputMode": "provisioned"}),
    ("BadRequest", "PutBackupPolicy", {"FileSystemId": "FS", "BackupPolicy": {"Status": "ENABLED"}}),
    ("BadRequest", "PutLifecycleConfiguration",
     {"FileSystemId": "FS", "LifecyclePolicies": [{"TransitionToIA": "AFTER_7_DAYS"}, {"TransitionToIA": "AFTER_30_DAYS"}]}),
    ("BadRequest", "PutAccountPreferences", {"ResourceIdType": "SHORT_ID"}),
    ("ValidationException", "CreateReplicationConfiguration",
     {"SourceFileSystemId": "FS", "Destinations": [{"Region": "eu-west-1"}]}),
]

# Errors that follow from what there is: setUpClass has made file system FS with access point "taken" and a mount target.
CONFLICTS = [
    ("AccessPointAlreadyExists", "CreateAccessPoint", {"FileSystemId": "FS", "ClientToken": "taken"}),
    ("AccessPointLimitExceeded", "CreateAccessPoint", {"FileSystemId": "FS", "ClientToken": "one more"}),
    ("BadRequest", "CreateFileSystem", {"CreationToken": "n", "KmsKeyId": "alias/aws/elasticfilesystem"}),
    ("BadRequest", "CreateFileSystem", {"CreationToken": "n", "Encrypted": True, "KmsKeyId": "alias/nobody"}),
    ("FileSystemAlreadyExists", "CreateFileSystem", {"CreationToken": "errors"}),
    ("FileSystemInUse", "DeleteFileSystem", {"FileSystemId": "FS"}),
    ("InvalidPolicyException", "PutFileSystemPolicy", {"FileSystemId": "FS", "Policy": '{"Statement": "none"}'}),
    ("IpAddressInUse", "CreateMountTarget", {"FileSystemId": "OTHER", "SubnetId": "SUBNET", "IpAddress": "ADDRESS"}),
    ("MountTargetConflict", "CreateMountTarget", {"FileSystemId": "FS", "SubnetId": "SUBNET"}),
    ("PolicyNotFound", "DescribeFileSystemPolicy", {"FileSystemId": "FS"}),
    ("ReplicationNotFound", "DescribeReplicationConfigurations", {"FileSystemId": "FS"}),
    ("ReplicationNotFound", "DeleteReplicationConfiguration", {"SourceFileSystemId": "FS"}),
    ("SecurityGroupLimitExceeded", "ModifyMountTargetSecurityGroups",
     {"MountTargetId": "TARGET", "SecurityGroups": [f"sg-{i:017x}" for i in range(6)]}),
    ("SecurityGroupNotFound", "ModifyMountTargetSecurityGroups", {"MountTargetId": "TARGET", "SecurityGroups": [GROUP]}),
    ("SecurityGroupNotFound", "CreateMountTarget",
     {"FileSystemId": "OTHER", "SubnetId": "SUBNET", "SecurityGroups": [GROUP]}),
    ("SubnetNotFound", "CreateMountTarget", {"FileSystemId": "FS", "SubnetId": SUBNET}),
]

# Those with a test of their own below.
OTHERS = {"AccessPointNotFound", "FileSystemLimitExceeded", "FileSystemNotFound", "IncorrectFileSystemLifeCycleState",
          "MountTargetNotFound", "NoFreeAddressesInSubnet", "AvailabilityZonesMismatch", "TooManyRequests",
          "ConflictException", "ReplicationAlreadyExists"}

# The rest of the API's errors, and why nobody meets them here.
NEVER = {
    "DependencyTimeout": "deleting a mount target waits for nothing",
    "IncorrectMountTargetState": "security groups can be read and changed in every state",
    "InsufficientThroughputCapacity": "provisioned throughput is not checked against the hardware",
    "InternalServerError": "it would be a fault of the cluster itself",
    "NetworkInterfaceLimitExceeded": "an account may have as many mount targets as there are addresses",
    "ThrottlingException": "requests are not counted",
}

MOST_FILE_SYSTEMS = 8


class ErrorsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # 32 addresses: three for the mount targets of each zone.
        cls.dev = dev.Dev("--api-limits", f"file_systems={MOST_FILE_SYSTEMS},access_points=1", "--subnet", "127.201.0.0/27",
                          "--no-backup-store")
        cls.efs = cls.dev.client("efs")
        cls.ec2 = cls.dev.client("ec2")
        cls.model = cls.efs.meta.service_model
        cls.made = {"FS": cls.create("errors"), "OTHER": cls.create("other"),
                    "SUBNET": cls.ec2.describe_subnets()["Subnets"][0]["SubnetId"]}
        cls.point = cls.efs.create_access_point(ClientToken="taken", FileSystemId=cls.made["FS"])["AccessPointId"]
        target = cls.efs.create_mount_target(FileSystemId=cls.made["FS"], SubnetId=cls.made["SUBNET"])
        cls.made.update(TARGET=target["MountTargetId"], ADDRESS=target["IpAddress"])

    @classmethod
    def tearDownClass(cls):
        cls.dev.stop()

    @classmethod
    def create(cls, token, **members):
        fs = cls.efs.create_file_system(CreationToken=token, **members)["FileSystemId"]
        dev.wait(lambda: cls.state(fs) == "available")
        return fs

    @classmethod
    def state(cls, fs):
        return cls.efs.describe_file_systems(FileSystemId=fs)["FileSystems"][0]["LifeCycleState"]

    def delete(self, fs):
        self.efs.delete_file_system(FileSystemId=fs)

        def gone():
            try:
                return not self.state(fs)
            except self.efs.exceptions.FileSystemNotFound:
                return True
        dev.wait(gone)

    def refused(self, code, operation, **arguments):
        """Every error has the status that the API's model gives it, and says why."""
        with self.subTest(operation=operation, **arguments):
            with self.assertRaises(ClientError) as caught:
                getattr(self.efs, xform_name(operation))(**arguments)
            response = caught.exception.response
            self.assertEqual(response["Error"]["Code"], code, caught.exception)
            self.assertEqual(response["ResponseMetadata"]["HTTPStatusCode"],
                             self.model.shape_for(code).metadata["error"]["httpStatusCode"])
            self.assertIn(" ", response["Error"]["Message"])
            return response

    def actions_with(self, code, *members):
        """Those that can give this error, each with the member that names what the error is about."""
        for name in self.model.operation_names:
            operation = self.model.operation_model(name)
            named = [member for member in members if operation.input_shape and member in operation.input_shape.members]
            if named and code in {shape.name for shape in operation.error_shapes}:
                yield name, named[0]

    # ---- Tests

    def test_no_error_is_forgotten(self):
        provoked = {code for code, _, _ in NOT_OFFERED + CONFLICTS} | OTHERS
        self.assertEqual(provoked & set(NEVER), set())
        known = {shape.name for shape in self.model.error_shapes}
        self.assertEqual(known - provoked - set(NEVER), set())

    def test_what_does_not_exist(self):
        for thing, *members in (("FileSystem", "FileSystemId", "SourceFileSystemId", "ResourceId"),
                                ("AccessPoint", "AccessPointId", "ResourceId"), ("MountTarget", "MountTargetId")):
            actions = list(self.actions_with(thing + "NotFound", *members))
            self.assertGreater(len(actions), 3)
            for name, member in actions:
                self.refused(thing + "NotFound", name, **{member: MISSING[thing], **REQUIRED.get(name, {})})

    def test_what_is_no_id(self):
        members = ("FileSystemId", "SourceFileSystemId", "AccessPointId", "MountTargetId", "ResourceId")
        for name, member in self.actions_with("BadRequest", *members):
            self.refused("BadRequest", name, **{member: "not/an id at all", **REQUIRED.get(name, {})})

    def test_what_is_not_offered(self):
        for code, operation, arguments in NOT_OFFERED:
            self.refused(code, operation, **self.filled(arguments))

    def test_a_subnet_outside_the_one_zone(self):
        fs = self.create("one zone", AvailabilityZoneName="az-b")
        self.addCleanup(self.delete, fs)
        self.refused("AvailabilityZonesMismatch", "CreateMountTarget", FileSystemId=fs, SubnetId=self.made["SUBNET"])

    def test_leaving_provisioned_throughput_too_early(self):
        fs = self.made["OTHER"]
        self.efs.update_file_system(FileSystemId=fs, ThroughputMode="provisioned", ProvisionedThroughputInMibps=10)
        self.refused("TooManyRequests", "UpdateFileSystem", FileSystemId=fs, ThroughputMode="bursting")

    def test_a_file_system_that_replicates(self):
        request = {"SourceFileSystemId": self.made["OTHER"], "Destinations": [{"Region": "us-east-1"}]}
        replica = self.efs.create_replication_configuration(**request)["Destinations"][0]["FileSystemId"]
        dev.wait(lambda: self.state(replica) == "available")
        with self.assertRaisesRegex(ClientError, "ConflictException"):  # older models lack it
            self.efs.create_replication_configuration(**request)
        self.assertIn("ReplicationAlreadyExists", self.dev.run("replication", "protection", replica, "off").stderr)
        self.refused("FileSystemInUse", "DeleteFileSystem", FileSystemId=replica)
        self.assertIn("is writable", self.dev.run("replication", "delete", replica).stdout)
        self.delete(replica)

    def test_conflicts(self):
        for code, operation, arguments in CONFLICTS:
            response = self.refused(code, operation, **self.filled(arguments))
            if code == "FileSystemAlreadyExists":
                self.assertEqual(response["FileSystemId"], self.made["FS"])
            if code == "AccessPointAlreadyExists":
                self.assertEqual(response["AccessPointId"], self.point)

    def filled(self, arguments):
        return {name: self.made.get(value, value) if isinstance(value, str) else value for name, value in arguments.items()}

    def test_a_file_system_that_is_being_made(self):
        """It is made within milliseconds, so it may take several before one is met in that state."""
        def met():
            fs = self.efs.create_file_system(CreationToken="in the making")["FileSystemId"]
            try:
                self.efs.create_access_point(ClientToken="early", FileSystemId=fs)
            except self.efs.exceptions.IncorrectFileSystemLifeCycleState:
                return True
            finally:
                self.delete(fs)
            return False
        dev.wait(met)

    def test_an_account_that_is_full(self):
        made = []
        with self.assertRaises(self.efs.exceptions.FileSystemLimitExceeded):
            for i in range(MOST_FILE_SYSTEMS + 1):
                made.append(self.create(f"full {i}"))
        self.refused("FileSystemLimitExceeded", "CreateFileSystem", CreationToken="too many")
        for fs in made:
            self.delete(fs)
        self.delete(self.create("room again"))

    def test_a_subnet_that_is_full(self):
        subnet = self.ec2.describe_subnets()["Subnets"][1]["SubnetId"]
        made = [self.create(f"neighbour {i}") for i in range(4)]
        targets = [self.efs.create_mount_target(FileSystemId=fs, SubnetId=subnet)["MountTargetId"] for fs in made[:3]]
        self.refused("NoFreeAddressesInSubnet", "CreateMountTarget", FileSystemId=made[3], SubnetId=subnet)
        self.efs.delete_mount_target(MountTargetId=targets.pop())
        targets.append(self.efs.create_mount_target(FileSystemId=made[3], SubnetId=subnet)["MountTargetId"])
        for target in targets:
            self.efs.delete_mount_target(MountTargetId=target)
        for fs in made:
            self.delete(fs)


if __name__ == "__main__":
    dev.run_tests()
