#!/usr/bin/env python3
"""Every action of the EFS API, by boto3 before `openefs dev`. What boto3 knows of the API decides whether one is missing.

usage: efs_actions_test.py OPENEFS_BINARY
"""

import json
import unittest

import dev

try:
    from botocore.exceptions import ClientError
except ImportError:
    dev.skip("python3-boto3 is not installed")

POLICY = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Principal": "*", "Action": ["elasticfilesystem:ClientMount", "elasticfilesystem:ClientWrite"]}]})


def left_out(shape, value, path=""):
    """Members that the API's model requires of an answer. boto3 does not miss them, other SDKs do."""
    if shape.type_name == "structure":
        for name, member in shape.members.items():
            if name in value:
                yield from left_out(member, value[name], f"{path}.{name}")
            elif name in shape.required_members:
                yield f"{path}.{name}"
    elif shape.type_name == "list":
        for item in value:
            yield from left_out(shape.member, item, path)


class ActionsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.efs = cls.dev.client("efs")
        cls.ec2 = cls.dev.client("ec2")
        cls.known = set(cls.efs.meta.service_model.operation_names)
        cls.succeeded = set()
        cls.efs.meta.events.register("after-call.efs", cls.note)

    @classmethod
    def tearDownClass(cls):
        cls.dev.stop()

    @classmethod
    def note(cls, http_response, parsed, model, **_):
        if http_response.status_code >= 300:
            return
        assert http_response.status_code == model.http.get("responseCode", 200), (model.name, http_response.status_code)
        missing = list(left_out(model.output_shape, parsed)) if model.output_shape else []
        assert not missing, (model.name, missing)
        cls.succeeded.add(model.name)

    def test_every_action(self):
        made = self.create_file_system()
        fs = made["FileSystemId"]
        for theme in (self.settings, self.policy, self.replication, self.access_points, self.mount_targets):
            with self.subTest(theme.__name__):
                theme(fs)
        for resource in (fs, made["FileSystemArn"]):
            with self.subTest("tags", resource=resource):
                self.tags(resource)
        with self.subTest("old tags"):
            self.old_tags(fs)
        with self.subTest("account"):
            self.account_preferences()
        self.delete_file_system(fs)
        self.assertEqual(self.succeeded, self.known)

    # ---- Themes

    def create_file_system(self):
        made = self.efs.create_file_system(
            CreationToken="all", PerformanceMode="generalPurpose", ThroughputMode="bursting", Encrypted=True, Backup=False,
            Tags=[{"Key": "Name", "Value": "web"}])
        self.assertRegex(made["FileSystemId"], "^fs-[0-9a-f]{17}$")
        self.assertEqual((made["CreationToken"], made["LifeCycleState"]), ("all", "creating"))

        def available():
            found, = self.efs.describe_file_systems(CreationToken="all")["FileSystems"]
            return found if found["LifeCycleState"] == "available" else None
        found = dev.wait(available)
        self.assertEqual((found["Name"], found["PerformanceMode"], found["ThroughputMode"], found["Encrypted"]),
                         ("web", "generalPurpose", "bursting", True))
        self.assertRegex(found["KmsKeyId"], "^arn:aws:kms:.+:key/")
        self.assertEqual((found["NumberOfMountTargets"], found["Tags"]), (0, [{"Key": "Name", "Value": "web"}]))
        listed = list(self.efs.get_paginator("describe_file_systems").paginate(PaginationConfig={"PageSize": 1}))
        self.assertEqual([len(page["FileSystems"]) for page in listed if page["FileSystems"]], [1, 1])
        return found

    def settings(self, fs):
        updated = self.efs.update_file_system(FileSystemId=fs, ThroughputMode="bursting")
        self.assertEqual((updated["FileSystemId"], updated["ThroughputMode"]), (fs, "bursting"))
        put = self.efs.put_lifecycle_configuration(FileSystemId=fs, LifecyclePolicies=[])
        self.assertEqual(put["LifecyclePolicies"], [])
        self.assertEqual(self.efs.describe_lifecycle_configuration(FileSystemId=fs)["LifecyclePolicies"], [])
        put = self.efs.put_backup_policy(FileSystemId=fs, BackupPolicy={"Status": "DISABLED"})
        self.assertEqual(put["BackupPolicy"], {"Status": "DISABLED"})
        self.assertEqual(self.efs.describe_backup_policy(FileSystemId=fs)["BackupPolicy"], {"Status": "DISABLED"})
        if "UpdateFileSystemProtection" not in self.known:  # of 2023; javascript_test.py calls it in any case
            return
        for protection in ("DISABLED", "ENABLED"):
            self.efs.update_file_system_protection(FileSystemId=fs, ReplicationOverwriteProtection=protection)
            found, = self.efs.describe_file_systems(FileSystemId=fs)["FileSystems"]
            self.assertEqual(found["FileSystemProtection"], {"ReplicationOverwriteProtection": protection})

    def policy(self, fs):
        put = self.efs.put_file_system_policy(FileSystemId=fs, Policy=POLICY, BypassPolicyLockoutSafetyCheck=True)
        self.assertEqual((put["FileSystemId"], put["Policy"]), (fs, POLICY))
        self.assertEqual(self.efs.describe_file_system_policy(FileSystemId=fs)["Policy"], POLICY)
        self.efs.delete_file_system_policy(FileSystemId=fs)
        self.refused("PolicyNotFound", self.efs.describe_file_system_policy, FileSystemId=fs)

    def replication(self, fs):
        self.assertEqual(self.efs.describe_replication_configurations()["Replications"], [])
        self.refused("ValidationException", self.efs.create_replication_configuration,
                     SourceFileSystemId=fs, Destinations=[{"Region": "eu-west-1"}])
        self.refused("ReplicationNotFound", self.efs.delete_replication_configuration, SourceFileSystemId=fs)
        made = self.efs.create_replication_configuration(SourceFileSystemId=fs, Destinations=[{"Region": "us-east-1"}])
        replica = made["Destinations"][0]["FileSystemId"]
        dev.wait(lambda: "LastReplicatedTimestamp" in self.efs.describe_replication_configurations(
            FileSystemId=replica)["Replications"][0]["Destinations"][0])
        self.efs.delete_replication_configuration(SourceFileSystemId=fs)
        dev.wait(lambda: self.efs.describe_replication_configurations()["Replications"] == [])
        self.efs.delete_file_system(FileSystemId=replica)

    def access_points(self, fs):
        user = {"Uid": 1000, "Gid": 1001, "SecondaryGids": [1002]}
        root = {"Path": "/a", "CreationInfo": {"OwnerUid": 1000, "OwnerGid": 1001, "Permissions": "0755"}}
        made = self.efs.create_access_point(ClientToken="a", FileSystemId=fs, PosixUser=user, RootDirectory=root,
                                            Tags=[{"Key": "Name", "Value": "app"}])
        one = {"AccessPointId": made["AccessPointId"]}
        found, = self.efs.describe_access_points(**one)["AccessPoints"]
        self.assertEqual((found["PosixUser"], found["RootDirectory"], found["Name"], found["LifeCycleState"]),
                         (user, root, "app", "available"))
        self.tags(made["AccessPointId"])
        self.tags(made["AccessPointArn"])
        bare = self.efs.create_access_point(ClientToken="b", FileSystemId=fs)
        self.assertEqual(bare["RootDirectory"], {"Path": "/"})
        first = self.efs.describe_access_points(FileSystemId=fs, MaxResults=1)
        rest = self.efs.describe_access_points(FileSystemId=fs, NextToken=first["NextToken"])
        listed = [found["AccessPointId"] for found in first["AccessPoints"] + rest["AccessPoints"]]
        self.assertCountEqual(listed, [made["AccessPointId"], bare["AccessPointId"]])
        for each in listed:
            self.assertEqual(self.efs.delete_access_point(AccessPointId=each)["ResponseMetadata"]["HTTPStatusCode"], 204)
        self.refused("AccessPointNotFound", self.efs.describe_access_points, **one)

    def mount_targets(self, fs):
        subnet = self.ec2.describe_subnets()["Subnets"][0]
        made = self.efs.create_mount_target(FileSystemId=fs, SubnetId=subnet["SubnetId"])
        self.assertEqual((made["AvailabilityZoneName"], made["VpcId"]), (subnet["AvailabilityZone"], subnet["VpcId"]))
        one = {"MountTargetId": made["MountTargetId"]}
        dev.wait(lambda: self.efs.describe_mount_targets(**one)["MountTargets"][0]["LifeCycleState"] == "available")
        self.assertEqual(len(self.efs.describe_mount_targets(FileSystemId=fs)["MountTargets"]), 1)
        groups = self.efs.describe_mount_target_security_groups(**one)["SecurityGroups"]
        group = self.ec2.create_security_group(GroupName="nfs", Description="who may mount", VpcId=subnet["VpcId"])["GroupId"]
        self.efs.modify_mount_target_security_groups(**one, SecurityGroups=[group])
        self.assertEqual(self.efs.describe_mount_target_security_groups(**one)["SecurityGroups"], [group])
        self.efs.modify_mount_target_security_groups(**one, SecurityGroups=groups)
        self.efs.delete_mount_target(**one)
        self.refused("MountTargetNotFound", self.efs.describe_mount_targets, **one)

    def tags(self, resource):
        before = self.efs.list_tags_for_resource(ResourceId=resource)["Tags"]
        added = [{"Key": "ä/ö +", "Value": "ü"}, {"Key": "a b", "Value": ""}]
        self.efs.tag_resource(ResourceId=resource, Tags=[{"Key": "a b", "Value": "old"}])
        self.efs.tag_resource(ResourceId=resource, Tags=added)
        tags = self.efs.list_tags_for_resource(ResourceId=resource)["Tags"]
        self.assertCountEqual(tags, before + added)
        first = self.efs.list_tags_for_resource(ResourceId=resource, MaxResults=1)
        rest = self.efs.list_tags_for_resource(ResourceId=resource, NextToken=first["NextToken"])
        self.assertEqual(first["Tags"] + rest["Tags"], tags)
        self.efs.untag_resource(ResourceId=resource, TagKeys=[tag["Key"] for tag in added])
        self.assertEqual(self.efs.list_tags_for_resource(ResourceId=resource)["Tags"], before)

    def old_tags(self, fs):
        self.efs.create_tags(FileSystemId=fs, Tags=[{"Key": "old", "Value": "1"}])
        self.assertIn({"Key": "old", "Value": "1"}, self.efs.describe_tags(FileSystemId=fs)["Tags"])
        self.efs.delete_tags(FileSystemId=fs, TagKeys=["old"])
        self.assertNotIn({"Key": "old", "Value": "1"}, self.efs.describe_tags(FileSystemId=fs)["Tags"])

    def account_preferences(self):
        preference = self.efs.put_account_preferences(ResourceIdType="LONG_ID")["ResourceIdPreference"]
        self.assertEqual(preference["ResourceIdType"], "LONG_ID")
        self.assertEqual(self.efs.describe_account_preferences(MaxResults=3)["ResourceIdPreference"], preference)

    def delete_file_system(self, fs):
        self.efs.delete_file_system(FileSystemId=fs)

        def gone():
            try:
                self.efs.describe_file_systems(FileSystemId=fs)
            except self.efs.exceptions.FileSystemNotFound:
                return True
            return False
        dev.wait(gone)

    # ---- Helpers

    def refused(self, code, call, **arguments):
        with self.assertRaises(ClientError) as caught:
            call(**arguments)
        self.assertEqual(caught.exception.response["Error"]["Code"], code, caught.exception)


if __name__ == "__main__":
    dev.run_tests()
