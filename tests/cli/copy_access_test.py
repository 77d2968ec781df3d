#!/usr/bin/env python3
"""No restore, replica or failback is more open than its source, and the first file system can be closed.

usage: copy_access_test.py OPENEFS_BINARY
"""

import json
import os
import pathlib
import unittest
import uuid

import dev
import nfs
from peers import Site
from waiting import wait_for

NOENT, ACCESS, ROFS = 2, 13, 30
ANN, BOB, STRANGER = "127.99.0.1", "127.99.0.2", "127.99.1.1"
SECRET = b"top pay."
ALLOW = {"Effect": "Allow", "Principal": "*", "Action": "*"}


def deny(action, **more):
    return json.dumps({"Statement": [ALLOW, {"Effect": "Deny", "Principal": "*", "Action": "elasticfilesystem:" + action, **more}]})


def read(client):
    status, results = client.call(nfs.u32(24), nfs.u32(15) + nfs.opaque(b"salaries"), nfs.u32(25) + bytes(24) + nfs.u32(len(SECRET)))
    return results[-len(SECRET):] if status == nfs.OK else status


def write(client):
    return client.write(b"salaries", SECRET)


def enter_snapshots(client):
    return client.call(nfs.u32(24), nfs.u32(15) + nfs.opaque(b".snapshot"))[0]


class Cluster(Site):
    def __init__(self, region):
        super().__init__(region)
        self.efs, self.ec2 = self.client("efs"), self.client("ec2")

    def group(self, *blocks, port=2049, **source):
        group = self.ec2.create_security_group(GroupName=uuid.uuid4().hex, Description="test")["GroupId"]
        if blocks or source:
            self.ec2.authorize_security_group_ingress(GroupId=group, IpPermissions=[{
                "IpProtocol": "tcp", "FromPort": port, "ToPort": port, "IpRanges": [{"CidrIp": block} for block in blocks], **source}])
        return group

    def targets(self, fs):
        return [each["MountTargetId"] for each in self.json("mount-target", "list", fs)]

    def restrict(self, fs, *groups):
        for target in self.targets(fs):
            self.efs.modify_mount_target_security_groups(MountTargetId=target, SecurityGroups=groups)

    def unplug(self, fs):
        for target in self.targets(fs):
            self.efs.delete_mount_target(MountTargetId=target)

    def ask(self, address, source, action=read):
        """The first answer that a new client at `source` gets. ACCESS also if it is refused a session."""
        try:
            client = nfs.mount(address, self.nfs_port, source)
        except AssertionError as refusal:
            if refusal.args != (ACCESS,):
                raise
            return ACCESS
        with client:
            return dev.wait(lambda: [answer for answer in [action(client)] if answer != nfs.DELAY])[0]

    def readers(self, fs):
        address = self.address_of(fs)
        answers = {source: self.ask(address, source) for source in (ANN, BOB, STRANGER)}
        assert set(answers.values()) <= {SECRET, ACCESS}, answers
        return {source for source, answer in answers.items() if answer == SECRET}

    def filled(self, *options):
        fs = self.json("fs", "create", *options)["FileSystemId"]
        assert self.ask(self.address_of(fs), ANN, write) == nfs.OK
        return fs

    def back_up(self, fs):
        return self.json("backup", "create", fs)["BackupJobId"]

    def restore(self, point, *options):
        return self.json("backup", "restore", point, *options)["CreatedResourceArn"].split("/")[-1]

    def replicate(self, fs, *options):
        return self.json("replication", "create", fs, *options)["Destinations"][0]["FileSystemId"]

    def destination_with(self, **encryption):
        fs = self.efs.create_file_system(**encryption)["FileSystemId"]
        dev.wait(lambda: self.run("replication", "protection", fs, "off").returncode == 0)
        return fs


