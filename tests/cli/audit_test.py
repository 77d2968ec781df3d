#!/usr/bin/env python3
"""The audit logs, the guards against deletion and `fs du`, on `openefs dev`.

usage: audit_test.py OPENEFS_BINARY
"""

import base64
import contextlib
import json
import os
import socket
import subprocess
import unittest

import dev
from nfs_client import ANONYMOUS, Client, mode_attribute, opaque, putfh, u32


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

    def file_events(self, *arguments):
        return [json.loads(line) for line in self.must("fs", "audit", *arguments, "--json").stdout.splitlines()]

    def audited_client(self, fs, address):
        """Turns the log on, and waits until the front-end knows."""
        self.assertEqual(self.ask("fs", "audit", fs, "--enable"), {"Enabled": True, "SizeMib": 64})

        def mount():
            client = Client((address, self.dev.nfs_port))
            return self.file_events(fs, "--event", "mount") and client
        return dev.wait(mount)

    def test_who_deleted_this_file(self):
        made = self.ask("fs", "create", "files")
        address = made["MountTargets"][0]["IpAddress"]
        early = Client((address, self.dev.nfs_port))
        a = early.mkdir(early.mount(), "a")
        self.assertIn("is off", self.must("fs", "audit", "files").stderr)
        client = self.audited_client("files", address)
        root = client.mount()
        b = client.mkdir(a, "confidential")
        client.put(b, "c", b"data")
        client.call(putfh(client.put(a, "kept", b"")), u32(34) + ANONYMOUS + mode_attribute(0o600))
        early.remove(b, "c")  # a connection from before it was turned on
        client.remove(a, "confidential")
        client.call(putfh(root), u32(6, 2) + opaque(b"\xff\x1b") + mode_attribute(0o700))
        client.rename(root, "a", root, "z")

        events = self.file_events("files", "--path", "a//confidential/c/", "--since", "1h")
        self.assertEqual([(event["Event"], event["Path"]) for event in events],
                         [("rename", "/a"), ("remove", "/a/confidential/c"), ("create", "/a/confidential/c")])
        self.assertEqual((events[1]["Uid"], events[1]["ClientAddress"]), (0, early.connection.getsockname()[0]))
        self.assertEqual(self.file_events("files", "--inode", events[1]["Inode"], "--limit", "1"), [events[1]])
        self.assertEqual(self.file_events("files", "--uid", "7"), [])
        self.assertEqual(self.file_events("files", "--client", "192.0.2.1"), [])
        [odd] = self.file_events("files", "--path", b"/\xff\x1b")
        self.assertEqual(base64.b64decode(odd["PathBytes"]), b"/\xff\x1b")
        self.assertRegex(self.must("fs", "audit", "files").stdout,
                         r"(?s)create +/\\xff\\x1b\n.*permissions +/a/kept \(0644 0:0 -> 0600 0:0\)")
        for arguments, error in [(("--path", "/a/../b"), "`..`"), (("--uid", "me"), "user 'me' is not a numeric id"), (("--size-mib", "0"), "SizeMib must"),
                                 (("--enable", "--path", "/a"), "excludes"), (("--account", "111111111111"), "FileSystemNotFound"),
                                 (("--account", "111111111111", "--disable"), "FileSystemNotFound")]:
            self.assertIn(error, self.dev.run("fs", "audit", made["FileSystemId"], *arguments).stderr)

        self.must("fs", "audit", "files", "--disable")

        def is_unrecorded():
            before = self.file_events("files")
            client.mkdir(root, f"unrecorded{len(before)}")
            return self.file_events("files") == before
        dev.wait(is_unrecorded)
        self.assertEqual(self.file_events("files", "--path", "/a/confidential/c"), events)
        status = self.ask("fs", "audit", "files", "--status")
        self.assertEqual((status["Enabled"], status["DroppedEvents"]), (False, 0))
        for folder, _, names in os.walk(self.dev.directory):
            for name in names:
                with contextlib.suppress(OSError), open(os.path.join(folder, name), "rb") as file:
                    self.assertFalse(b"confidential" in file.read(), f"{folder}/{name} has a name in clear")

    def test_file_events_through_an_access_point(self):
        fs = self.ask("fs", "create", "shared", "--no-mount-targets")["FileSystemId"]
        point = self.dev.client("efs").create_access_point(
            FileSystemId=fs, PosixUser={"Uid": 1001, "Gid": 1002},
            RootDirectory={"Path": "/home/app", "CreationInfo": {"OwnerUid": 1001, "OwnerGid": 1002, "Permissions": "755"}})["AccessPointId"]
        self.must("mount-target", "create", fs, "--access-point", point)
        client = self.audited_client(fs, self.ask("mount-target", "list", fs)[0]["IpAddress"])
        client.mkdir(client.mount(), "made")
        [event] = self.file_events(fs, "--event", "create", "--uid", "0")
        self.assertEqual([event[member] for member in ("Path", "Uid", "Gid", "ClaimedUid", "AccessPointId")],
                         ["/home/app/made", 1001, 1002, 0, point])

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
