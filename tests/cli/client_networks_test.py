#!/usr/bin/env python3
"""The client networks of `openefs dev` on a host with private and public networks, and what happens to connected clients when
their right ends. tests/runbooks/closed_test.py has every way to make a file system, with a router and Linux.

usage: client_networks_test.py OPENEFS_BINARY
"""

import json
import pathlib
import ssl
import subprocess
import sys
import unittest

import dev
import dual_stack_test
import nfs
import nfs_client
import own_network
from waiting import wait_for

CERTIFICATE_TOOL = pathlib.Path(__file__).resolve().parents[1] / "guest/tools/efs_certificate.py"
HOST, OWN = "10.77.0.1", ["10.77.0.0/24", "fd00:77::/64"]
CLIENTS = {
    "neighbour": ("10.77.0.9", "fd00:77::9"),
    "public neighbour": ("198.51.100.9", "2001:db8:1::9"),
    "other private": ("10.99.0.7", "fd00:99::7"),
    "stranger": ("203.0.113.7", "2001:db8:bad::7"),
}


class ClientNetworks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dual_stack_test.Cluster("--listen", "::", "--subnet", "10.77.8.0/22")
        cls.addClassCleanup(cls.dev.stop)

    def setUp(self):
        self.name_networks("hosts")

    def name_networks(self, networks):
        """Once the hosts' networks were left out, the front-end reports them anew."""
        def look():
            said = self.dev.command("cluster", "set", "--client-networks", networks)
            return "so far" not in said and said
        return wait_for(look, "the front-end has reported its networks", 30)

    def new(self, *options):
        return self.dev.dual_stack(self.dev.json("fs", "create", "--no-mount-targets", *options)["FileSystemId"])

    def expect(self, target, *names):
        """Exactly these get in, in both families."""
        wanted = {(name, source) for name in names for source in CLIENTS[name]}

        def admitted():
            return {(name, source) for name, sources in CLIENTS.items()
                    for address, source in zip((target["IpAddress"], target["Ipv6Address"]), sources) if self.dev.admits(address, source)}
        wait_for(lambda: admitted() == wanted, f"it admits only {names}", 30)

    def connect(self, target, name):
        clients = [self.enterContext(nfs.mount(address, self.dev.nfs_port, source))
                   for address, source in zip((target["IpAddress"], target["Ipv6Address"]), CLIENTS[name])]
        self.assertEqual([client.look() for client in clients], [nfs.OK] * 2)
        return clients

    def await_cut_off(self, clients):
        def is_cut_off(client):
            try:
                return client.look() != nfs.OK
            except ConnectionError:
                return True
        for client in clients:
            wait_for(lambda: is_cut_off(client), "the connection ends", 30)

    def test_only_named_networks_join_the_hosts_own(self):
        target, first = self.new(), {"IpAddress": HOST, "Ipv6Address": "fd00:77::1"}
        for each in target, first:
            self.expect(each, "neighbour")
        self.assertIn("Clients in 10.77.0.0/24, fd00:77::/64 can mount it", self.dev.command("fs", "describe", target["FileSystemId"]))
        self.assertIn("client networks: 203.0.113.0/24, 2001:db8:bad::/48, 10.77.0.0/24, fd00:77::/64\n",
                      self.name_networks("hosts,203.0.113.7/24,2001:db8:bad::/48"))
        for each in target, first:
            self.expect(each, "neighbour", "stranger")
        self.name_networks("10.99.0.0/16, fd00:99::/32")
        self.expect(target, "other private")
        for wrong in "", "host", "10.0.0.0/2", "10.0.0.0/33", "hosts,nowhere", ",".join(f"10.{n}.0.0/16" for n in range(201)):
            self.assertEqual(self.dev.run("cluster", "set", "--client-networks", wrong).returncode, 1, wrong)
        self.expect(target, "other private")

    def test_a_rule_admits_what_it_names_and_so_does_a_copy(self):
        target = self.new("--allow", "0.0.0.0/0,::/0")
        self.expect(target, "neighbour")
        fs = target["FileSystemId"]
        self.assertIn("Clients in 10.99.0.7/32, fd00:99::7/128, 10.77.0.0/24, fd00:77::/64 can",
                      self.dev.command("fs", "update", fs, "--allow", ",".join(["0.0.0.0/0", "::/0", *CLIENTS["other private"]])))
        self.name_networks(",".join(["hosts", *CLIENTS["stranger"]]))
        copy = self.new("--from", fs)
        self.expect(copy, "neighbour", "other private", "stranger")
        self.name_networks("hosts")
        for each in target, copy:
            self.expect(each, "neighbour", "other private")
            self.assertIn("Clients in 10.99.0.7/32, fd00:99::7/128, 10.77.0.0/24, fd00:77::/64 can", self.dev.command("fs", "describe", each["FileSystemId"]))

    def test_rules_for_the_vpc_and_the_subnet_admit_its_clients(self):
        vpc, = self.dev.ec2.describe_vpcs()["Vpcs"]
        subnet, = self.dev.ec2.describe_subnets(SubnetIds=[self.dev.subnets["az-a"]["SubnetId"]])["Subnets"]
        self.assertIn({"Key": "openefs:mount-target-ipv6-range", "Value": dual_stack_test.RANGES["az-a"]}, subnet["Tags"])
        self.assertEqual([each["CidrBlock"] for each in vpc["CidrBlockAssociationSet"]], OWN[:1])
        for of in vpc, subnet:
            ranges, target = [of["CidrBlock"], of["Ipv6CidrBlockAssociationSet"][0]["Ipv6CidrBlock"]], self.new()
            self.assertEqual(ranges, OWN)
            self.dev.efs.modify_mount_target_security_groups(MountTargetId=target["MountTargetId"], SecurityGroups=[self.dev.group(*ranges)])
            self.expect(target, "neighbour")
        self.name_networks("10.99.0.0/16,10.77.0.0/16")
        vpc, = self.dev.ec2.describe_vpcs()["Vpcs"]
        self.assertEqual([each["CidrBlock"] for each in vpc["CidrBlockAssociationSet"]], ["10.77.0.0/16", "10.99.0.0/16"])

    def test_connected_clients_are_cut_off_and_no_others(self):
        target, far = self.new(), CLIENTS["stranger"]
        self.name_networks(",".join(["hosts", *far]))
        stays, goes = self.connect(target, "neighbour"), self.connect(target, "stranger")
        self.name_networks("hosts")
        self.await_cut_off(goes)

        members, named = self.dev.group(), self.dev.group(far[0] + "/32", far[1] + "/128")
        self.dev.command("security-group", "members", members, "--set", ",".join(far))
        own, through_members = self.dev.group(*OWN), self.dev.group(UserIdGroupPairs=[{"GroupId": members}])

        def set_groups(*groups):
            self.dev.efs.modify_mount_target_security_groups(MountTargetId=target["MountTargetId"], SecurityGroups=[own, *groups])

        def revoke_rules():
            rules = self.dev.ec2.describe_security_groups(GroupIds=[named])["SecurityGroups"][0]["IpPermissions"]
            self.dev.ec2.revoke_security_group_ingress(GroupId=named, IpPermissions=rules)
        for group, revoke in ((named, set_groups), (named, revoke_rules),
                              (through_members, lambda: self.dev.command("security-group", "members", members, "--set", "192.0.2.1"))):
            set_groups(group)
            goes = self.connect(target, "stranger")
            revoke()
            self.await_cut_off(goes)
        self.assertEqual([client.look() for client in stays], [nfs.OK] * 2)

    def test_clients_of_a_deleted_access_point_are_cut_off(self):
        target = self.new("--source-ports", "any")
        fs, key, certificate = target["FileSystemId"], *(pathlib.Path(self.dev.directory, name) for name in ("key", "certificate"))

        def connect(point):
            subprocess.run([sys.executable, CERTIFICATE_TOOL, key, certificate, "--file-system", fs, "--access-point", point], check=True)
            context = ssl.create_default_context(cadata=self.dev.command("fs", "ca"))
            context.check_hostname = False
            context.load_cert_chain(certificate, key)
            client = self.enterContext(nfs.TlsClient(target["IpAddress"], self.dev.nfs_port, context))
            client.create_session()
            return client
        points = {}
        while len(points) < 2:  # ids that end alike share a record, and both clients would connect again
            point = self.dev.efs.create_access_point(FileSystemId=fs)["AccessPointId"]
            points[point[-3:]] = point
        deleted, _ = points.values()
        goes, stays = map(connect, points.values())
        self.assertEqual((goes.look(), stays.look()), (nfs.OK, nfs.OK))
        self.dev.efs.delete_access_point(AccessPointId=deleted)
        self.await_cut_off([goes])
        self.assertEqual(stays.look(), nfs.OK)
        with self.assertRaises(AssertionError) as refusal:
            connect(deleted)
        self.assertEqual(refusal.exception.args, (nfs_client.ACCESS,))

    def test_the_refusal_names_the_command_that_admits(self):
        target = self.new()

        def advice(source):
            return next((line for line in json.dumps(self.dev.json("cluster", "status")).split("`") if line.endswith("networks " + source)), None)
        self.expect(target, "neighbour")
        for command in [wait_for(lambda: advice(source), "status explains it") for source in CLIENTS["stranger"]]:
            self.dev.command(*command.split()[1:])
        self.expect(target, "neighbour", "stranger")


if __name__ == "__main__":
    own_network.enter()
    subprocess.run(["sysctl", "-q", "net.ipv6.ip_nonlocal_bind=1"], check=True)
    for words in ("link add br0 type bridge", "link set br0 up", f"address add {HOST}/24 dev br0", "address add fd00:77::1/64 dev br0 nodad",
                  "address add 198.51.100.1/24 dev br0", "address add 2001:db8:1::1/64 dev br0 nodad",
                  *(f"route add local {each} dev lo" for each in ("10.77.8.0/22", "fd00:a::/32", *sum(CLIENTS.values(), ())))):
        own_network.ip(words)
    dev.run_tests()
