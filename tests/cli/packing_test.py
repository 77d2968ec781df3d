#!/usr/bin/env python3
"""Idle small files are packed while clients use them, on `openefs dev`.

usage: packing_test.py OPENEFS_BINARY
"""

import json
import random
import re
import unittest
import urllib.request

import dev
from ports import free_port
from nfs_client import Client

FILES, FILE_BYTES = 256, 8192  # two full packs
PACKED = 'openefs_job_items_total{job="pack_files"}'


class PackingTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.metrics = f"127.0.0.1:{free_port()}"
        cls.dev = dev.Dev(metrics=cls.metrics)
        cls.addClassCleanup(cls.dev.stop)

    def must(self, *command):
        done = self.dev.run(*command)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def metric(self, series):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.metrics}/metrics") as page:
            return sum(map(float, re.findall(rf"^{re.escape(series)}(?:{{.*}})? (\S+)", page.read().decode(), re.MULTILINE)))

    def test_setting(self):
        for bad in "0s", "-1h", "soon", "12", "2y", "":
            done = self.dev.run("cluster", "set", f"--pack-after={bad}")
            self.assertNotEqual(done.returncode, 0, bad)
            self.assertIn("--pack-after", done.stderr)
        self.assertIn("no longer packed", self.must("cluster", "set", "--pack-after", "never"))
        self.assertIn("7200 s", self.must("cluster", "set", "--pack-after", "2h"))

    def test_packed_files_read_as_before(self):
        made = json.loads(self.must("fs", "create", "small", "--json"))
        address = made["MountTargets"][0]["IpAddress"]
        client = Client((address, self.dev.nfs_port))
        root = client.mount()
        contents = {f"{number:03}": random.randbytes(FILE_BYTES) for number in range(FILES)}
        handles = {name: client.put(root, name, data) for name, data in contents.items()}
        tree = client.tree(root)
        self.must("cluster", "set", "--pack-after", "1s")
        # The reader has the files leased while they are packed.
        dev.wait(lambda: self.assertEqual(client.tree(root), tree) or self.metric(PACKED) >= FILES)

        self.dev.restart(lambda: None)
        client = Client((address, self.dev.nfs_port))
        for name, data in contents.items():
            self.assertEqual(client.read(handles[name]), data)
        self.assertIn(self.metric("openefs_blob_cache_misses_total"), range(1, FILES // 2))
        self.assertEqual(client.tree(root), tree)

        client.write(handles["001"], 100, b"changed")
        client.truncate(handles["002"], 100)
        client.remove(root, "003")
        self.assertEqual(client.read(handles["001"]), contents["001"][:100] + b"changed" + contents["001"][107:])
        self.assertEqual(client.read(handles["002"]), contents["002"][:100])
        self.assertEqual(client.read(handles["004"]), contents["004"])
        self.must("fsck", "--data")


if __name__ == "__main__":
    dev.run_tests()
