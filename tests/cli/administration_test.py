#!/usr/bin/python3
"""What an administrator asks in a later week: who uses what, when backups run, and which settings are refused.

usage: administration_test.py OPENEFS_BINARY [CLASS...]
"""

import json
import os
import pathlib
import re
import socket
import urllib.error
import urllib.request

import botocore.auth
import botocore.awsrequest
import botocore.credentials

import launcher
import receivers
from home_directories_test import ANN, BOB, MAX_IO, Case, groups
from nfs_client import DQUOT, status_of
from waiting import wait_for

XDEV = 18
SYSTEM_BUNDLE = pathlib.Path("/etc/ssl/certs/ca-certificates.crt")


class Owners(Case):
    def homes(self, *options):
        self.dev.run(*self.upload(groups([2000]), "--force"))
        fs = self.create(*options)
        client = self.mount(fs)
        users = client.mkdir(client.mount(), "users")
        self.command("quota", "set", fs, "--each-in", "/users", "--files", "20")
        homes = {uid: client.mkdir(users, name) for uid, name in ((ANN, "ann"), (BOB, "bob"))}
        for uid, home in homes.items():
            client.chown(home, uid, 2000)
        return fs, client, homes

    def test_a_new_home_is_limited_at_once_and_its_owner_is_named(self):
        for options in (), MAX_IO:
            fs, client, homes = self.homes(*options)
            library = client.put(client.mount(), "library", b"shared")
            self.assertEqual(status_of(client.link, library, homes[ANN], "library"), XDEV)
            client.become(ANN)
            for number in range(19):
                client.put(homes[ANN], str(number), b"x" * 5000)
            self.assertEqual(status_of(client.put, homes[ANN], "more", b""), DQUOT)
            self.assertRegex(self.command("fs", "owners", fs, "/users"), r"(?s)\n1001 \(ann\) +156.0 KiB +20\n.*\n2000 \(g2000\) +8.0 KiB +2\n")
            whole = json.loads(self.command("fs", "owners", fs, "--json"))
            self.assertEqual({user["OwnerName"]: user["Files"] for user in whole["Users"]}, {"ann": 20, "bob": 1, "root": 3})
            self.assertRegex(self.command("top", fs, "--once", "--minutes"), r"\n1001 \(ann\) +" + fs)
            self.assertIn("user 1002 (bob)", self.command("quota", "set", fs, "--user", "bob", "--files", "5"))
            self.assert_refused("user 'nobody-such' is not a numeric id", "quota", "set", fs, "--user", "nobody-such", "--files", "5")
            self.assert_refused("no directory", "fs", "owners", fs, "/missing")
            wait_for(lambda: f"/users/ann in {fs}" in self.dev.run("cluster", "status").stdout, "the full home in status")
            self.command("quota", "set", fs, "--path", "/users/ann", "--files", "40")
            wait_for(lambda: "/users/ann" not in self.dev.run("cluster", "status").stdout, "room in the home")


