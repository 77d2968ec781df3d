#!/usr/bin/env python3
"""The audit log, the guards against deletion and `fs du`, on `openefs dev`.

usage: audit_test.py OPENEFS_BINARY
"""

import json
import os
import socket
import subprocess
import sys
import unittest

import dev

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "releases"))
from client import Client


class AuditTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)

    def must(self, *command):
        done = self.dev.run(*command)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def ask(self, *command):
        return json.loads(self.must(*command, "--json").stdout)

    def on_terminal(self, typed, *command):
        master, slave = os.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, slave)
        os.write(master, typed.encode())
        done = subprocess.run([dev.OPENEFS, *command, "--data-dir", os.path.join(self.dev.directory, "data")],
                              stdin=slave, stdout=slave, stderr=slave, timeout=dev.PATIENCE_S)
        os.write(slave, b"END")
        shown = b""
        while not shown.endswith(b"END"):
            shown += os.read(master, 4096)
        return done.returncode, shown.decode()

    def test_a_deletion_is_guarded_and_leaves_a_trace(self):
        fs = self.ask("fs", "create", "web", "--deletion-protection", "on")["FileSystemId"]
        self.assertIn("has deletion protection", self.dev.run("fs", "delete", "web", "--mounted").stderr)
        self.assertEqual(len(self.ask("fs", "describe", "web")["MountTargets"]), 3)
        self.assertIn(f"{fs} is also named web", self.must("fs", "create", "web", "--no-mount-targets").stderr)
        self.must("fs", "update", fs, "--deletion-protection", "off")
        self.must("snapshot", "create", fs)
        code, shown = self.on_terminal("y\n", "fs", "delete", fs, "--mounted")
        self.assertEqual(code, 1)
        self.assertRegex(shown, r"size +6.0 KiB\s+snapshots +1\s+mount targets +3")
        self.assertEqual(self.on_terminal("delete\n", "fs", "delete", fs, "--mounted")[0], 0)

        records = self.ask("audit", "--resource", "web", "--event", "DeleteFileSystem", "--since", "1h")["Records"]
        self.assertEqual([record.get("errorCode") for record in records], [None, "BadRequest"])
        self.assertEqual(records[0]["sourceIPAddress"], socket.gethostname())
        self.assertRegex(self.must("audit").stdout, rf"DeleteFileSystem +ok +{fs} \(web\)")
        pages = self.dev.client("cloudtrail").get_paginator("lookup_events").paginate(
            LookupAttributes=[{"AttributeKey": "EventName", "AttributeValue": "DeleteFileSystem"}],
            PaginationConfig={"PageSize": 1})
        self.assertEqual([json.loads(event["CloudTrailEvent"]) for event in pages.search("Events")], records)

    def test_commands_that_change_something_are_recorded(self):
        self.must("cluster", "set", "--rebuild-after", "2h")
        self.must("access", "list")
        self.dev.run("cluster", "token", "revoke", "openefs1.secret")
        records = self.ask("audit", "--limit", "2")["Records"]
        self.assertEqual([(record["eventName"], record.get("errorCode")) for record in records],
                         [("cluster token revoke", "CommandFailed"), ("cluster set", None)])
        self.assertEqual(records[0]["requestParameters"]["id"], "HIDDEN_DUE_TO_SECURITY_REASONS")
        self.assertIn("rebuild-after", records[1]["requestParameters"])

    def test_du_lists_the_children_of_a_sharded_directory(self):
        address = self.ask("fs", "create", "wide", "--max-io", "--shards", "4")["MountTargets"][0]["IpAddress"]
        client = Client((address, self.dev.nfs_port))
        root = client.mount()
        client.put(root, "file\x1b", bytes(30_000))
        client.put(client.mkdir(client.mkdir(root, "big"), "below"), "data", bytes(100_000))
        client.mkdir(root, "empty")
        children = self.ask("fs", "du", "wide")["Children"]
        self.assertEqual([child["Name"] for child in children], ["big", "file\x1b", "empty"])
        for child in children:
            self.assertEqual(child["Bytes"], self.ask("fs", "du", "wide", child["Name"])["Bytes"])
        self.assertRegex(self.must("fs", "du", "wide", "--children", "2").stdout, r"KiB +big/\n.*file\\x1b\nand 1 more")


if __name__ == "__main__":
    dev.run_tests()
