#!/usr/bin/env python3
"""Mount targets with IPv6 addresses on `openefs dev`, and every access rule against both families.

usage: dual_stack_test.py OPENEFS_BINARY DualStack|InConsole.test_dual_stack|WithTerraform
"""

import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
import uuid

import botocore.auth
import botocore.awsrequest
import botocore.credentials
import dns.message
import dns.query

import browser
import dev
import nfs
import nfs_client
import own_network
import terraform_test
import tools
from own_network import ip
from waiting import wait_for

CLIENT4, CLIENT6 = "127.99.0.1", "fd00:c::1"
NET4, NET6, OTHER4, OTHER6 = "127.99.0.0/16", "fd00:c::/64", "10.9.0.0/16", "fd00:9::/64"
RANGES = {"az-a": "fd00:a:1::100/120", "az-b": "fd00:a:2::/64", "az-c": "fd00:a:3::100/120"}
ALLOW = {"Effect": "Allow", "Principal": "*", "Action": "elasticfilesystem:Client*"}


def on_address(effect, operator, *ranges):
    return {**ALLOW, "Effect": effect, "Condition": {operator: {"aws:SourceIp": ranges}}}


# The kind of rule, what it names, and the families whose client it admits.
RULES = [
    ("group", ["0.0.0.0/0"], "4"),
    ("group", ["::/0"], "6"),
    ("group", [NET4, NET6], "46"),
    ("group", [OTHER4, OTHER6], ""),
    ("group", ["::ffff:127.99.0.0/112"], "4"),
    ("members", ["0.0.0.0/0"], "4"),
    ("members", [CLIENT6], "6"),
    ("allow", ["0.0.0.0/0"], "4"),
    ("allow", ["FD00:c:0::1"], "6"),
    ("allow", [NET4, "::/0"], "46"),
    ("policy", [ALLOW], "46"),
    ("policy", [on_address("Allow", "IpAddress", "0.0.0.0/0")], "4"),
    ("policy", [on_address("Allow", "IpAddress", "::/0")], "6"),
    ("policy", [on_address("Allow", "IpAddress", NET4, NET6)], "46"),
    ("policy", [on_address("Allow", "NotIpAddress", OTHER4)], "4"),
    ("policy", [on_address("Allow", "NotIpAddress", OTHER4, OTHER6)], "46"),
    ("policy", [on_address("Allow", "NotIpAddress", OTHER4), on_address("Allow", "IpAddress", OTHER6)], "4"),
    ("policy", [ALLOW, on_address("Deny", "IpAddress", NET4)], ""),
    ("policy", [ALLOW, on_address("Deny", "IpAddress", OTHER4)], "4"),
    ("policy", [ALLOW, on_address("Deny", "IpAddress", OTHER4), on_address("Deny", "IpAddress", OTHER6)], "46"),
    ("policy", [ALLOW, on_address("Deny", "IpAddress", "::/0")], "4"),
    ("policy", [ALLOW, on_address("Deny", "NotIpAddress", NET4)], "4"),
    ("policy", [ALLOW, on_address("Deny", "NotIpAddress", NET6)], "6"),
    ("copy", ["0.0.0.0/0"], "4"),
    ("copy", ["::/0"], "6"),
    ("copy", ["0.0.0.0/0", NET6], "46"),
    ("copy", ["0.0.0.0/0", OTHER6], "4"),
    ("replica", ["0.0.0.0/0"], "4"),
    ("replica", [OTHER4, "::/0"], "6"),
]


