#!/usr/bin/python3
"""What release 0.3.0 stored, beyond what releases_test.py checks. It runs in a network namespace of its own.

usage: fifth_release_test.py OPENEFS
"""

import json
import os
import re
import shutil
import sys
import time
import unittest

import releases_test
import settings
import stored_fields
from cluster import NFS_PORT
from cold_bucket import ColdBucket
from shared import FIFTH, HERE, SOURCE, wait_for

import nfs  # the others have put their folder on the path
import own_network


class FifthRelease(releases_test.FourthRelease):
    release = FIFTH

    def test_its_fields_keep_their_numbers_and_types(self):
        recorded = set((HERE / self.release / "fields.txt").read_text().splitlines())
        self.assertIn("InodeRecord 131 uint64", recorded)
        self.assertEqual(recorded - stored_fields.fields(SOURCE), set())

    def check_refusals_before_upgrade(self, manifest):
        """It has these features."""

    def check_before_upgrade(self, manifest):
        super().check_before_upgrade(manifest)
        settings.Settings(self.cluster, manifest["settings"]).check("before")

    def check_after_upgrade(self, manifest):
        super().check_after_upgrade(manifest)
        settings.Settings(self.cluster, manifest["settings"]).check("after")


class FifthReleaseOnOneHost(releases_test.FourthReleaseOnOneHost):
    release = FIFTH

    def unpack(self):
        manifest = super().unpack()
        self.cold = self.enterContext(ColdBucket(self.cluster))
        return manifest

    def test_its_file_systems_stay_open_until_the_advised_command(self):
        host, manifest = self.cluster, self.unpack()
        host.set_clock(manifest["killed_at"] - time.time())
        host.start(*host.nodes)
        self.check_files(manifest["mounts"])
        stranger = "203.0.113.7"
        own_network.ip(f"route replace local {stranger} dev lo")

        def reaches(client):
            try:
                return client().look() == nfs.OK
            except ConnectionError:
                return False

        def advice():
            return next((each for each in host.status()["findings"] if "every network can mount" in each["text"]), None)
        connected = [self.enterContext(nfs.mount(mount["address"], NFS_PORT, stranger)) for mount in manifest["mounts"]]
        old = {each["FileSystemId"] for each in json.loads(host.admin("fs", "list", "--json"))}
        self.assertEqual(set(re.findall(r"fs-\w+", advice()["text"])), old)
        new = json.loads(host.admin("fs", "create", "new", "--json"))["MountTargets"][0]["IpAddress"]
        self.enterContext(nfs.mount(new, NFS_PORT))
        self.assertFalse(reaches(lambda: self.enterContext(nfs.Client(new, NFS_PORT, stranger))))
        self.assertTrue(all(reaches(lambda: client) for client in connected))
        for _ in old:
            host.admin(*advice()["command"].split()[1:])
        self.assertIsNone(advice())
        for client in connected:
            wait_for(lambda: not reaches(lambda: client), "the stranger is cut off")
        self.check_files(manifest["mounts"])

    def test_its_mirror_replaces_the_metadata_and_its_bucket_is_drained(self):
        host, manifest = self.cluster, self.unpack()
        shutil.rmtree(host.directory / "data/metadata")
        host.run("cluster", "recover", "--config", host.config("metadata-1"), "--yes")
        host.set_clock(manifest["killed_at"] - time.time())
        host.start(*host.nodes)
        self.check_files(manifest["mounts"])
        host.admin("cluster", "bucket", "drain", "--yes")
        self.cold.bucket.objects.delete()
        host.restart()
        self.check_files(manifest["mounts"])


if __name__ == "__main__":
    settings.enter_network()
    releases_test.OPENEFS = os.path.abspath(sys.argv.pop(1))
    unittest.main()
