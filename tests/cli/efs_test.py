#!/usr/bin/env python3
"""What `openefs dev` does with the requests of boto3: mount targets answer, wrong keys do not, and its own commands
change the same things. efs_actions_test.py and efs_errors_test.py have the whole API.

usage: efs_test.py OPENEFS_BINARY
"""

import json
import pathlib
import struct
import subprocess
import tempfile
import unittest

import dev

try:
    from botocore.exceptions import ClientError
except ImportError:
    dev.skip("python3-boto3 is not installed")


class EfsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.efs = cls.dev.client("efs")
        cls.ec2 = cls.dev.client("ec2")

    @classmethod
    def tearDownClass(cls):
        cls.dev.stop()

    def create(self, token):
        fs = self.efs.create_file_system(CreationToken=token)["FileSystemId"]
        dev.wait(lambda: self.efs.describe_file_systems(FileSystemId=fs)["FileSystems"][0]["LifeCycleState"] == "available")
        return fs

    def gone(self, fs):
        def look():
            try:
                self.efs.describe_file_systems(FileSystemId=fs)
            except self.efs.exceptions.FileSystemNotFound:
                return True
            return False
        return dev.wait(look)

    def test_mount_targets_serve(self):
        fs = self.create("mounted")
        subnets = self.ec2.describe_subnets()["Subnets"]
        self.assertEqual(len(subnets), 3)
        targets = [self.efs.create_mount_target(FileSystemId=fs, SubnetId=subnet["SubnetId"]) for subnet in subnets]
        for target in targets:
            one = {"MountTargetId": target["MountTargetId"]}
            dev.wait(lambda: self.efs.describe_mount_targets(**one)["MountTargets"][0]["LifeCycleState"] == "available")
            self.assertEqual(dev.nfs_null(target["IpAddress"], self.dev.nfs_port), 0)
        for target in targets:
            self.efs.delete_mount_target(MountTargetId=target["MountTargetId"])
        self.efs.delete_file_system(FileSystemId=fs)
        self.gone(fs)
        def silent():
            try:
                return dev.nfs_null(targets[0]["IpAddress"], self.dev.nfs_port) != 0
            except (OSError, struct.error):
                return True
        dev.wait(silent)

    def file_with(self, content):
        path = pathlib.Path(self.dev.directory, "input")
        path.write_bytes(content)
        return str(path)

    def refused(self, cause, *command):
        done = self.dev.run(*command)
        self.assertEqual((done.returncode, done.stdout), (1, ""), command)
        self.assertIn(cause, done.stderr)

    def test_an_empty_restriction_is_refused(self):
        for content in b"", b"\n", b"\xef\xbb\xbf", b"\xff\xfe":
            self.refused("the policy is empty", "access", "create", "nobody", "--policy", self.file_with(content))
        self.refused("--policy", "access", "create", "nobody", "--policy", "")
        self.assertNotIn("nobody", self.dev.run("access", "list").stdout)
        fs = self.create("restricted")
        self.refused("--access-point", "mount-target", "create", fs, "--access-point", "")
        self.refused("--user", "access-point", "create", fs, "--user", "")
        self.refused("--user", "access-point", "create", fs, "--user", ",")
        self.refused("Path", "access-point", "create", fs, "--path", "")
        self.refused("--kms-key", "fs", "create", "--kms-key", "")

    def test_files_in_any_encoding(self):
        policy = json.dumps({"Statement": {"Sid": "é𝄞", "Effect": "Deny", "Action": "*", "Resource": "*"}},
                            indent=1, ensure_ascii=False)
        for encoding, end in ("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("utf-16-be", "\n"), ("utf-32", "\r"):
            path = self.file_with(policy.replace("\n", end).encode(encoding))
            made = self.dev.run("access", "create", "apps/web", "--role", "--policy", path)
            self.assertEqual(made.returncode, 0, made.stderr)
            key = {name.lower(): value for name, value in (word.split("=", 1) for word in made.stdout.split()[1:])}
            with self.assertRaisesRegex(ClientError, ":role/apps/web .*é𝄞"):
                self.dev.client("efs", **key).describe_file_systems()
            path = self.file_with(f"# note{end}az: a{end}log_level: a: b{end}".encode(encoding))
            started = subprocess.run([dev.OPENEFS, "control", "--config", path], capture_output=True, text=True)
            self.assertIn(":3: not YAML: column 13: ", started.stderr)
        self.assertIn(":assumed-role/web/", self.dev.client("sts", **key).get_caller_identity()["Arn"])
        self.refused("invalid UTF-16", "access", "create", "cut", "--policy", self.file_with(policy.encode("utf-16")[:-1]))

    def test_a_source_group_admits_its_members(self):
        nfs, web = (self.ec2.create_security_group(GroupName=name, Description="d")["GroupId"] for name in ("nfs", "web"))
        self.ec2.authorize_security_group_ingress(GroupId=nfs, IpPermissions=[
            {"IpProtocol": "tcp", "FromPort": 2049, "ToPort": 2049, "UserIdGroupPairs": [{"GroupId": web}]}])
        fs = self.create("grouped")
        target = self.efs.create_mount_target(FileSystemId=fs, SecurityGroups=[nfs],
                                              SubnetId=self.ec2.describe_subnets()["Subnets"][0]["SubnetId"])
        dev.wait(lambda: self.efs.describe_mount_targets(FileSystemId=fs)["MountTargets"][0]["LifeCycleState"] == "available")

        def admitted():
            try:
                return dev.nfs_null(target["IpAddress"], self.dev.nfs_port) == 0
            except (OSError, struct.error):
                return False
        self.assertFalse(admitted())
        dev.wait(lambda: not admitted() and f"{web} has no members" in pathlib.Path(self.dev.log.name).read_text())
        members = ("security-group", "members", "web")
        self.refused("CIDR block", *members, "--set", "10.0.0.0/33")
        self.dev.run(*members, "--set", "192.0.2.1,127.0.0.0/8")
        self.assertEqual(self.dev.run(*members).stdout, "192.0.2.1\n127.0.0.0/8\n")
        dev.wait(admitted)
        self.dev.run(*members, "--set", "192.0.2.1")
        dev.wait(lambda: not admitted())
        self.assertEqual(json.loads(self.dev.run(*members, "--clear", "--json").stdout), {"Members": []})

    def test_wrong_credentials(self):
        stranger = self.dev.client("efs", aws_secret_access_key="wrong")
        with self.assertRaises(ClientError) as caught:
            stranger.describe_file_systems()
        self.assertEqual(caught.exception.response["ResponseMetadata"]["HTTPStatusCode"], 403)

    def test_names_that_are_not_utf8(self):
        name = b"j\xf6rg"
        for command in (("access", "create", name), ("fs", "create", name), ("cluster", "join", "token", "--az", name)):
            with self.subTest(command):
                done = self.dev.run(*command)
                self.assertEqual(done.returncode, 1)
                self.assertRegex(done.stderr, r"j\\xf6rg.* valid UTF-8")

    def test_text_cannot_control_the_terminal(self):
        name, escaped = "j\u00f6rg\u202e\u009b", "j\u00f6rg\\u202e\\u009b"
        fs = self.create("escaped")
        self.addCleanup(self.efs.delete_file_system, FileSystemId=fs)
        self.efs.tag_resource(ResourceId=fs, Tags=[{"Key": "Name", "Value": name}])
        self.dev.run("access", "create", name)
        for command in (("fs", "list"), ("fs", "list", "--json"), ("fs", "describe", fs), ("access", "list"),
                        ("fs", "describe", name + "\x1b"), ("fs", "list", name + "\x1b"), ("access", "create", name + "\x1b")):
            with self.subTest(command):
                done = self.dev.run(*command)
                self.assertIn(escaped, done.stdout + done.stderr)
                self.assertNotRegex(done.stdout + done.stderr, "[\x1b\u202e\u009b]")
        self.assertEqual(json.loads(self.dev.run("fs", "describe", fs, "--json").stdout)["Name"], name)

    def test_text_that_xml_forbids_breaks_no_listing(self):
        group = self.ec2.create_security_group(GroupName="xml", Description="xml")["GroupId"]
        self.addCleanup(self.ec2.delete_security_group, GroupId=group)
        self.ec2.create_tags(Resources=[group], Tags=[{"Key": "a", "Value": "\uffff"}])
        tags = {each["GroupId"]: each.get("Tags") for each in self.ec2.describe_security_groups()["SecurityGroups"]}
        self.assertEqual(tags[group], [{"Key": "a", "Value": "\ufffd"}])

    def test_who_am_i(self):
        self.assertRegex(self.dev.client("sts").get_caller_identity()["Account"], "^[0-9]{12}$")

    def test_own_commands(self):
        created = self.dev.run("fs", "create", "made by hand")
        self.assertEqual(created.returncode, 0, created.stderr)
        fs, *mounts = created.stdout.splitlines()
        self.assertEqual(len(mounts), 3)
        for line in mounts:
            self.assertIn("mount -t nfs4 ", line)
        self.assertIn("made by hand", self.dev.run("fs", "list").stdout)
        self.assertIn(fs, self.dev.run("fs", "describe", "made by hand").stdout)
        self.assertEqual(self.dev.run("fs", "update", fs, "--name", "other").returncode, 0)
        self.assertEqual(len(json.loads(self.dev.run("mount-target", "list", "other", "--json").stdout)), 3)
        point = self.efs.create_access_point(FileSystemId=fs, ClientToken="own", PosixUser={"Uid": 7, "Gid": 7})["AccessPointId"]
        own = self.dev.run("mount-target", "create", "other", "--access-point", point)
        self.assertEqual((own.returncode, own.stdout.count(point)), (0, 3), own.stderr)
        self.assertEqual(self.dev.run("mount-target", "list", "other").stdout.count(point), 3)
        refused = self.dev.run("access-point", "delete", point)
        self.assertIn("mount targets of its own (3)", refused.stderr)
        refused = self.dev.run("fs", "delete", "other")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("mount targets", refused.stderr)
        self.assertEqual(self.dev.run("fs", "delete", "other", "--mounted").returncode, 0)
        self.gone(fs)
        made = self.dev.run("access", "create", "reader")
        self.assertIn("AWS_SECRET_ACCESS_KEY=", made.stdout)
        self.assertEqual(self.dev.run("access", "create", "reader", "--once").stdout, made.stdout)
        self.assertIn("reader", self.dev.run("access", "list").stdout)

    def test_once_compares_policies_and_not_their_layout(self):
        def key_with(action, **layout):
            path = pathlib.Path(self.dev.directory, "once.json")
            path.write_text(json.dumps({"Statement": {"Resource": "*", "Effect": "Allow", "Action": action}}, **layout))
            made = self.dev.run("access", "create", "deployer", "--once", "--policy", str(path))
            self.assertEqual(made.returncode, 0, made.stderr)
            return made.stdout

        first = key_with("elasticfilesystem:Describe*")
        self.assertEqual(key_with("elasticfilesystem:Describe*", indent=2, sort_keys=True), first)
        self.assertNotEqual(key_with("elasticfilesystem:*"), first)


class OtherAddressesTest(unittest.TestCase):
    """As in a container: all addresses of the machine, a range of them for mount targets, a key that others know."""

    def test_addresses_and_key(self):
        running = dev.Dev("--listen", "0.0.0.0", "--subnet", "127.200.0.0/20", OPENEFS_ACCESS_KEY_ID="our-tests_1",
                          OPENEFS_SECRET_ACCESS_KEY="known-to-all")
        self.addCleanup(running.stop)
        self.assertIn(" 127.0.0.1:/ ", running.mount_line)
        self.assertEqual(running.environment["AWS_ACCESS_KEY_ID"], "our-tests_1")
        efs = running.client("efs", aws_secret_access_key="known-to-all")
        self.assertEqual(efs.describe_file_systems()["FileSystems"][0]["LifeCycleState"], "available")
        created = running.run("fs", "create", "web")
        self.assertEqual(created.returncode, 0, created.stderr)
        targets = efs.describe_mount_targets(FileSystemId=created.stdout.split()[0])["MountTargets"]
        addresses = [target["IpAddress"] for target in targets]
        # Each zone has a quarter of the range; the fourth is nobody's.
        self.assertEqual({int(address.split(".")[2]) // 4 for address in addresses}, {0, 1, 2}, addresses)
        for address in [*addresses, "127.0.0.1"]:
            self.assertEqual(dev.nfs_null(address, running.nfs_port), 0)
        # It waits for a mount target, so nothing else is there.
        with self.assertRaises((OSError, struct.error)):
            dev.nfs_null("127.200.1.0" if "127.200.1.0" not in addresses else "127.200.1.1", running.nfs_port)

    def test_options_that_make_no_sense(self):
        for options, said in ((["--subnet", "127.200.0.0"], "not an IPv4 CIDR block"),
                              (["--subnet", "127.200.0.0/29"], "too few addresses"),
                              (["--access-key-id", "a/b", "--secret-access-key", "c"], "letters, digits"),
                              (["--access-key-id", "a"], "--secret-access-key")):
            with tempfile.TemporaryDirectory(prefix="openefs-test-") as directory:
                refused = subprocess.run(
                    [dev.OPENEFS, "dev", "--data-dir", directory + "/data", "--metrics-listen", "",
                     "--api-listen", f"127.0.0.1:{dev.free_port()}", *options],
                    capture_output=True, text=True, timeout=dev.PATIENCE_S)
                self.assertNotEqual(refused.returncode, 0)
                self.assertIn(said, refused.stderr)


if __name__ == "__main__":
    dev.run_tests()