class Cluster(dev.Dev):
    def __init__(self, *options):
        super().__init__(*options)
        self.command("cluster", "add-subnet", *(f"{zone}={cidr}" for zone, cidr in RANGES.items()))
        self.efs, self.ec2 = self.client("efs"), self.client("ec2")
        self.subnets = wait_for(self.dual_stack_subnets, "the API knows the ranges")

    def dual_stack_subnets(self):
        subnets = self.ec2.describe_subnets()["Subnets"]
        return all(each.get("Ipv6CidrBlockAssociationSet") for each in subnets) and {each["AvailabilityZone"]: each for each in subnets}

    def command(self, *words):
        done = self.run(*words)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def json(self, *words):
        return json.loads(self.command(*words, "--json"))

    def create_target(self, **members):
        """Debian's boto3 does not know the members of IPv6."""
        request = botocore.awsrequest.AWSRequest("POST", self.environment["AWS_ENDPOINT_URL"] + "/2015-02-01/mount-targets",
                                                 data=json.dumps({"SubnetId": self.subnets["az-a"]["SubnetId"], **members}).encode(),
                                                 headers={"Content-Type": "application/json"})
        key = botocore.credentials.Credentials(self.environment["AWS_ACCESS_KEY_ID"], self.environment["AWS_SECRET_ACCESS_KEY"])
        botocore.auth.SigV4Auth(key, "elasticfilesystem", "us-east-1").add_auth(request)
        try:
            with urllib.request.urlopen(urllib.request.Request(request.url, request.data, dict(request.headers))) as reply:
                return json.load(reply)
        except urllib.error.HTTPError as error:
            return json.load(error)

    def available(self, fs):
        def look():
            targets = self.json("mount-target", "list", fs)
            return all(each["LifeCycleState"] == "available" for each in targets) and targets
        return wait_for(look, "the mount targets are available")

    def dual_stack(self, fs):
        self.command("mount-target", "create", fs, "--zone", "az-a", "--address-type", "dual-stack")
        return self.available(fs)[0]

    def group(self, *blocks, **source):
        group = self.ec2.create_security_group(GroupName=uuid.uuid4().hex, Description="test")["GroupId"]
        if blocks or source:
            self.ec2.authorize_security_group_ingress(GroupId=group, IpPermissions=[{
                "IpProtocol": "tcp", "FromPort": 2049, "ToPort": 2049, **source,
                "IpRanges": [{"CidrIp": block} for block in blocks if ":" not in block],
                "Ipv6Ranges": [{"CidrIpv6": block} for block in blocks if ":" in block]}])
        return group

    def admits(self, address, source):
        try:
            with nfs.Client(address, self.nfs_port, source) as client:
                return client.look() == nfs.OK
        except ConnectionError:  # a security group
            return False
        except AssertionError as refusal:
            assert refusal.args == (nfs_client.ACCESS,), refusal
            return False

    def families(self, target):
        return "4" * self.admits(target["IpAddress"], CLIENT4) + "6" * self.admits(target["Ipv6Address"], CLIENT6)