class Copies(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ["no_proxy"] = "127.0.0.1"
        cls.east = Cluster("eu-east-1")
        cls.addClassCleanup(cls.east.stop)
        cls.west = Cluster("eu-west-1")
        cls.addClassCleanup(cls.west.stop)
        cls.east.add_peer(cls.west)
        cls.west.add_peer(cls.east)

    def soon(self, look, expected):
        wait_for(lambda: look() == expected, f"the answer is {expected}", 30)

    def test_a_restore_admits_who_was_admitted_then_and_is_now(self):
        east = self.east
        source, staff = east.filled(), east.group()
        east.command("security-group", "members", staff, "--set", "127.99.0.0/24")
        east.restrict(source, east.group(UserIdGroupPairs=[{"GroupId": staff}]), east.group("0.0.0.0/0", port=22))
        access_point = east.efs.create_access_point(FileSystemId=source)["AccessPointId"]
        east.command("mount-target", "create", source, "--access-point", access_point)
        point = east.back_up(source)
        east.restrict(source, east.group(ANN + "/32", STRANGER + "/32"))
        copy = east.restore(point)
        self.assertEqual(east.readers(copy), {ANN})
        self.assertIn(f"only the clients of its source {source} ({ANN}/32)", east.run("fs", "describe", copy).stderr)
        self.assertEqual(east.readers(east.restore(east.back_up(copy))), {ANN})

        self.assertEqual(east.run("mount-target", "create", copy, "--security-group", "default").stderr, "")
        self.soon(lambda: east.readers(copy), {ANN, BOB, STRANGER})

    def test_a_restore_on_another_cluster(self):
        east, west = self.east, self.west
        source = east.filled("payroll")
        east.restrict(source, east.group(BOB + "/32"))
        # The copy's own policy has this Deny too, but the copy has another name.
        east.efs.put_file_system_policy(FileSystemId=source, Policy=deny(
            "ClientWrite", Condition={"StringEquals": {"aws:ResourceTag/Name": "payroll"}}))
        east.command("snapshot", "policy", source, "--directory", "off")
        point = east.back_up(source)
        store, = pathlib.Path(east.directory, "data.backups").iterdir()
        west.command("backup", "attach", store, "--recovery-key", pathlib.Path(east.directory, "data.recovery-key"))
        copy = west.restore(point, "--name", "drill")
        self.assertEqual(west.readers(copy), {BOB})
        address = west.address_of(copy)
        self.assertEqual(west.ask(address, BOB, write), ROFS)
        self.soon(lambda: west.ask(address, BOB, enter_snapshots), NOENT)
        west.efs.put_file_system_policy(FileSystemId=copy, Policy=json.dumps({"Statement": ALLOW}))
        self.soon(lambda: west.ask(address, BOB, write), nfs.OK)

    def test_copies_of_a_source_without_mount_targets(self):
        east = self.east
        source = east.filled()
        east.unplug(source)
        for copy in east.restore(east.back_up(source)), east.replicate(source):
            self.assertEqual(east.readers(copy), set())
            self.assertIn("had no mount target", east.run("mount-target", "create", copy).stderr)
        east.command("replication", "delete", source)

    def test_a_replica_follows_its_source_through_failover_and_failback(self):
        east, west = self.east, self.west
        source = east.filled()
        replica = east.replicate(source, "--region", west.region)
        self.assertEqual(west.readers(replica), {ANN, BOB, STRANGER})
        self.assertNotIn("InheritedAccess", west.json("fs", "describe", replica))

        east.restrict(source, east.group("127.99.0.0/24"))
        arn = east.json("fs", "describe", source)["FileSystemArn"]
        east.efs.put_file_system_policy(FileSystemId=source, Policy=deny(
            "ClientMount", Resource=arn, Condition={"IpAddress": {"aws:SourceIp": BOB}}))
        east.command("snapshot", "policy", source, "--directory", "off")
        west.command("replication", "sync", source)
        self.soon(lambda: west.readers(replica), {ANN})
        address = west.address_of(replica)
        self.soon(lambda: west.ask(address, ANN, enter_snapshots), NOENT)
        # EFS's clients see only what they created.
        self.assertRaises(west.efs.exceptions.PolicyNotFound, west.efs.describe_file_system_policy, FileSystemId=replica)
        groups = west.efs.describe_mount_target_security_groups(MountTargetId=west.targets(replica)[0])["SecurityGroups"]
        self.assertEqual([each["GroupName"] for each in west.ec2.describe_security_groups(GroupIds=groups)["SecurityGroups"]], ["default"])

        east.unplug(source)
        west.command("replication", "sync", source)
        self.assertIn("Its source's policy applies", west.run("replication", "delete", replica).stderr)
        self.assertEqual(west.readers(replica), {ANN})
        self.assertEqual(west.ask(address, ANN, enter_snapshots), NOENT)
        west.efs.delete_file_system_policy(FileSystemId=replica)
        self.soon(lambda: west.readers(replica), {ANN, BOB})

        west.restrict(replica, west.group(STRANGER + "/32"))
        self.soon(lambda: west.ask(address, STRANGER), SECRET)
        # EFS's own action gives it the default group, where `mount-target create` would keep the former ones.
        east.efs.create_mount_target(FileSystemId=source, SubnetId=east.ec2.describe_subnets()["Subnets"][0]["SubnetId"])
        self.assertEqual(east.readers(source), {ANN, STRANGER})
        east.command("replication", "protection", source, "off")
        west.replicate(replica, "--region", east.region, "--to", source)
        east.command("replication", "delete", source)
        self.assertEqual(east.readers(source), {STRANGER})

    def test_a_failback_from_an_unmounted_replica_keeps_the_clients(self):
        east = self.east
        source = east.destination_with()  # encrypted only by default, unlike its replica
        self.assertEqual(east.ask(east.address_of(source), ANN, write), nfs.OK)
        replica = east.replicate(source)
        east.command("replication", "delete", source)
        east.replicate(replica, "--to", source)
        east.command("replication", "delete", source)
        self.assertEqual(east.readers(source), {ANN, BOB, STRANGER})

    def test_an_encrypted_source_needs_an_encrypted_destination(self):
        east = self.east
        for site, where in (east, []), (self.west, ["--region", self.west.region]):
            for stronger, weaker in ({"Encrypted": True}, {"Encrypted": False}), ({"Encrypted": True}, {}), ({}, {"Encrypted": False}):
                with self.subTest(where=where, source=stronger, destination=weaker):
                    source, destination = east.destination_with(**stronger), site.destination_with(**weaker)
                    refused = east.run("replication", "create", source, "--to", destination, "--no-wait", *where)
                    self.assertRegex(refused.stderr, "ConflictException: .*source is encrypted")
                    self.assertEqual(site.json("fs", "describe", destination)["FileSystemProtection"],
                                     {"ReplicationOverwriteProtection": "DISABLED"})

    def test_commands_take_security_groups(self):
        east = self.east
        groups = sorted(east.group() for _ in range(2))

        def groups_of(fs):
            return [east.efs.describe_mount_target_security_groups(MountTargetId=each)["SecurityGroups"] for each in east.targets(fs)]
        fs = east.json("fs", "create", "--security-group", ",".join(groups))["FileSystemId"]
        self.assertEqual(groups_of(fs), [groups] * 3)
        east.unplug(fs)
        east.command("mount-target", "create", "--security-group", groups[0], fs, "--zone", "az-a")
        self.assertEqual(groups_of(fs), [groups[:1]])
        east.command("mount-target", "create", fs, "--security-group", groups[1])
        self.assertEqual(groups_of(fs), [groups[1:]] * 3)
        for unknown in "nobody", "sg-0123456789abcdef0", "", ",":
            self.assertNotEqual(east.run("fs", "create", "typo", "--security-group", unknown).returncode, 0, unknown)
        self.assertNotIn("typo", east.command("fs", "list"))

    def test_one_command_closes_the_first_file_system(self):
        east = self.east
        first = east.efs.describe_file_systems(CreationToken="first-file-system")["FileSystems"][0]["FileSystemId"]
        self.assertEqual(east.ask("127.0.0.1", ANN, write), nfs.OK)
        self.assertEqual(east.readers(east.restore(east.back_up(first))), {ANN, BOB, STRANGER})
        with nfs.mount("127.0.0.1", east.nfs_port) as mounted:
            east.command("cluster", "set", "--first-file-system", "closed")
            self.soon(lambda: read(mounted), ACCESS)
        east.command("cluster", "set", "--throughput-limits", "off")
        self.assertEqual(east.ask("127.0.0.1", ANN), ACCESS)
        self.assertEqual(dev.nfs_null("127.0.0.1", east.nfs_port), 0, "`join` and `restart` probe this address")
        self.assertEqual(east.readers(first), {ANN, BOB, STRANGER})

        east.command("cluster", "set", "--first-file-system", "open")
        self.soon(lambda: east.ask("127.0.0.1", ANN), SECRET)


if __name__ == "__main__":
    dev.run_tests()
