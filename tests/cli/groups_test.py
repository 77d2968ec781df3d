#!/usr/bin/env python3
"""Metadata groups over more than three nodes: nodes join, die, drain and come back while a client writes into a placed group.

usage: groups_test.py OPENEFS_BINARY
"""

import json
import re
import signal
import subprocess
import sys
import threading
import unittest
import urllib.request

import join_test
from join_test import NFS_PORT, ZONES, wait_for


class Load(threading.Thread):
    """Writes small files and reads them back, run after run."""

    def __init__(self, address):
        super().__init__(daemon=True)
        self.server = "%s:%d" % (address, NFS_PORT)
        self.stopping = False
        self.runs = []

    def once(self):
        return subprocess.run([join_test.OPENEFS, "bench", "small-write", "--server", self.server, "--io-size", "32K", "--sessions", "2",
                               "--rate", "40", "--seconds", "2", "--warmup-seconds", "0", "--json", "-"], capture_output=True, text=True)

    def run(self):
        while not self.stopping:
            self.runs.append(self.once())


class GroupsTest(join_test.Hosts):
    HOSTS = 7

    def openefs(self, *words, code=0):
        ended = subprocess.run([join_test.OPENEFS, *map(str, words), "--config", self.hosts[0].path("etc/control.yaml")],
                               capture_output=True, text=True, timeout=join_test.LIMIT_SECONDS)
        self.assertEqual(ended.returncode, code, ended.stdout + ended.stderr)
        return ended.stdout + ended.stderr

    def await_groups(self, what, condition, whole=True):
        """`condition` gets the voters of all groups."""
        def look():
            self.status = self.hosts[0].status()
            groups = self.status.get("groups", [])
            rest = self.status["whole" if whole else "serving"] and all(each["leader"] and not each["changing"] for each in groups)
            return rest and condition([each["voters"] for each in groups])
        wait_for(look, what)
        for group in self.status["groups"]:
            self.assertEqual(sorted(ZONES[(node - 1) % 3] for node in group["voters"]), sorted(ZONES * (len(group["voters"]) // 3)))

    def file_systems(self):
        """Their groups, and the migrations. On a busy machine `status` may give up before the system group answers."""
        def look():
            self.status = self.hosts[0].status()
            return self.status["serving"]
        wait_for(look, "the system group answers")
        return self.status["group_of_file_system"], self.status["migrations"]

    def add_metadata_node(self, node):
        self.join(self.hosts[node - 1], self.token(self.hosts[0], "create"), ZONES[(node - 1) % 3], "--roles", "metadata")

    def create(self, *options):
        name = re.search(r"fs-\w+", self.openefs("fs", "create", "--no-mount-targets", *options))[0]
        return self.file_systems()[0][name]

    def test_groups_follow_the_nodes(self):
        subnets = [f"--subnet={zone}={host.address.rsplit('.', 1)[0]}.128/25" for zone, host in zip(ZONES, self.hosts)]
        token = self.init(self.hosts[0], *subnets)
        for node in (1, 2):
            self.join(self.hosts[node], token, ZONES[node])
        self.await_groups("three nodes have the first two groups", lambda groups: len(groups) == 2)
        self.assertIn("two metadata nodes in each", self.openefs("fs", "create", "--no-mount-targets", "--metadata-replicas", 6, code=1))
        self.grow()
        created = self.openefs("fs", "create", "--metadata-replicas", 6)
        load = Load(re.search(r"(\S+):/ ", created)[1])
        wait_for(lambda: load.once().returncode == 0, "a mount target leads to a placed group")
        load.start()
        self.migrate_there_and_back(re.search(r"fs-\w+", created)[0])
        self.lose_a_node_and_get_it_back()
        self.remove_a_first_node()
        load.stopping = True
        load.join()
        for run in load.runs:
            self.assertEqual(run.returncode, 0, run.stderr)
            self.assertEqual(json.loads(run.stdout)[0]["failed"], 0)
        self.check_after_a_restart(load)

    def grow(self):
        for node in (4, 5, 6):
            self.add_metadata_node(node)
        self.await_groups("each node has a group to lead", lambda groups: len(groups) == 8 and all(
            sum(node in voters for voters in groups) >= 3 for node in range(1, 7)))
        self.assertEqual(self.status["groups"][0]["observers"], [4, 5, 6])
        self.assertEqual(len({1, self.create(), self.create(), self.create()}), 4)
        self.assertEqual(len(self.status["groups"][self.create("--metadata-replicas", 6)]["voters"]), 6)

    def migrate_there_and_back(self, name):
        home = self.file_systems()[0][name]
        self.assertIn("no file system fs-0", self.openefs("cluster", "migrate", "fs-0", "--group", 1, code=1))
        self.assertIn("accepts no file systems", self.openefs("cluster", "migrate", name, "--group", 99, code=1))
        self.assertIn("is not migrating", self.openefs("cluster", "migrate", name, "--cancel", code=1))
        self.assertIn("--accept-fewer-replicas", self.openefs("cluster", "migrate", name, "--group", 1, code=1))
        for group in (1, home, home):
            self.openefs("cluster", "migrate", name, "--group", group, "--accept-fewer-replicas")
            groups, migrations = self.file_systems()
            self.assertEqual((groups[name], migrations), (group, []))

    def lose_a_node_and_get_it_back(self):
        self.add_metadata_node(7)
        self.openefs("cluster", "set", "--rebuild-after", "10s")
        self.await_expiry_of_maintenance(self.hosts[3], 4)
        self.await_groups("node 4 is replaced", lambda groups: not any(4 in voters for voters in groups), whole=False)
        self.openefs("cluster", "set", "--rebuild-after", "15m")
        self.hosts[3].restart()
        self.await_groups("node 4 has its share again", lambda groups: sum(4 in voters for voters in groups) >= 2)

    def await_expiry_of_maintenance(self, host, node):
        """The host dies and is forgotten. It keeps its replicas beyond --rebuild-after, until the maintenance expires."""
        self.openefs("cluster", "maintenance", "start", host.address, "--wait", 100)
        self.await_groups("it leads no group", lambda _: all(each["leader"] != node for each in self.status["groups"]))
        self.check_working_nodes_stay(host)
        held = {each["id"] for each in self.status["groups"] if node in each["voters"]}
        self.openefs("cluster", "maintenance", "start", host.address, "--wait", 100, "--for", "20s")
        host.stop(signal.SIGKILL)
        def has_expired():
            groups = self.hosts[0].status().get("groups", [])
            if (windows := self.hosts[0].status().get("maintenance")):  # read later, so it was in force before
                self.assertEqual([each for each in groups if each["id"] in held and node not in each.get("voters", [node])], [])
            return windows == []
        wait_for(has_expired, "the maintenance expires")

    def check_working_nodes_stay(self, host):
        """`host` is in maintenance, and may stop at any moment."""
        refusal = "host %s is in maintenance" % host.address
        self.assertIn(refusal, self.openefs("cluster", "remove-replica", "--node", 2, code=1))
        self.assertIn(refusal, self.openefs("cluster", "replace-disk", "--node", self.status["data_nodes"][0]["id"], code=1))
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        told = b'\nopenefs_zone_planned_outage{zone="%s"} 1\n' % ZONES[0].encode()
        wait_for(lambda: told in direct.open(f"http://{self.hosts[0].address}:9104/metrics").read(), "the alerts know of it")

    def remove_a_first_node(self):
        self.openefs("cluster", "remove-replica", "--node", 1)
        self.await_groups("node 1 is out", lambda groups: not any(1 in voters for voters in groups))
        self.assertEqual(self.status["groups"][1]["voters"], [2, 3, 4])

    def check_after_a_restart(self, load):
        self.openefs("cluster", "maintenance", "start", "--all")
        for host in self.hosts[1:]:
            host.stop(signal.SIGKILL)
        for host in self.hosts[1:]:
            host.restart()
        self.assertIn("not in maintenance", self.openefs("cluster", "maintenance", "end", "--all", "--wait", 100))
        self.await_groups("everything is back", bool)
        self.assertEqual(load.once().returncode, 0)
        self.assertIn("node 7 group", self.openefs("fsck"))
        self.openefs("fsck", "--data")
        self.assertRegex(self.openefs("fs", "usage", "--json"), r'"DataWriteIOBytes": ?[1-9]')


if __name__ == "__main__":
    join_test.OPENEFS = sys.argv.pop(1)
    unittest.main()
