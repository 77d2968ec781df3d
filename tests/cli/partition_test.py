#!/usr/bin/env python3
"""Leadership follows a client. Zone c loses its front-end for a while, and is then only half reachable.
Zones a and b lose their link while zone a leads. Then a data disk fails as well.

usage: partition_test.py OPENEFS_BINARY [--all-faults]

--all-faults adds a one-way firewall, and a small MTU between two zones.

The cluster is that of deploy/local/cluster, in namespaces of its own. Times are reported, never judged.
"""

import ctypes
import glob
import json
import os
import random
import re
import struct
import subprocess
import sys
import tempfile
import time
import unittest

import nfs
from waiting import wait_for

CLUSTER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "deploy", "local", "cluster")
OPENEFS = ""
ALL_FAULTS = "--all-faults" in sys.argv
SIZE = 65536  # too large to be stored inline
INLINE_SIZE = 16384  # travels in a Raft entry


class PartitionTest(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory(prefix="openefs-partition-"))
        self.addCleanup(subprocess.run, [CLUSTER, "down", self.directory])
        self.addCleanup(subprocess.run, [CLUSTER, "kill", self.directory, "all"])
        subprocess.run([CLUSTER, "up", self.directory, "--openefs", OPENEFS], check=True)
        with open(glob.glob("/run/netns/*-hub")[0]) as hub:
            self.assertEqual(ctypes.CDLL(None).setns(hub.fileno(), 0), 0)

    def admin(self, *words):
        """Runs `openefs cluster ...` on a host of zone b."""
        host, = glob.glob("/run/netns/*-control-b")
        command = ["nsenter", "--net=" + host, OPENEFS, "cluster", *words, "--config", self.directory + "/nodes/control-b.yaml"]
        return subprocess.run(command, capture_output=True, text=True, timeout=120).stdout

    def status(self):
        return json.loads(self.admin("status", "--json") or "{}")

    def leads(self, node):
        self.admin("transfer", "--to", str(node))
        return {group["leader"] for group in self.status().get("groups", [])} == {node}

    def cluster(self, command, *words, check=True):
        return subprocess.run([CLUSTER, command, self.directory, *words], stdout=subprocess.PIPE, text=True, check=check)

    def check_leadership_follows(self):
        def leader():
            return self.cluster("leader", check=False).stdout.strip()
        zone, address = ("b", "10.77.2.31") if wait_for(leader, "a leader") == "metadata-a" else ("a", "10.77.1.31")
        load = [OPENEFS, "bench", "rename", "--server", address, "--sessions", "4", "--files", "4", "--rate", "50",
                "--seconds", "600", "--quiet", "--keep"]
        with subprocess.Popen(load, stdout=subprocess.DEVNULL) as client:
            try:
                wait_for(lambda: time.sleep(1) or leader() == "metadata-" + zone, "the client's zone leads", 300)
            finally:
                client.kill()

    def check_distant_zones_can_be_cut(self):
        def connects():
            return self.cluster("exec", "az-c", "timeout", "1", "bash", "-c", ": </dev/tcp/10.77.1.31/2049", check=False).returncode == 0
        self.cluster("distance", "1")
        wait_for(connects, "zone c reaches zone a over the distance")
        self.cluster("cut", "az-c")
        self.assertFalse(connects())
        self.cluster("heal", "az-c")
        wait_for(connects, "zone c reaches zone a again")

    def check_another_zone_takes_a_mount_target(self):
        def local(verb, *words):
            return self.cluster(verb, *words).stdout

        def call(what):
            try:
                with nfs.Client(address, 2049) as client:
                    return what(client)
            except (OSError, struct.error):  # the address is moving
                return None
        floating = ["floating", "--config", self.directory + "/nodes/control-a.yaml"]
        local("exec", OPENEFS, "fs", "create", *floating)
        address = re.search(r"10\.77\.3\.\d+", local("exec", OPENEFS, "fs", "describe", *floating))[0]
        wait_for(lambda: call(lambda client: client.write(b"kept", b"data")) == nfs.OK, "zone c serves")
        for verb, holders in ("kill", ("frontend-a", "frontend-b")), ("start", ("frontend-c",)):
            began = time.monotonic()
            local(verb, "frontend-c")
            wait_for(lambda: local("holders", address).strip() in holders, f"one of {holders} has the address")
            wait_for(lambda: call(lambda client: client.read(b"kept", 4)) == b"data", "it serves the same file system")
            print(f"the mount target had moved {time.monotonic() - began:.1f} s after the {verb}")

    def drop(self, links="", packets=""):
        """Drops these packets on links such as "ac", from zone a to zone c. Ends the fault before."""
        rules = "".join(f'iifname "az-{a}" oifname "az-{b}" ether type ip {packets} drop\n' for a, b in links.split())
        table = "table bridge faults {\nchain forward {\ntype filter hook forward priority 0;\n" + rules + "}\n}\n"
        subprocess.run(["nft", "-f", "-"], input="flush ruleset\n" + table, text=True, check=True)

    def check_writes_go_on(self, fault, zone):
        def writes(size):
            name, data = b"%s %d" % (fault.encode(), size), random.Random(size).randbytes(size)
            try:
                with nfs.Client(f"10.77.{zone}.31", 2049) as client:
                    return client.write(name, data) == nfs.OK and client.read(name, size) == data
            except (OSError, struct.error, AssertionError):  # an overloaded machine takes longer than the client waits
                return False
        began = time.monotonic()
        for size in INLINE_SIZE, 2 * SIZE:
            wait_for(lambda: writes(size), f"{size} bytes are written despite {fault}")
        print(f"{fault}: a client went on after {time.monotonic() - began:.1f} s")

    def check_zone_c_is_cut_off(self, cause, command):
        def named():
            status = self.status()
            nodes = {(node["role"], node["id"], *node["from"], node["cause"]) for node in status.get("cut_off_nodes", [])}
            down = [node["id"] for node in status.get("data_nodes", []) if node["status"] == "down"]
            wanted = {(*node, "az-a", "az-b", cause) for node in (("metadata", 3), ("datanode", 5), ("datanode", 6))}
            return status if nodes == wanted and down == [5, 6] else None
        findings = wait_for(named, "status names zone c and the cause")["findings"]
        self.assertEqual({each["command"] for each in findings if "in az-c" in each["text"] and "cut off from" in each["text"]}, {command})
        self.assertEqual([each for each in findings if "replace-" in each["command"] + each["hint"]], [])

    def all_data_nodes_are_up(self):
        return {node["status"] for node in self.status().get("data_nodes", [])} == {"up"}

    def check_half_reachable_zone(self, fault, links, packets, cause, command):
        wait_for(lambda: self.leads(3), "zone c leads")
        self.drop(links, packets)
        self.check_writes_go_on(fault, zone=1)
        self.check_zone_c_is_cut_off(cause, command)
        self.drop()
        wait_for(self.all_data_nodes_are_up, "zone c returns")

    def check_link_with_small_mtu(self):
        def links():
            return {(link["from"].split()[0], link["to"], link["cause"]) for link in self.status().get("broken_links", [])}
        wait_for(lambda: self.leads(1), "zone a leads")
        self.drop("ab ba", "ip length > 8950")
        self.check_writes_go_on("a link with a small MTU", zone=2)
        wait_for(lambda: ("frontend", "metadata 1 of az-a", "large packets") in links(), "status names the link and the cause")
        self.drop()
        wait_for(lambda: self.status().get("broken_links") == [], "the link returns")

    def check_faults_that_pass_heartbeats(self):
        """Each begins with the leaders on the far side of the fault."""
        if ALL_FAULTS:
            self.check_link_with_small_mtu()
            self.check_half_reachable_zone("a one-way firewall", "ac bc", "tcp dport 7400", "no connection", "nft list ruleset")
        self.check_half_reachable_zone("an uplink with a small MTU", "ac ca bc cb", "ip length > 1500", "large packets", "ip link")

    def test_clients_go_on_and_status_names_the_faults(self):
        self.check_leadership_follows()
        self.check_another_zone_takes_a_mount_target()
        self.check_faults_that_pass_heartbeats()
        clients = [self.enterContext(nfs.mount(f"10.77.{zone}.31", 2049)) for zone in (1, 2)]
        wait_for(lambda: self.leads(1), "zone a leads")
        # One direction only: packets from zone a to zone b vanish.
        for node in "metadata-a", "datanode-a1", "datanode-a2", "frontend-a", "control-a":
            host, = glob.glob("/run/netns/*-" + node)
            subprocess.run(["nsenter", "--net=" + host, "ip", "route", "add", "blackhole", "10.77.2.0/24"], check=True)
        began = time.monotonic()
        for number, client in enumerate(clients):
            name, data = b"file %d" % number, random.Random(number).randbytes(SIZE)
            wait_for(lambda: client.write(name, data) == nfs.OK, "a write succeeds")
            wait_for(lambda: clients[1 - number].read(name, SIZE) == data, "the other zone reads it")
        print(f"both zones wrote and read {time.monotonic() - began:.1f} s after the cut")

        # From now on the probe of this disk fails.
        os.symlink(".", self.directory + "/unwritable")
        os.replace(self.directory + "/unwritable", self.directory + "/data/datanode-c1/disk_probe")

        def names_all():
            status = self.status()
            links = {(link["from"].split()[0], link["to"]) for link in status.get("broken_links", [])}
            down = [node["id"] for node in status.get("data_nodes", []) if node["status"] == "down"]
            wanted = {("frontend", "metadata 1 of az-a"), ("frontend", "datanode 3 of az-b")}
            disk = {"role": "datanode", "id": 5, "why": "writes fail"}
            return status if wanted <= links and down == [5] and disk in status["sick_disks"] else None
        self.assertFalse(wait_for(names_all, "status names the links and the disk")["whole"])
        sentences = "Data node 5 on 10.77.3.21 has a sick disk", "metadata 2 of az-b cannot reach metadata 1 of az-a"
        wait_for(lambda: all(map(self.admin("status").count, sentences)), "the text names the disk and the link")
        for client in clients:
            wait_for(lambda: client.write(b"last", bytes(SIZE)) == nfs.OK, "a write reaches all five other data nodes")
        self.check_distant_zones_can_be_cut()


if __name__ == "__main__":
    if "OPENEFS_OWN_NAMESPACES" not in os.environ:
        os.environ.update(OPENEFS_OWN_NAMESPACES="1", PATH=os.environ["PATH"] + ":/usr/sbin:/sbin")
        os.execvp("unshare", ["unshare", "-nm" if os.geteuid() == 0 else "-Urnm", "sh", "-c",
                              'mount -t tmpfs tmpfs /run && exec "$@"', "sh", sys.executable, *sys.argv])
    OPENEFS = os.path.abspath(sys.argv.pop(1))
    unittest.main(argv=[word for word in sys.argv if word != "--all-faults"])
