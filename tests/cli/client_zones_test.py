#!/usr/bin/env python3
"""Three file systems of one group are written from a zone each, and each gets a leader in its zone.

usage: client_zones_test.py OPENEFS_BINARY
"""

import json
import re
import subprocess
import sys
import time
import unittest

import join_test
from groups_test import Load
from join_test import ZONES, wait_for


class ClientZonesTest(join_test.Hosts):
    HOSTS = 3

    def openefs(self, *words):
        ended = subprocess.run([join_test.OPENEFS, *words, "--config", self.hosts[0].path("etc/control.yaml")],
                               capture_output=True, text=True, timeout=join_test.LIMIT_SECONDS)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)
        return ended.stdout + ended.stderr

    def leaders(self, names):
        status = self.hosts[0].status()
        leader_of = {group["id"]: group["leader"] for group in status.get("groups", [])}
        return [leader_of.get(status.get("group_of_file_system", {}).get(name)) for name in names]

    def test_each_file_system_gets_a_leader_in_its_zone(self):
        networks = [host.address.rsplit(".", 1)[0] for host in self.hosts]
        token = self.init(self.hosts[0], *(f"--subnet={zone}={net}.128/25" for zone, net in zip(ZONES, networks, strict=True)))
        for node in (1, 2):
            self.join(self.hosts[node], token, ZONES[node])
        wait_for(lambda: self.hosts[0].status().get("whole"), "three hosts serve")
        self.assertIn("no longer migrate", self.openefs("cluster", "set", "--migrate-after", "never"))
        names, loads = [], []
        for network in networks:
            created = self.openefs("fs", "create")
            names.append(re.search(r"fs-\w+", created)[0])
            loads.append(Load(re.search(re.escape(network) + r"\.\d+(?=:/ )", created)[0]))
            wait_for(lambda: loads[-1].once().returncode == 0, "the mount target serves")
        for load in loads:
            load.start()
            self.addCleanup(setattr, load, "stopping", True)
        time.sleep(25)
        self.assertEqual(len(self.hosts[0].status()["groups"]), 2)

        self.assertIn("after 10 s", self.openefs("cluster", "set", "--migrate-after", "10s"))
        wait_for(lambda: len(set(self.leaders(names))) > 1, "one file system has moved")
        wait_for(lambda: self.leaders(names) == [1, 2, 3], "each zone leads its file system")
        self.assertEqual(len(self.hosts[0].status()["groups"]), 4)
        for load in loads:
            load.stopping = True
            load.join()
            self.assertEqual({(run.returncode, json.loads(run.stdout)[0]["failed"]) for run in load.runs}, {(0, 0)})
        self.openefs("fsck")


if __name__ == "__main__":
    join_test.OPENEFS = sys.argv.pop(1)
    unittest.main()