class DualStack(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        # At the wildcard, every IPv4 client arrives with a mapped address.
        cls.dev = Cluster("--listen", "::", "--dns-port", "53")
        cls.addClassCleanup(cls.dev.stop)

    def new(self, *options):
        return self.dev.json("fs", "create", "--no-mount-targets", *options)["FileSystemId"]

    def soon(self, target, families):
        wait_for(lambda: self.dev.families(target) == families, f"it admits the families '{families}'", 30)

    def set_groups(self, target, *groups):
        self.dev.efs.modify_mount_target_security_groups(MountTargetId=target["MountTargetId"], SecurityGroups=groups)

    def apply(self, kind, rule, target):
        """Returns the mount target that obeys the rule."""
        fs = target["FileSystemId"]
        if kind == "group":
            self.set_groups(target, self.dev.group(*rule))
        elif kind == "members":
            members = self.dev.group()
            self.dev.command("security-group", "members", members, "--set", ",".join(rule))
            self.set_groups(target, self.dev.group(UserIdGroupPairs=[{"GroupId": members}]))
        elif kind == "policy":
            self.dev.efs.put_file_system_policy(FileSystemId=fs, Policy=json.dumps({"Statement": rule}))
        else:
            self.dev.command("fs", "update", fs, "--allow", ",".join(rule))
        if kind == "copy":
            return self.dev.dual_stack(self.new("--from", fs))
        if kind == "replica":
            replica = self.dev.json("replication", "create", fs)["Destinations"][0]["FileSystemId"]
            wait_for(lambda: any(each["Destinations"][0].get("LastReplicatedTimestamp") for each in self.dev.json("replication", "list")
                                 if each["SourceFileSystemId"] == fs), "the first sync")
            return self.dev.dual_stack(replica)
        return target

    def test_each_access_rule_against_both_families(self):
        targets = [self.dev.dual_stack(self.new()) for _ in RULES]
        for target in targets:
            self.soon(target, "46")
        targets = [self.apply(kind, rule, target) for (kind, rule, _), target in zip(RULES, targets)]
        # Front-ends learn of changes in their order, so all rules hold once this one does.
        last = self.dev.dual_stack(self.new())
        self.soon(last, "46")
        self.assertEqual([(kind, rule, self.dev.families(target)) for (kind, rule, _), target in zip(RULES, targets)], RULES)

    def test_a_default_group_that_was_edited_stays_closed_to_ipv6(self):
        for account, is_edited in ("111122223333", True), ("444455556666", False):
            key = dict(re.findall(r"(AWS_\w+)=(\S+)", self.dev.command("access", "create", "owner", "--account", account)))
            efs, ec2 = (self.dev.client(service, **{name.lower(): key[name] for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")})
                        for service in ("efs", "ec2"))
            group, = ec2.describe_security_groups()["SecurityGroups"]
            self.assertEqual(group["IpPermissions"][0]["Ipv6Ranges"], [])
            if is_edited:
                ec2.revoke_security_group_ingress(GroupId=group["GroupId"], IpPermissions=group["IpPermissions"])
                ec2.authorize_security_group_ingress(GroupId=group["GroupId"], IpProtocol="-1", CidrIp=NET4)

            def create():
                fs = efs.create_file_system()["FileSystemId"]
                wait_for(lambda: efs.describe_file_systems(FileSystemId=fs)["FileSystems"][0]["LifeCycleState"] == "available", fs)
                return self.dev.json("mount-target", "create", fs, "--address-type", "dual-stack", "--account", account)[0]
            self.soon(create(), "4" if is_edited else "46")
            if not is_edited:
                ec2.revoke_security_group_ingress(GroupId=group["GroupId"],
                                                  IpPermissions=[{"IpProtocol": "-1", "Ipv6Ranges": [{"CidrIpv6": "::/0"}]}])
                self.soon(create(), "4")

    def test_the_summary_and_status_tell_of_each_family(self):
        fs = self.new("--allow", NET4)
        created = self.dev.run("mount-target", "create", fs, "--address-type", "dual-stack")
        self.assertIn("Its IPv6 addresses admit nobody.", created.stderr)
        self.assertRegex(created.stdout, r"az-a  mount -t nfs4 -o vers=4.2,proto=tcp6,\S+ '\[fd00:a:1::1[0-9a-f]{2}\]:/' /mnt/efs/")
        self.assertEqual(len(created.stdout.splitlines()), 6)
        self.assertIn(f"Clients in {NET6}, 127.0.0.0/8 can mount it and write, also as root.\n",
                      self.dev.run("fs", "update", fs, "--allow", "0.0.0.0/0," + NET6).stdout)
        self.assertIn("would admit all of fc00::/6", self.dev.run("fs", "update", fs, "--allow", "fd00:c::/6").stderr)

    def test_the_api_takes_and_refuses_addresses(self):
        fs = self.new()
        for members, words in [({"Ipv6Address": "fd00:a:1::150"}, "does not fit the IpAddressType IPV4_ONLY"),
                               ({"IpAddressType": "IPV6_ONLY", "IpAddress": "127.1.2.3"}, "does not fit the IpAddressType IPV6_ONLY"),
                               *(({"IpAddressType": "DUAL_STACK", "Ipv6Address": wrong}, "from fd00:a:1::104 to fd00:a:1::1fe")
                                 for wrong in ("fd00:a:1::101", "fd00:a:2::150", "nonsense", "127.1.2.3", "fd00:a:1::150/128"))]:
            self.assertIn(words, self.dev.create_target(FileSystemId=fs, **members).get("Message", ""), members)
        subnet = self.dev.subnets["az-b"]["SubnetId"]
        target = self.dev.create_target(FileSystemId=fs, SubnetId=subnet, IpAddressType="IPV6_ONLY", Ipv6Address="FD00:A:2:0:AB::0150")
        self.assertEqual((target["Ipv6Address"], target.get("IpAddress")), ("fd00:a:2:0:ab::150", None))
        self.assertEqual(self.dev.create_target(FileSystemId=self.new(), SubnetId=subnet, IpAddressType="DUAL_STACK",
                                                Ipv6Address="fd00:a:2:0:ab::150")["ErrorCode"], "IpAddressInUse")
        interface, = self.dev.ec2.describe_network_interfaces(NetworkInterfaceIds=[target["NetworkInterfaceId"]])["NetworkInterfaces"]
        self.assertEqual((interface["Ipv6Addresses"], interface.get("PrivateIpAddress")), ([{"Ipv6Address": target["Ipv6Address"]}], None))
        self.assertNotIn("Ipv6Address", self.dev.create_target(FileSystemId=fs))

        # The next owner of the address waits for it, also if its other address was never used.
        self.dev.available(fs)
        self.dev.efs.delete_mount_target(MountTargetId=target["MountTargetId"])
        heir = self.dev.create_target(FileSystemId=self.new(), SubnetId=subnet, IpAddressType="DUAL_STACK", Ipv6Address=target["Ipv6Address"])
        self.soon(self.dev.dual_stack(self.new()), "46")
        self.assertEqual(self.dev.families(heir), "")
        self.dev.command("fsck")

    def test_names_certificates_and_audit_records(self):
        fs = self.new()
        self.dev.command("fs", "audit", fs, "--enable")
        target = self.dev.dual_stack(fs)
        self.dev.command("mount-target", "create", fs, "--zone", "az-b", "--address-type", "ipv6")
        self.dev.command("mount-target", "create", fs, "--zone", "az-c")
        targets = {each["AvailabilityZoneName"]: each for each in self.dev.available(fs)}
        self.soon(self.dev.dual_stack(self.new()), "46")
        for zone, each in targets.items():
            for kind, member in ("A", "IpAddress"), ("AAAA", "Ipv6Address"):
                answer = dns.query.udp(dns.message.make_query(f"{zone}.{fs}.efs.us-east-1.amazonaws.com.", kind), CLIENT6, timeout=30)
                self.assertEqual((answer.rcode(), [record.address for records in answer.answer for record in records]),
                                 (0, [each[member]] if member in each else []))

        # RFC 9289: the probe, and then a certificate for the address.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # Python does not know the purpose of RPC
        context.set_alpn_protocols(["sunrpc"])
        with socket.create_connection((target["Ipv6Address"], self.dev.nfs_port), timeout=30) as plain:
            plain.sendall(struct.pack(">11I", 1 << 31 | 40, 1, 0, 2, 100003, 4, 0, 7, 0, 0, 0))
            self.assertIn(b"STARTTLS", plain.recv(100))
            with context.wrap_socket(plain) as secure:
                certificate = ssl.DER_cert_to_PEM_cert(secure.getpeercert(binary_form=True))
        authority = pathlib.Path(self.dev.directory, "ca.pem")
        authority.write_text(self.dev.command("fs", "ca"))
        subprocess.run(["openssl", "verify", "-CAfile", authority, "-purpose", "any", "-verify_ip", target["Ipv6Address"]],
                       input=certificate, text=True, stdout=subprocess.DEVNULL, check=True)

        for member, source in ("IpAddress", CLIENT4), ("Ipv6Address", CLIENT6):
            with nfs.mount(target[member], self.dev.nfs_port, source) as client:
                self.assertEqual(client.mkdir(member.encode()), nfs.OK)
            self.assertRegex(self.dev.command("fs", "audit", fs, "--path", "/" + member), rf"\s{source}\s")

    def test_replacing_one_range_keeps_the_other_address(self):
        cluster = Cluster()
        self.addCleanup(cluster.stop)
        fs = cluster.json("fs", "create", "--no-mount-targets")["FileSystemId"]
        before = cluster.dual_stack(fs)
        self.assertIn("--replace", cluster.run("cluster", "add-subnet", "az-a=fd00:a:4::100/120").stderr)
        self.assertIn("overlaps", cluster.run("cluster", "add-subnet", "az-a=fd00:a:2::1:0/112", "--replace").stderr)
        self.assertIn("global or unique local", cluster.run("cluster", "add-subnet", "az-a=fe80::100/120", "--replace").stderr)
        cluster.command("cluster", "add-subnet", "az-a=fd00:a:4::100/120", "--replace")
        after, = cluster.available(fs)
        self.assertEqual((after["IpAddress"], after["Ipv6Address"][:11]), (before["IpAddress"], "fd00:a:4::1"))
        wait_for(lambda: cluster.families(after) == "46", "both addresses serve")
        cluster.command("cluster", "add-subnet", "az-a=fd00:a:5::100/120", "az-a=127.77.0.0/24", "--replace")
        cluster.restart(lambda: None)
        after, = cluster.available(fs)
        self.assertEqual((after["IpAddress"][:9], after["Ipv6Address"][:11]), ("127.77.0.", "fd00:a:5::1"))
        wait_for(lambda: cluster.families(after) == "46", "both addresses serve")
        cluster.command("fsck")


class InConsole(browser.BrowserTest):
    def test_dual_stack(self):
        self.dev.run("cluster", "add-subnet", *(f"{zone}={cidr}" for zone, cidr in RANGES.items())).check_returncode()
        ec2 = self.dev.client("ec2")
        wait_for(lambda: all(each.get("Ipv6CidrBlockAssociationSet") for each in ec2.describe_subnets()["Subnets"]), "the API knows the ranges")
        self.sign_in()
        self.press("Create file system")
        self.see("Addresses", "dialog")
        self.type("both")
        self.choose("address-type", "Dual-stack")
        self.submit()
        for shown in "proto=tcp,", "proto=tcp6,", "'[fd00:a:3::1":
            self.see(shown, ".zone-line")
        targets = {each["AvailabilityZoneName"]: each for each in json.loads(self.dev.run("mount-target", "list", "both", "--json").stdout)}
        self.fill_in(f"Delete the mount target {targets['az-b']['IpAddress']}")
        self.open_dialog("Add a mount target in az-b")
        self.choose("address-type", "IPv6 only")
        self.submit()
        wait_for(lambda: "'[fd00:a:2::" in self.command_in("az-b"), "the only command is for IPv6")
        self.open_tab("Security groups")
        self.see(f"{targets['az-a']['IpAddress']}, {targets['az-a']['Ipv6Address']}")


class WithTerraform(terraform_test.TerraformTest):
    test_apply_plan_destroy = None

    @classmethod
    def setUpClass(cls):
        cls.dev = Cluster()
        cls.directory = tempfile.mkdtemp(prefix="openefs-terraform-")
        shutil.copy(pathlib.Path(__file__).parent / "terraform" / "dual_stack" / "main.tf", cls.directory)

    def test_a_second_apply_changes_nothing(self):
        ready = self.terraform("init", "-input=false", *terraform_test.plugin_options())
        self.assertEqual(ready.returncode, 0, ready.stdout + ready.stderr)
        for summary in "5 added, 0 changed, 0 destroyed", "0 added, 0 changed, 0 destroyed":
            applied = self.terraform("apply", "-auto-approve", "-input=false")
            self.assertIn(summary, applied.stdout, applied.stderr)
        targets = json.loads(self.terraform("output", "-json", "targets").stdout)
        self.assertEqual([each["ip_address_type"] for each in targets.values()], ["DUAL_STACK", "DUAL_STACK", "IPV6_ONLY"])
        self.assertEqual(targets["az-a"]["ipv6_address"], "fd00:a:1::164")
        for each in targets.values():
            self.assertTrue(self.dev.admits(each["ipv6_address"], CLIENT6))
            self.assertTrue(not each["ip_address"] or self.dev.admits(each["ip_address"], CLIENT4))
        destroyed = self.terraform("destroy", "-auto-approve", "-input=false")
        self.assertEqual(destroyed.returncode, 0, destroyed.stdout + destroyed.stderr)


if __name__ == "__main__":
    if "WithTerraform" in sys.argv:  # before the network is gone
        pinned = tools.directory_of("terraform") or dev.skip("install micromamba to have Terraform installed from conda-forge")
        os.environ["PATH"] = pinned + "/bin" + os.pathsep + os.environ["PATH"]
        terraform_test.PLUGIN_ROOTS = [pinned + "/plugins"]
    os.environ["no_proxy"] = "127.0.0.1,localhost"
    own_network.enter()
    ip(f"address add {CLIENT6}/64 dev lo")
    # Static addresses, as in docs/operators/installation.md.
    ip("route add local fd00:a::/32 dev lo")
    subprocess.run(["sysctl", "-q", "net.ipv6.ip_nonlocal_bind=1"], check=True)
    dev.run_tests()
