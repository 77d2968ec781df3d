#!/usr/bin/env python3
"""`openefs fs create --from`: a new file system from a snapshot, with real keys and data nodes.

usage: copy_test.py OPENEFS_BINARY
"""

import json
import random
import unittest

import dev
import nfs

OLD, NEW = (random.Random(seed).randbytes(40_000) for seed in (1, 2))
DQUOT = 69


class Copy(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)

    def command(self, *words):
        done = self.dev.run(*words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def json(self, *words):
        return json.loads(self.command(*words, "--json"))

    def mount(self, file_system):
        return nfs.mount(file_system["MountTargets"][0]["IpAddress"], self.dev.nfs_port)

    def test_a_copy_has_its_own_data_under_the_key_of_its_source(self):
        kms = self.dev.client("kms")
        key = kms.create_key()["KeyMetadata"]["Arn"]
        source = self.json("fs", "create", "web", "--kms-key", key, "--max-io", "--shards", "2")
        with self.mount(source) as client:
            dev.wait(lambda: client.write(b"file", OLD) == nfs.OK)
            self.command("quota", "set", "web", "--files", "5")
            self.command("snapshot", "create", "web", "then")
            self.command("fs", "update", "web", "--new-data-key")
            dev.wait(lambda: client.write(b"file", NEW) == nfs.OK)
        then = self.json("fs", "create", "then", "--from", "web", "--snapshot", "then")
        now = self.json("fs", "create", "now", "--from", "web", "--no-encryption")
        self.assertEqual((then["KmsKeyId"], then["PerformanceMode"], now["Encrypted"]), (key, "maxIO", False))
        self.assertIn(f"of {source['FileSystemId']}, completed", self.command("fs", "describe", "then"))
        self.command("fs", "delete", "web", "--mounted")
        dev.wait(lambda: source["FileSystemId"] not in self.command("fs", "list"))
        for copy, data in (then, OLD), (now, NEW):
            with self.mount(copy) as client:
                dev.wait(lambda: client.look() == nfs.OK)
                self.assertTrue(client.read(b"file", len(data)) == data)
                dev.wait(lambda: client.write(b"%d" % random.randrange(1 << 32), b"more") == DQUOT)
        self.command("fsck")

    def test_a_disabled_key_pauses_a_copy(self):
        kms = self.dev.client("kms")
        key, other = (kms.create_key()["KeyMetadata"]["Arn"] for _ in range(2))
        source = self.json("fs", "create", "locked", "--kms-key", key)
        with self.mount(source) as client:
            dev.wait(lambda: client.write(b"file", OLD) == nfs.OK)
            kms.disable_key(KeyId=key)
            dev.wait(lambda: "KeyProblem" in self.json("fs", "describe", "locked"))
        self.dev.restart(lambda: None)
        self.command("fs", "create", "waiting", "--from", "locked", "--kms-key", other, "--no-wait", "--no-mount-targets")
        dev.wait(lambda: "paused at 0%" in self.command("fs", "describe", "waiting"))
        self.assertIn("is being copied", self.dev.run("fs", "delete", "locked", "--mounted").stderr)
        self.assertEqual(len(self.json("mount-target", "list", "locked")), 3)
        self.assertIn("is creating", self.dev.run("mount-target", "create", "waiting").stderr)
        kms.enable_key(KeyId=key)
        dev.wait(lambda: ", completed" in self.command("fs", "describe", "waiting"))
        self.command("mount-target", "create", "waiting")
        with self.mount(self.json("fs", "describe", "waiting")) as client:
            dev.wait(lambda: client.read(b"file", len(OLD)) == OLD)

    def test_holds_and_refusals(self):
        self.command("fs", "create", "held", "--no-mount-targets", "--root-mode", "0777")
        self.command("snapshot", "create", "held", "s")
        self.command("snapshot", "hold", "held", "s", "audit")
        self.assertIn("in use by user/audit", self.dev.run("snapshot", "delete", "held", "s").stderr)
        self.command("snapshot", "release", "held", "s", "user/audit")
        self.command("snapshot", "delete", "held", "s")
        self.assertIn("'s' does not exist", self.dev.run("fs", "create", "--from", "held", "--snapshot", "s").stderr)
        self.command("cluster", "set", "--file-systems-per-account", "1")
        efs = self.dev.client("efs")
        self.assertRaises(efs.exceptions.FileSystemLimitExceeded, efs.create_file_system)
        self.command("cluster", "set", "--file-systems-per-account", "0")
        efs.create_file_system()


if __name__ == "__main__":
    dev.run_tests()
