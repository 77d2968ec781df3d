#!/usr/bin/env python3
"""A source that is started from an old disk image does not overwrite its replica in another cluster.

usage: rollback_test.py OPENEFS_BINARY

OPENEFS_SOURCE or OPENEFS_DESTINATION names the previous release's program for that side.
"""

import os
import shutil
import unittest

import dev
import nfs
from peers import Site
from replication_test import NOENT, contents, read, settled


class Rollback(unittest.TestCase):
    def start(self, region, variable):
        site = Site(region, program=os.environ.get(variable))
        self.addCleanup(site.stop)
        return site

    def mount(self, site, fs):
        client = self.enterContext(nfs.mount(site.address_of(fs), site.nfs_port))
        dev.wait(lambda: client.look() == nfs.OK)
        return client

    def write(self, site, fs, name):
        client = self.mount(site, fs)
        self.assertEqual(settled(lambda: client.write(name, contents(name, b""))), nfs.OK)

    def check(self, client, name, top=b""):
        found = settled(lambda: read(client, top + name))
        self.assertTrue(found == contents(name, b""), (name, str(found)[:20]))

    def test_a_replica_asks_before_it_goes_back(self):
        east, west = self.start("eu-east-1", "OPENEFS_SOURCE"), self.start("eu-west-1", "OPENEFS_DESTINATION")
        east.add_peer(west)
        west.add_peer(east)
        source = east.json("fs", "create", "web")["FileSystemId"]
        replica = east.json("replication", "create", source, "--region", west.region)["Destinations"][0]["FileSystemId"]
        west.command("mount-target", "create", replica, "--security-group", "default")
        data, image = (os.path.join(east.directory, name) for name in ("data", "image"))
        east.restart(lambda: shutil.copytree(data, image))
        self.write(east, source, b"newer")
        for _ in range(2):
            west.command("replication", "sync", source)
        east.restart(lambda: (shutil.rmtree(data), os.rename(image, data)))
        self.write(east, source, b"since")

        refused = west.run("replication", "sync", source)
        at_replica = self.mount(west, replica)
        self.check(at_replica, b"newer")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("openefs replication resume", refused.stderr)
        self.assertIn("PAUSED", west.command("replication", "list"))
        self.assertIn("Replication is paused", west.run("cluster", "status").stdout)
        self.assertIn("only its own side", east.run("replication", "delete", source).stderr)

        west.command("replication", "resume", source)
        self.check(at_replica, b"since")
        self.assertEqual(read(at_replica, b"newer"), NOENT)
        kept, = (each["Name"] for each in west.json("snapshot", "list", replica) if "Name" in each)
        self.check(at_replica, b"newer", b".snapshot/%s/" % kept.encode())
        self.assertIn("not paused", west.run("replication", "resume", source).stderr)
        west.command("replication", "sync", source)
        west.command("fsck")


if __name__ == "__main__":
    dev.run_tests()
