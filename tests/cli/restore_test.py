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
LOOKUP, PUTROOTFH, REMOVE, RENAME, SAVEFH = map(nfs.u32, (15, 24, 28, 29, 32))
NOENT, SERVERFAULT = 2, 10006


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

    def mount(self, *creation):
        client = self.enterContext(nfs.mount(re.search(r"(\S+):/ ", self.command(*creation))[1], self.dev.nfs_port))
        dev.wait(lambda: client.look() == nfs.OK)
        return client

    def test_quotas_stay_or_follow_their_directory(self):
        def limits():
            return {quota["Directory"]: quota["MaxFiles"] for quota in json.loads(self.command("quota", "list", "limited", "--json"))}
        client = self.mount("fs", "create", "limited")
        self.assertEqual(client.mkdir(b"old"), nfs.OK)
        self.command("snapshot", "create", "limited", "s")
        self.assertEqual(client.mkdir(b"new"), nfs.OK)
        for path in "/old", "/new":
            self.command("quota", "set", "limited", "--path", path, "--files", "5")
        self.assertEqual(client.call(PUTROOTFH, SAVEFH, RENAME + nfs.opaque(b"new") + nfs.opaque(b"new\x1b"))[0], nfs.OK)
        said = self.command("snapshot", "restore", "limited", "s")
        self.assertEqual(limits(), {"/old": 5})
        self.assertIn("Quotas deleted with directories that the snapshot lacks:\n  /new\\x1b\n", said)
        undone = json.loads(self.command(*said.splitlines()[-1].split()[1:], "--json"))
        self.assertEqual(undone["RestoredQuotas"], {"Count": 1, "Directories": ["/new\x1b"]})
        self.assertEqual(limits(), {"/old": 5, "/new\x1b": 5})

    def test_an_access_point_sees_only_its_own_past_and_survives_a_restore(self):
        def look_up(*names):
            return bob.call(PUTROOTFH, *(LOOKUP + nfs.opaque(name) for name in names))[0]
        admin = self.mount("fs", "create", "home", "--max-io", "--shards", "4")
        self.assertEqual(admin.mkdir(b"ann"), nfs.OK)
        self.command("snapshot", "create", "home", "of-ann")
        self.assertEqual(admin.call(PUTROOTFH, SAVEFH, RENAME + nfs.opaque(b"ann") + nfs.opaque(b"bob"))[0], nfs.OK)
        self.command("snapshot", "create", "home", "of-bob")
        point = re.search(r"fsap-\w+", self.command("access-point", "create", "home", "--path", "/bob"))[0]
        bob = self.mount("mount-target", "create", "home", "--access-point", point)
        self.assertEqual(look_up(b".snapshot", b"of-bob"), nfs.OK)
        self.assertEqual(look_up(b".snapshot", b"of-ann"), NOENT)

        self.assertEqual(admin.call(PUTROOTFH, REMOVE + nfs.opaque(b"bob"))[0], nfs.OK)
        self.assertEqual(bob.look(), SERVERFAULT)  # PUTROOTFH may not answer STALE
        self.command("snapshot", "restore", "home", "of-bob")
        self.assertEqual(bob.mkdir(b"again"), nfs.OK)

    def test_general_purpose(self):
        self.restore_and_undo("general")

    def test_max_io(self):
        self.restore_and_undo("sharded", "--max-io", "--shards", "4")


if __name__ == "__main__":
    dev.run_tests()
