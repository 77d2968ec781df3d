#!/usr/bin/env python3
"""Replication between two clusters, and the commands for snapshots.

usage: replication_test.py OPENEFS_BINARY
"""

import math
import os
import random
import struct
import time
import unittest
import urllib.request

import dev
import nfs
from peers import Site
from ports import free_port

NOENT, ROFS = 2, 30
FILE_BYTES = 128 << 10
# More than two batches.
PATHS = [b"%d/%d" % (directory, name) for directory in range(4) for name in range(20)]


def contents(path, version):
    return random.Random(path + version).randbytes(FILE_BYTES)


def settled(call):
    """Clients repeat what the server delays."""
    return dev.wait(lambda: [result for result in [call()] if result != nfs.DELAY])[0]


def read(client, path):
    lookups = (nfs.u32(15) + nfs.opaque(name) for name in path.split(b"/"))
    status, results = client.call(nfs.u32(24), *lookups, nfs.u32(25) + bytes(16) + struct.pack(">QI", 0, FILE_BYTES))
    return results[-FILE_BYTES:] if status == nfs.OK else status


class Replication(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ["no_proxy"] = "127.0.0.1"
        cls.east = Site("eu-east-1", metrics=f"127.0.0.1:{free_port()}")
        cls.addClassCleanup(cls.east.stop)
        cls.west = Site("eu-west-1")
        cls.addClassCleanup(cls.west.stop)
        cls.east.add_peer(cls.west)
        cls.west.add_peer(cls.east)

    def mount(self, site, fs):
        client = self.enterContext(nfs.mount(site.address_of(fs), site.nfs_port))
        dev.wait(lambda: client.look() == nfs.OK)
        return client

    def create(self, *arguments):
        fs = self.east.json("fs", "create", *arguments)["FileSystemId"]
        client = self.mount(self.east, fs)
        for directory in range(4):
            self.assertEqual(settled(lambda: client.mkdir(b"%d" % directory)), nfs.OK)
        return fs, client

    def write(self, client, paths, version, status=nfs.OK):
        for path in paths:
            self.assertEqual(settled(lambda: client.write(path, contents(path, version))), status, path)

    def check(self, client, paths, version, top=b""):
        for path in paths:
            found = settled(lambda: read(client, top + path))
            self.assertTrue(found == contents(path, version), (path, str(found)[:20]))

    def test_a_cut_link_failover_and_failback(self):
        east, west = self.east, self.west
        self.addCleanup(setattr, east.link, "budget", math.inf)
        source, at_source = self.create("web")
        self.write(at_source, PATHS, b"old")
        replica = east.json("replication", "create", "web", "--region", west.region)["Destinations"][0]["FileSystemId"]
        self.assertEqual(west.json("fs", "describe", replica)["FileSystemProtection"], {"ReplicationOverwriteProtection": "REPLICATING"})
        self.assertIn("delete it first", west.run("cluster", "peer", "remove", east.region).stderr)
        self.check_metrics(source, replica)

        def overwrite():
            self.write(at_source, PATHS, b"lost")
            east.link.budget = 6 << 20
        west.command("replication", "sync", source)  # so that none is just beginning
        west.restart(overwrite)
        dev.wait(lambda: east.link.budget < 0)
        dev.wait(lambda: "unreachable" in west.destination(source).get("StatusMessage", ""))
        partial = west.destination(source)["Sync"]
        self.assertTrue(partial["Running"] and partial["Bytes"] >= 4 << 20, partial)
        at_replica = self.mount(west, replica)
        self.check(at_replica, PATHS, b"old")
        self.write(at_replica, PATHS[:1], b"refused", ROFS)

        self.assertIn("--local-only", west.run("replication", "delete", source).stderr)
        self.assertIn("is writable", west.command("replication", "delete", source, "--local-only"))
        self.check(at_replica, PATHS, b"old")
        self.write(at_replica, [PATHS[0], b"0/new"], b"new")

        east.link.budget = math.inf
        east.command("replication", "delete", source)
        failback = ("replication", "create", replica, "--region", east.region, "--to", source)
        self.assertIn("overwrite protection", west.run(*failback).stderr)
        east.command("replication", "protection", source, "off")
        west.link.budget = 2 << 20  # too little for a full sync
        self.addCleanup(setattr, west.link, "budget", math.inf)
        west.command(*failback)
        self.write(at_replica, [b"0/last"], b"new")
        west.command("replication", "sync", replica)
        east.command("replication", "delete", source)
        at_source = self.mount(east, source)
        self.check(at_source, [PATHS[0], b"0/new", b"0/last"], b"new")
        self.check(at_source, PATHS[1:], b"old")
        kept, = (each["Name"] for each in east.json("snapshot", "list", source) if "Name" in each)
        self.check(at_source, PATHS, b"lost", b".snapshot/%s/" % kept.encode())
        self.write(at_source, PATHS[:1], b"home again")
        for site in east, west:
            self.assertEqual(site.json("replication", "list"), [])
            site.command("fsck")

    def check_metrics(self, source, replica):
        watch = self.east.client("cloudwatch")
        metric, = watch.list_metrics(MetricName="TimeSinceLastSync")["Metrics"]
        self.assertEqual([each["Value"] for each in metric["Dimensions"]], [source, replica])
        points = watch.get_metric_statistics(**metric, StartTime=time.time() - 600, EndTime=time.time() + 60,
                                             Period=60, Statistics=["Maximum"])["Datapoints"]
        self.assertEqual({point["Unit"] for point in points}, {"Seconds"})
        series = f'openefs_efs_time_since_last_sync_seconds{{file_system="{source}"}}'
        dev.wait(lambda: series in urllib.request.urlopen(f"http://{self.east.metrics}/metrics").read().decode())

    def test_max_io_through_the_api(self):
        source, at_source = self.create("wide", "--max-io", "--shards", "4")
        self.write(at_source, PATHS[::10], b"first")
        made = self.east.client("efs").create_replication_configuration(SourceFileSystemId=source, Destinations=[{"Region": self.west.region}])
        replica = made["Destinations"][0]["FileSystemId"]
        self.west.command("replication", "sync", source)
        at_replica = self.mount(self.west, replica)
        self.check(at_replica, PATHS[::10], b"first")
        self.write(at_source, PATHS[::5], b"second")
        self.east.command("replication", "sync", source)
        self.check(at_replica, PATHS[::5], b"second")
        self.east.client("efs").delete_replication_configuration(SourceFileSystemId=source)
        dev.wait(lambda: self.west.json("replication", "list") == [])
        self.write(at_replica, PATHS[::10], b"third")
        self.west.command("fsck")

    def test_peers_are_verified(self):
        east, west = self.east, self.west
        for why, region, url, key, ca in (
                ("https://HOST:PORT", "other", west.link.url.replace("https", "http"), west.key, west.ca),
                ("certificate", "other", west.link.url, west.key, east.ca),
                ("403", "other", west.link.url, east.key, west.ca),
                ("AWS_ACCESS_KEY_ID", "other", west.link.url, west.ca, west.ca),
                ("is this cluster", "other", east.link.url, east.key, east.ca),
                ("already the peer", "other", west.link.url, west.key, west.ca),
                ("this cluster's region", "us-east-1", west.link.url, west.key, west.ca)):
            self.assertIn(why, east.run("cluster", "peer", "add", region, url, "--credentials", key, "--ca", ca).stderr)
        self.assertIn(west.link.url, east.command("cluster", "peer", "list"))
        west.command("cluster", "peer", "remove", east.region)
        self.addCleanup(west.add_peer, east)
        first = east.json("fs", "list")[0]["FileSystemId"]
        self.assertIn("there too", east.run("replication", "create", first, "--region", west.region).stderr)

    def test_snapshot_commands(self):
        east = self.east
        fs, client = self.create("home")
        self.write(client, PATHS[:1], b"before")
        self.assertIn(".snapshot/my day", east.command("snapshot", "create", "home", "my day", "--keep", "7d"))
        self.write(client, PATHS[:1], b"after")
        self.check(client, PATHS[:1], b"before", b".snapshot/my day/")
        self.assertRegex(east.command("snapshot", "list", fs), "my day +manual +available .* 128.0 KiB")
        east.command("snapshot", "delete", fs, "my day")
        self.assertEqual(read(client, b".snapshot/my day/" + PATHS[0]), NOENT)
        self.assertIn("not a duration", east.run("snapshot", "policy", fs, "--schedule", "weekly:1:4").stderr)
        self.assertRegex(east.command("snapshot", "policy", fs, "--schedule", "weekly:7d:4"), "weekly +1w +4")
        dev.wait(lambda: {each["Origin"] for each in east.json("snapshot", "list", fs)} == {"schedule"})


if __name__ == "__main__":
    dev.run_tests()