class Backups(Case):
    def download(self, key, **members):
        url, body = self.dev.environment["AWS_ENDPOINT_URL"] + "/openefs/2026-12-01/recovery-point-file", json.dumps(members).encode()
        request = botocore.awsrequest.AWSRequest("POST", url, {"Content-Type": "application/json"}, body)
        credentials = botocore.credentials.Credentials(key["AWS_ACCESS_KEY_ID"], key["AWS_SECRET_ACCESS_KEY"])
        botocore.auth.SigV4Auth(credentials, "backup", "us-east-1").add_auth(request)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(urllib.request.Request(url, body, dict(request.headers))) as answer:
                return answer.read()
        except urllib.error.HTTPError as error:
            return f"{error.code} {error.read().decode()}"

    def back_up(self, fs):
        return json.loads(self.command("backup", "create", fs, "--json"))["RecoveryPointArn"]

    def test_the_schedule(self):
        self.assertIn("05:00 (Etc/UTC)", self.command("backup", "schedule"))
        self.command("backup", "schedule", "--at", "2:30", "--time-zone", "Asia/Tokyo", "--keep-weekly", "8", "--keep-monthly", "12")
        for why, *flags in ("not a time of day", "--at", "25:00"), ("not a time zone", "--time-zone", "Tokio"):
            self.assert_refused(why, "backup", "schedule", "--keep-daily", "1", *flags)
        self.assertEqual(re.findall(r"(\w+): next run \(UTC\) \S+ (\S+), kept (\d+)", self.command("backup", "policy", self.create(), "on")),
                         [("daily", "17:30:00", "35"), ("weekly", "17:30:00", "56"), ("monthly", "17:30:00", "372")])
        plan = self.dev.client("backup").get_backup_plan(BackupPlanId="aws/efs/automatic-backup-plan")["BackupPlan"]
        self.assertEqual(plan["Rules"][1]["ScheduleExpression"], "cron(30 2 ? * SUN *)")

    def test_find_names_the_points_of_each_version(self):
        fs = self.create()
        client = self.mount(fs)
        self.assertRegex(self.command("fs", "list"), fs + ".* never")
        self.back_up(fs)
        home = client.mkdir(client.mount(), "home")
        client.put(home, "thesis", b"draft")
        points = [self.back_up(fs), self.back_up(fs)]
        client.put(home, "thesis", b"the final text")
        points.append(self.back_up(fs))
        client.remove(home, "thesis")
        self.back_up(fs)
        first, second, third = (arn.rpartition(":")[2] for arn in points)
        found = map(json.loads, self.command("backup", "find", fs, "the*", "--path", "/home", "--json").splitlines())
        self.assertEqual([(each["Size"], each["RecoveryPoints"]) for each in found], [(14, [third]), (5, [second, first])])
        self.assertRegex(self.command("backup", "find", fs, "thesis"), f"/home/thesis\n  in {second} of .* UTC, and in 1 more back to")
        self.assert_refused("no path /other", "backup", "find", fs, "thesis", "--path", "/other")
        self.assertRegex(self.command("fs", "list"), fs + r".* \d{4}-\d\d-\d\d \d\d:")

    def test_a_download_has_the_bytes_and_needs_the_right_to_read(self):
        fs = self.create()
        client = self.mount(fs)
        file, data = client.put(client.mount(), "image", b"", 0o600), bytearray(3 << 20)
        for offset, length in (100, 5000), (300_000, 900_000), (2 << 20, 70_000):
            data[offset:offset + length] = os.urandom(length)
            for start in range(offset, offset + length, 50_000):
                client.write(file, start, bytes(data[start:min(start + 50_000, offset + length)]))
        client.truncate(file, len(data))
        point = {"RecoveryPointArn": self.back_up(fs), "EncodedPath": "/image"}
        self.command("fs", "update", fs, "--root-squash")
        for offset, length in (0, 8 << 20), (101, 1), (4000, 400_000), (1_300_000, 10), (len(data) - 1, 9), (len(data) + 1, 9):
            self.assertEqual(self.download(self.dev.environment, **point, Offset=offset, Length=length), data[offset:offset + length], offset)
        self.assertRegex(self.download(self.dev.environment, **point | {"EncodedPath": "/"}), "400 .*regular file")
        self.assertIn("DownloadRecoveryPointFile", self.command("audit"))
        for number, right in enumerate(("ClientMount", "ClientRootAccess", "Restore")):
            key = self.dev.new_key(f"limited{number}", {"Effect": "Deny", "Action": "elasticfilesystem:" + right})
            self.assertRegex(self.download(key, **point), "403 .*" + right)


class Settings(Case):
    def file(self, name, text):
        path = pathlib.Path(self.dev.directory, name)
        path.write_text(text)
        return str(path)

    def s3(self, port):
        os.environ.update(AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="secret")
        return "s3://bucket", "--endpoint", f"http://127.0.0.1:{port}"

    def test_a_system_bundle_is_kept_and_a_broken_one_refused(self):
        bundle = SYSTEM_BUNDLE.read_text()
        self.assertGreater(len(bundle), 100_000)
        with receivers.Webhook() as hook:
            url = f"http://127.0.0.1:{hook.server_address[1]}/"
            self.command("notices", "set", "--webhook", url, "--smtp", "localhost", "--to", "a@example.com", "--ca-file", str(SYSTEM_BUNDLE))
        before = self.command("notices", "list")
        for why, *flags in (("damaged PEM", "--ca-file", self.file("cut", bundle[:3000])), ("no PEM", "--ca-file", self.file("text", "text")),
                            ("at most 450000", "--ca-file", self.file("many", 4 * bundle)), ("one line", "--name", "a\nb")):
            self.assert_refused(why, "notices", "set", "--webhook", "https://127.0.0.1:9/", *flags)
        self.assertEqual(self.command("notices", "list"), before)
        self.command("notices", "clear")

    def test_a_refused_store_is_named_soon_and_leaves_nothing(self):
        key, store = (pathlib.Path(self.dev.directory, name) for name in ("key", "store"))
        with socket.create_server(("127.0.0.1", 0)) as hung:
            for why, port in ("port from 1 to 65535", 0), ("port from 1 to 65535", 70000), ("has not answered in 10 s", hung.getsockname()[1]):
                self.assert_refused(why, "cluster", "bucket", "set", *self.s3(port))
                self.assert_refused(why, "backup", "set-store", *self.s3(port), "--recovery-key", str(key))
        self.assert_refused("cannot create the recovery key", "backup", "set-store", str(store), "--recovery-key", str(key / "below"))
        self.assertEqual((key.exists(), store.exists()), (False, False))

    def test_a_huge_line_of_users_is_refused(self):
        for line in "x" * (100 << 20), ":" * (100 << 20):
            path = self.file("huge", line)
            self.assert_refused("has a line of 104857600 bytes", "user-groups", "set", "--users-from", path)
            self.assert_refused("line 1", "user-groups", "set", "--passwd", path, "--group", path)


if __name__ == "__main__":
    launcher.run_tests()
