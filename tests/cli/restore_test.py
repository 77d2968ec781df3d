#!/usr/bin/env python3
"""`openefs snapshot diff`, and a restore in place and its undoing, under a client that stays mounted.

usage: restore_test.py OPENEFS_BINARY
"""

import json
import random
import re
import unittest

import dev
import nfs

OLD, NEW = (random.Random(seed).randbytes(40_000) for seed in (1, 2))


class Restore(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)

    def command(self, *words):
        done = self.dev.run(*words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def diff(self, *words):
        return sorted(self.command("snapshot", "diff", *words).splitlines())

    def restore_and_undo(self, fs, *options):
        address = re.search(r"(\S+):/ ", self.command("fs", "create", fs, *options))[1]
        with nfs.mount(address, self.dev.nfs_port) as client:
            for directory in b"a", b"b":
                dev.wait(lambda: client.mkdir(directory) == nfs.OK)
                dev.wait(lambda: client.write(directory + b"/file", OLD) == nfs.OK)
            self.command("snapshot", "create", fs, "old")
            for path in b"a/file", b"b/new\n\xff":
                dev.wait(lambda: client.write(path, NEW) == nfs.OK)
            changes = [r"A /b/new\n\xff", "M /a/file"]
            self.assertEqual(self.diff(fs, "old"), changes)

            undo = self.command("snapshot", "restore", fs, "old").splitlines()[-1].split()[1:]
            self.assertEqual(self.diff(fs, "old"), [])
            self.assertEqual(self.diff(fs, "old", undo[-1]), changes)
            self.assertTrue(client.read(b"a/file", len(OLD)) == OLD)

            undone = json.loads(self.command(*undo, "--json"))
            self.assertEqual((undone["Status"], undone["PercentDone"]), ("COMPLETED", 100))
            for path, data in (b"a/file", NEW), (b"b/file", OLD), (b"b/new\n\xff", NEW):
                self.assertTrue(client.read(path, len(data)) == data, path)
            self.assertEqual(client.mkdir(b"afterwards"), nfs.OK)
        for action in "restore", "diff":
            self.assertIn("'missing' does not exist", self.dev.run("snapshot", action, fs, "missing").stderr)
        self.command("fsck")

    def test_general_purpose(self):
        self.restore_and_undo("general")

    def test_max_io(self):
        self.restore_and_undo("sharded", "--max-io", "--shards", "4")


if __name__ == "__main__":
    dev.run_tests()
