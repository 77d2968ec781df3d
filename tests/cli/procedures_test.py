#!/usr/bin/env python3
"""A change of several steps happens whole or not at all, and never widens access on its way.

usage: procedures_test.py OPENEFS_BINARY
"""

import contextlib
import json
import os
import socket
import unittest
import uuid

import dev
import nfs

EFS, OWN = "/2015-02-01", "/openefs/2026-12-01"
ACCESS, ROFS = 13, 30
ANN, STRANGER = "127.99.0.1", "127.99.1.1"
PRESETS = ("ReadOnly", "RootSquash", "NoAnonymous", "TlsOnly")


class Procedures(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)
        cls.efs, cls.ec2 = cls.dev.client("efs"), cls.dev.client("ec2")
        cls.addClassCleanup(cls.efs.close)
        cls.addClassCleanup(cls.ec2.close)
        cls.subnets = [each["SubnetId"] for each in cls.ec2.describe_subnets()["Subnets"]]

    def command(self, *words):
        done = self.dev.run(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def api(self, method, path, members=None, **more):
        status, answer = self.dev.request(method, path, members, **more)
        self.assertLess(status, 300, answer)
        return answer

    def create(self, *options):
        return self.command("fs", "create", "--quiet", *options).strip()

    def key_without(self, action):
        return self.dev.new_key(uuid.uuid4().hex, {"Effect": "Deny", "Action": "elasticfilesystem:" + action})

    def group(self, block):
        group = self.ec2.create_security_group(GroupName=uuid.uuid4().hex, Description="test")["GroupId"]
        self.ec2.authorize_security_group_ingress(GroupId=group, IpProtocol="tcp", FromPort=2049, ToPort=2049, CidrIp=block)
        return group

    def targets(self, fs):
        return self.api("GET", f"{EFS}/mount-targets?FileSystemId={fs}&WithAccessPoints=true")["MountTargets"]

    def groups(self, fs):
        return [self.api("GET", f"{EFS}/mount-targets/{each['MountTargetId']}/security-groups")["SecurityGroups"] for each in self.targets(fs)]

    def describe(self, fs):
        return self.api("GET", f"{EFS}/file-systems?FileSystemId={fs}")["FileSystems"][0]

    def state(self, fs):
        described = self.describe(fs)
        del described["SizeInBytes"]
        return [described, self.targets(fs), self.groups(fs), self.api("GET", f"{OWN}/file-systems/{fs}/access"),
                self.api("GET", f"{EFS}/file-systems/{fs}/lifecycle-configuration"), self.api("GET", f"{EFS}/access-points?FileSystemId={fs}"),
                self.api("GET", f"{OWN}/file-systems/{fs}/meter")["Settings"]]

    def everything(self):
        return ({each["FileSystemId"] for each in self.efs.describe_file_systems()["FileSystems"] if each["LifeCycleState"] != "deleting"},
                {each["NetworkInterfaceId"] for each in self.ec2.describe_network_interfaces()["NetworkInterfaces"]})

    def await_served(self, fs):
        dev.wait(lambda: self.describe(fs)["LifeCycleState"] == "available")
        dev.wait(lambda: [each["LifeCycleState"] for each in self.targets(fs)] == ["available"] * 3)
        return self.targets(fs)[0]["IpAddress"]

    def write(self, address, source):
        """The answer to a new client's write. A front-end hangs up on those whom no security group admits."""
        try:
            client = nfs.Client(address, self.dev.nfs_port, source)
        except ConnectionError:
            return ACCESS
        except AssertionError as refusal:
            return refusal.args[0]
        with client:
            return dev.wait(lambda: [answer for answer in [client.write(b"file", b"x")] if answer != nfs.DELAY])[0]

    def listens(self, address):
        with socket.socket() as probe:
            return probe.connect_ex((address, self.dev.nfs_port)) == 0

    def assert_refused(self, fs, code, method, path, members=None, **more):
        before = self.state(fs)
        self.assertEqual(self.dev.request(method, path, members, **more)[1].get("ErrorCode"), code)
        self.assertEqual(self.state(fs), before)

    def test_a_refused_deletion_leaves_the_mount_targets(self):
        fs = self.create("--allow", ANN, "--deletion-protection", "on")
        path = f"{EFS}/file-systems/{fs}?WithMountTargets=true"
        self.assert_refused(fs, "BadRequest", "DELETE", path)
        self.command("fs", "update", fs, "--deletion-protection", "off")
        self.assert_refused(fs, "FileSystemInUse", "DELETE", f"{EFS}/file-systems/{fs}")
        for action in "DeleteMountTarget", "DeleteFileSystem":
            self.assert_refused(fs, "AccessDeniedException", "DELETE", path, key=self.key_without(action))
        with nfs.mount(self.targets(fs)[0]["IpAddress"], self.dev.nfs_port, ANN):
            self.assert_refused(fs, "FileSystemInUse", "DELETE", path)
            interfaces = {each["NetworkInterfaceId"] for each in self.targets(fs)}
            self.api("DELETE", path + "&EvenIfMounted=true")
            self.assertFalse(interfaces & self.everything()[1])
        dev.wait(lambda: self.dev.request("GET", f"{EFS}/file-systems?FileSystemId={fs}")[0] == 404)

    def test_more_mount_targets_than_a_commit_holds(self):
        fs = self.create()
        for number in range(14):
            point = self.efs.create_access_point(FileSystemId=fs, ClientToken=f"{fs}-{number}")["AccessPointId"]
            for subnet in self.subnets:
                self.api("POST", f"{EFS}/mount-targets", {"FileSystemId": fs, "SubnetId": subnet, "AccessPointId": point})
        self.assertEqual(self.api("GET", f"{EFS}/file-systems?FileSystemId={fs}&WithZones=true")["FileSystems"][0]["NumberOfZones"], 3)
        self.command("fs", "update", fs, "--allow", ANN)
        every = f"{EFS}/mount-targets?FileSystemId={fs}&WithAccessPoints=true&MaxItems=100"
        targets = self.api("GET", every)["MountTargets"]
        self.assertEqual(len(targets), 45)
        self.assertEqual({self.efs.describe_mount_target_security_groups(MountTargetId=each["MountTargetId"])["SecurityGroups"][0]
                          for each in targets}, {fs.replace("fs-", "sg-")})
        self.command("fs", "delete", fs, "--mounted")
        dev.wait(lambda: self.dev.request("GET", every)[0] == 404)
        self.assertFalse({each["NetworkInterfaceId"] for each in targets} & self.everything()[1])

    def test_an_access_point_goes_with_its_mount_targets(self):
        fs = self.create("--no-mount-targets")
        point = self.command("access-point", "create", fs).strip()
        self.command("mount-target", "create", fs, "--access-point", point)
        self.assert_refused(fs, "BadRequest", "DELETE", f"{EFS}/access-points/{point}")
        for action in "DeleteMountTarget", "DeleteAccessPoint":
            self.assert_refused(fs, "AccessDeniedException", "DELETE", f"{EFS}/access-points/{point}?WithMountTargets=true", key=self.key_without(action))
        self.command("access-point", "delete", point, "--with-mount-targets")
        self.assertEqual((self.targets(fs), self.describe(fs)["NumberOfMountTargets"]), ([], 0))
        self.assertEqual(self.efs.describe_access_points(FileSystemId=fs)["AccessPoints"], [])

    def test_one_request_creates_the_mount_targets_or_nothing(self):
        name = [{"Key": "Name", "Value": "only"}]
        source = self.api("POST", f"{EFS}/file-systems", {"CreationToken": "only", "Tags": name, "MountTargets": {
            "SecurityGroups": [self.group(ANN + "/32")]}})["FileSystemId"]
        address = self.await_served(source)
        self.assertEqual((self.write(address, ANN), self.write(address, STRANGER)), (nfs.OK, ACCESS))
        before = self.everything()
        for path in f"{EFS}/file-systems", f"{OWN}/file-systems/{source}/copies":
            for code, members, key in (("AccessDeniedException", {}, self.key_without("CreateMountTarget")),
                                       ("SecurityGroupNotFound", {"MountTargets": {"SecurityGroups": ["sg-12345678"]}}, None),
                                       ("NameInUse", {"Tags": name, "UniqueName": True}, None)):
                answer = self.dev.request("POST", path, {"CreationToken": "refused", "MountTargets": {}, **members}, key=key)[1]
                self.assertEqual(answer.get("ErrorCode"), code, answer)
        self.assertLessEqual(self.everything()[0], before[0])
        self.assertLessEqual(self.everything()[1], before[1])
        copy = self.api("POST", f"{OWN}/file-systems/{source}/copies", {"CreationToken": "copy", "MountTargets": {}})["FileSystemId"]
        address = self.await_served(copy)
        self.assertEqual((self.write(address, ANN), self.write(address, STRANGER)), (nfs.OK, ACCESS))
        shown = self.api("GET", f"{EFS}/mount-targets/{self.targets(copy)[0]['MountTargetId']}/security-groups")
        self.assertEqual(shown["InheritedClients"], [ANN + "/32"])

    def test_a_key_that_is_limited_by_tags_creates_its_mount_targets(self):
        key = self.dev.new_key("red", {"Effect": "Deny", "Action": "elasticfilesystem:CreateMountTarget",
                                       "Condition": {"StringNotEquals": {"aws:ResourceTag/team": "red"}}})
        for team, status in ("blue", 403), ("red", 201):
            members = {"CreationToken": team, "MountTargets": {}, "Tags": [{"Key": "team", "Value": team}]}
            self.assertEqual(self.dev.request("POST", f"{EFS}/file-systems", members, key=key)[0], status)

    def test_restores_get_mount_targets_and_names_of_their_own(self):
        source = self.create("saved", "--allow", ANN)
        self.command("backup", "create", source)
        with contextlib.closing(self.dev.client("backup")) as backup:
            [point] = backup.list_recovery_points_by_resource(ResourceArn=self.describe(source)["FileSystemArn"])["RecoveryPoints"]
        members = {"RecoveryPointArn": point["RecoveryPointArn"], "Metadata": {"newFileSystem": "true", "MountTargets": "true"}}
        self.assertEqual(self.dev.request("PUT", "/restore-jobs", members, service="backup", key=self.key_without("CreateMountTarget"))[0], 403)
        for name in "saved-restored", "saved-restored-2":
            self.api("PUT", "/restore-jobs", members, service="backup")
            address = self.await_served(json.loads(self.command("fs", "describe", name, "--json"))["FileSystemId"])
            self.assertEqual((self.write(address, ANN), self.write(address, STRANGER)), (nfs.OK, ACCESS))

    def test_a_copy_gets_all_its_options_without_its_command(self):
        source = self.create("--no-mount-targets", "--root-squash", "--ia-after", "30", "--user-groups", "on")
        copy = self.create("--from", source, "--no-wait", "--allow", ANN, "--read-only", "--no-root-squash", "--back-after-access",
                           "--user-groups", "off", "--deletion-protection", "on")
        address = self.await_served(copy)
        self.assertEqual((self.write(address, ANN), self.write(address, STRANGER)), (ROFS, ACCESS))
        described, *_, access, lifecycle, _, _ = self.state(copy)
        self.assertEqual((described["DeletionProtection"], described.get("UserGroups"), access["RootSquash"]), (True, None, False))
        self.assertEqual(lifecycle["LifecyclePolicies"], [{"TransitionToIA": "AFTER_30_DAYS"}, {"TransitionToPrimaryStorageClass": "AFTER_1_ACCESS"}])

    def test_a_copy_is_not_served_before_it_is_complete(self):
        with contextlib.closing(self.dev.client("kms")) as kms:
            key, other = (kms.create_key()["KeyMetadata"]["KeyId"] for _ in range(2))
            source = self.create("--kms-key", key, "--allow", ANN)
            with nfs.mount(self.targets(source)[0]["IpAddress"], self.dev.nfs_port, ANN) as client:
                dev.wait(lambda: client.write(b"file", bytes(100_000)) == nfs.OK)
            kms.disable_key(KeyId=key)
            self.dev.restart(lambda: None)  # forgets the open data key
            copy = self.create("--from", source, "--kms-key", other, "--no-wait")
            dev.wait(lambda: self.describe(copy)["Copy"]["Status"] == "PAUSED")
            dev.wait(lambda: self.listens(self.targets(copy)[0]["IpAddress"]))
            self.assertEqual({each["LifeCycleState"] for each in self.targets(copy)}, {"creating"})
            self.assertEqual([self.write(self.targets(copy)[0]["IpAddress"], each) for each in (ANN, STRANGER)], [ACCESS] * 2)
        self.command("fs", "delete", copy)
        self.assertEqual(self.dev.request("GET", f"{EFS}/mount-targets?FileSystemId={copy}")[1].get("MountTargets", []), [])

    def test_a_refused_option_refuses_the_whole_command(self):
        fs = self.create("--read-only", "--allow", ANN)
        before, all_before = self.state(fs), self.everything()
        too_many = ",".join(f"10.0.{number}.0/24" for number in range(61))
        for words in (("fs", "update", fs, "--read-write", "--allow", STRANGER, "--ia-after", "7", "--highest-mibps", "9", "--name", "R&D"),
                      ("fs", "update", fs, "--throughput-mode", "elastic", "--deletion-protection", "on", "--name", "x", "--allow", too_many),
                      ("fs", "create", "--from", fs, "--allow", too_many),
                      ("fs", "create", "--throughput-mode", "bursting", "--ia-after", "7", "--archive-after", "90")):
            with self.subTest(words=words):
                self.assertEqual(self.dev.run(*words).returncode, 1)
                self.assertEqual(self.state(fs), before)
                self.assertLessEqual(self.everything()[0], all_before[0])

    def test_a_refused_cluster_setting_refuses_the_others(self):
        first = self.api("GET", f"{OWN}/caller")["FirstFileSystemId"]
        before = self.state(first)
        too_many = ",".join(f"10.0.{number}.0/24" for number in range(201))
        for wrong in ("--client-networks", too_many), ("--rebuild-after", "1s"):
            self.assertEqual(self.dev.run("cluster", "set", "--first-file-system", "closed", "--throughput-limits", "on", *wrong).returncode, 1)
            self.assertEqual(self.state(first), before)

    def test_a_new_mount_target_admits_no_more_than_the_others(self):
        group, other = self.group(ANN + "/32"), self.group(STRANGER + "/32")
        fs = self.create("--security-group", group)
        for deleted in 1, 3:
            for target in self.targets(fs)[:deleted]:
                self.command("mount-target", "delete", target["MountTargetId"])
            self.command("mount-target", "create", fs)
            self.assertEqual(self.groups(fs), [[group]] * 3)
        self.command("mount-target", "create", fs, "--access-point", self.command("access-point", "create", fs).strip())
        self.assertEqual(self.groups(fs), [[group]] * 6)
        first, second, *_ = self.targets(fs)
        self.efs.delete_mount_target(MountTargetId=first["MountTargetId"])
        self.efs.modify_mount_target_security_groups(MountTargetId=second["MountTargetId"], SecurityGroups=[other])
        members = {"FileSystemId": fs, "SubnetId": first["SubnetId"]}
        self.assert_refused(fs, "SecurityGroupsNeeded", "POST", f"{EFS}/mount-targets", {**members, "KeepAccess": True})
        as_efs = self.efs.create_mount_target(**members)["MountTargetId"]
        self.assertEqual(self.efs.describe_mount_target_security_groups(MountTargetId=as_efs)["SecurityGroups"], ["sg-00000" + first["OwnerId"]])

    def test_a_preset_changes_alone(self):
        fs = self.create()
        self.efs.put_file_system_policy(FileSystemId=fs, Policy=json.dumps({"Version": "2012-10-17", "Statement": [{  # as the console of 0.3.0
            "Effect": "Allow", "Principal": {"AWS": "*"}, "Action": ["elasticfilesystem:ClientMount"], "Resource": self.describe(fs)["FileSystemArn"],
            "Condition": {"Bool": {"elasticfilesystem:AccessedViaMountTarget": "true"}}}]}))
        self.assertIn("read-only, and root is squashed", self.api("GET", f"{OWN}/file-systems/{fs}/access")["Summary"])
        for each in self.create("--from", fs), fs:
            path = f"{OWN}/file-systems/{each}/access"
            self.assert_refused(each, "AccessDeniedException", "PUT", path, {"ReadOnly": False}, key=self.key_without("PutFileSystemPolicy"))
            self.assert_refused(each, None, "PUT", path, {"ReadOnly": True, "TlsOnly": False})
            for change, wanted in ({"TlsOnly": True}, "1101"), ({"RootSquash": False}, "1001"), ({"TlsOnly": False}, "1000"):
                self.api("PUT", path, change)
                self.assertEqual("".join(str(int(self.api("GET", path)[name])) for name in PRESETS), wanted)
            dev.wait(lambda: self.write(self.targets(each)[0]["IpAddress"], ANN) == ROFS)

    def test_what_exists_is_not_overwritten(self):
        fs = self.create("--no-mount-targets", "tagged")
        tags = f"{EFS}/resource-tags/{fs}"
        self.assert_refused(fs, "TagExists", "POST", tags, {"Tags": [{"Key": "Name", "Value": "other"}], "KeepExisting": True})
        wrong = self.dev.request("POST", tags, {"Tags": [{"Key": "Name", "Value": "R&D"}]})[1]
        self.assertEqual((wrong["Member"], wrong["Reason"]), ("Tags[0].Value", "must be letters, digits, spaces and _.:/=+-@"))
        defaults = f"{OWN}/file-systems/{fs}/default-quotas"
        self.api("PUT", defaults, {"Directory": "/", "MaxBytes": 1 << 20})
        refused = self.dev.request("PUT", defaults, {"Directory": "/", "MaxFiles": 1, "ByOwner": True, "KeepKind": True})[1]
        self.assertEqual(refused["ErrorCode"], "DefaultQuotaConflict")
        self.assertEqual(self.api("PUT", defaults, {"Directory": "/", "MaxFiles": 5, "KeepKind": True}),
                         {"Directory": "/", "ByOwner": False, "MaxBytes": 1 << 20, "MaxFiles": 5})


class MovedDirectory(unittest.TestCase):
    def test_status_does_not_take_it_for_a_full_disk(self):
        cluster = dev.Dev()
        self.addCleanup(cluster.stop)
        disk = next(each for each in json.loads(cluster.run("cluster", "status", "--json").stdout)["disks"] if each["role"] == "datanode")["path"]
        os.rename(disk, disk + ".away")
        said = dev.wait(lambda: [text for text in [cluster.run("cluster", "status").stdout] if "has lost its directory " + disk in text])[0]
        self.assertNotRegex(said, "full disk|DISK FULL")
        os.rename(disk + ".away", disk)
        dev.wait(lambda: "has lost its directory" not in cluster.run("cluster", "status").stdout)


if __name__ == "__main__":
    dev.run_tests()
