#!/usr/bin/env python3
"""Who holds a lock, and the eviction of a client, on `openefs dev`.

usage: locks_test.py OPENEFS_BINARY
"""

import json
import re
import unittest

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.httpsession import URLLib3Session

import dev
from nfs import u32
from nfs_client import STALE, Client, putfh, status_of, text

DENIED, BADSESSION = 10010, 10052


class LocksTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)
        cls.key = cls.dev.environment["AWS_ACCESS_KEY_ID"], cls.dev.environment["AWS_SECRET_ACCESS_KEY"]

    def must(self, *command):
        done = self.dev.run(*command)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def ask(self, *command):
        return json.loads(self.must(*command, "--json"))

    def api(self, method, route, key=None):
        request = AWSRequest(method, f"{self.dev.environment['AWS_ENDPOINT_URL']}/openefs/2026-12-01/file-systems/{route}")
        SigV4Auth(Credentials(*(key or self.key)), "elasticfilesystem", self.dev.environment["AWS_DEFAULT_REGION"]).add_auth(request)
        http = URLLib3Session()
        self.addCleanup(http.close)
        return json.loads(http.send(request.prepare()).content)

    def pages(self, route, member):
        page = self.api("GET", route)
        items = page[member]
        while "NextToken" in page:
            page = self.api("GET", f"{route}&NextToken={page['NextToken']}")
            items += page[member]
        return items

    def create(self, name, *options):
        """The id, and a client at each of two mount targets."""
        made = self.ask("fs", "create", name, *options)
        return made["FileSystemId"], *(Client((each["IpAddress"], self.dev.nfs_port)) for each in made["MountTargets"][:2])

    def held(self, *arguments):
        return sorted((each["Type"], each.get("Path", "")) for each in self.ask("fs", "locks", *arguments)["Locks"])

    def check_listing_and_eviction(self, *options):
        fs, holder, waiter = self.create("shared", *options)
        root = holder.mount()
        directories = [holder.mkdir(root, f"d{i}") for i in range(4)]  # with Max I/O, in different shards
        names = ["f\x1b", "f", "f", "f"]
        files = list(map(holder.open, directories, names))
        for file in files:
            holder.lock(*file)
        deleted, _ = holder.open(root, "deleted")
        holder.remove(root, "deleted")
        wanted = list(map(waiter.open, directories, names))
        self.assertEqual(status_of(waiter.lock, *wanted[1]), DENIED)

        lock, *opens = self.ask("fs", "locks", fs, "d1//f")["Locks"]
        self.assertEqual([lock[name] for name in ("Type", "Mode", "Start", "End", "Path")], ["LOCK", "WRITE", "0", "99", "/d1/f"])
        self.assertEqual([each["Mode"] for each in opens], ["READ_WRITE"] * 2)
        client = lock["Client"]["ClientId"]
        self.assertRegex(self.must("fs", "locks", fs), rf"lock +write 0-99 +{client} +127\.\S+ +[0-9a-f]{{32}} +active +/d0/f\\x1b\n")
        paths = [f"/d{i}/{name}" for i, name in enumerate(names)]
        self.assertEqual(self.held(fs, "--client", client), [("LOCK", path) for path in paths] + [("OPEN", path) for path in ["", *paths]])
        self.assertIn("(deleted, inode ", self.must("fs", "locks", fs, "--client", client))
        for limit, truncated in (12, True), (13, False):
            listed = self.ask("fs", "locks", fs, "--limit", str(limit))
            self.assertEqual((len(listed["Locks"]), listed["Truncated"]), (limit, truncated))
        for size in 1, 3:
            paged = self.pages(f"{fs}/locks?MaxResults={size}", "Locks")
            self.assertEqual(*([(each["Inode"], each["Client"]["ClientId"]) for each in locks] for locks in (paged, listed["Locks"])))
        self.assertEqual(len(self.pages(f"{fs}/nfs-clients?MaxResults=1", "Clients")), 2)

        self.assertIn(lock["Client"]["ClientName"], self.must("fs", "evict", fs, client))
        self.assertEqual(status_of(holder.call), BADSESSION)
        for file in wanted:
            dev.wait(lambda: status_of(waiter.lock, *file) == 0)
        self.assertEqual(status_of(holder.write, files[1][0], 0, b"late", files[1][1]), BADSESSION)
        self.assertEqual(status_of(waiter.read, deleted), STALE)  # it is kept for the evicted client alone
        self.assertEqual(len(self.ask("fs", "clients", fs)), 1)
        self.assertEqual(self.held(fs), [("KEPT", ""), *((kind, path) for kind in ("LOCK", "OPEN") for path in paths)])
        record, = self.ask("audit", "--resource", fs, "--event", "EvictClient")["Records"]
        self.assertEqual(record["responseElements"]["clientName"], lock["Client"]["ClientName"])
        self.assertIn("ClientNotFound", self.dev.run("fs", "evict", fs, client).stderr)

    def test_general_purpose(self):
        self.check_listing_and_eviction()

    def test_max_io(self):
        self.check_listing_and_eviction("--max-io", "--shards", "64")

    def test_a_file_in_a_snapshot_and_a_second_name(self):
        fs, client, _ = self.create("linked")
        root = client.mount()
        file, _ = client.open(root, "first")
        self.must("snapshot", "create", fs, "then")
        client.link(file, client.mkdir(root, "other"), "second")
        client.remove(root, "first")
        client.call(putfh(client.mount("/.snapshot/then")), u32(18, 0, 1, 0) + client.owner + u32(0, 0) + text("first"))  # OPEN to read
        self.assertEqual(self.held(fs), [("OPEN", "/.snapshot/then/first"), ("OPEN", "/other/second")])
        self.assertEqual(self.held(fs, "/.snapshot/then/first"), [("OPEN", "/.snapshot/then/first")])

    def test_other_accounts_and_bad_input(self):
        fs, holder, _ = self.create("private")
        root = holder.mount()
        holder.lock(*holder.open(root, "file"))
        holder.symlink(root, "link", "/")
        client = self.ask("fs", "locks", fs)["Locks"][0]["Client"]["ClientId"]
        key = re.findall(r"=(\S+)", self.must("access", "create", "--account", "111111111111", "tenant"))
        own = self.dev.client("efs", aws_access_key_id=key[0], aws_secret_access_key=key[1]).create_file_system()["FileSystemId"]
        dev.wait(lambda: self.api("GET", f"{own}/nfs-clients", key) == {"Clients": []})
        for method, route, code in (("GET", f"{fs}/locks", "FileSystemNotFound"),
                                    ("GET", f"{fs}/nfs-clients", "FileSystemNotFound"),
                                    ("DELETE", f"{fs}/nfs-clients/{client}", "FileSystemNotFound"),
                                    ("DELETE", f"{own}/nfs-clients/{client}", "ClientNotFound"),
                                    ("GET", f"{own}/locks?ClientId={client}", "ClientNotFound"),
                                    ("GET", f"{own}/locks?NextToken=0.1.", "BadRequest"),
                                    ("GET", f"{own}/nfs-clients?NextToken=x", "BadRequest")):
            self.assertEqual(self.api(method, route, key).get("ErrorCode"), code, route)
        for arguments, why in ((["/missing"], "no file /missing"), (["/"], "not a regular file"), (["/link/file"], "not followed"),
                               (["--client", "0" * 16], "hexadecimal"), (["--client", "10.0.0.1"], "hexadecimal")):
            self.assertIn(why, self.dev.run("fs", "locks", fs, *arguments).stderr)
        self.assertEqual(self.held(fs), [("LOCK", "/file"), ("OPEN", "/file")])


if __name__ == "__main__":
    dev.run_tests()
