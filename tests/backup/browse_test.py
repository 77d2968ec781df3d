#!/usr/bin/python3
"""Finding files in a recovery point, and rotating the recovery key.

usage: browse_test.py OPENEFS_BINARY
"""

import json
import pathlib
import re
import shutil
import urllib.error
import urllib.parse
import urllib.request

import botocore.auth
import botocore.awsrequest
import botocore.credentials

import disaster

SAMPLE = pathlib.Path(__file__).resolve().parent / "format-1"
HOSTILE = "<b>\x1b[2J\n%41 +.txt"


def by_path(files):
    return {urllib.parse.unquote(file["EncodedPath"]): file for file in files}


def list_files(cluster, key, **members):
    url, body = cluster.environment["AWS_ENDPOINT_URL"] + "/openefs/2026-12-01/recovery-point-files", json.dumps(members).encode()
    request = botocore.awsrequest.AWSRequest("POST", url, {"Content-Type": "application/json"}, body)
    credentials = botocore.credentials.Credentials(key["AWS_ACCESS_KEY_ID"], key["AWS_SECRET_ACCESS_KEY"])
    botocore.auth.SigV4Auth(credentials, "backup", "us-east-1").add_auth(request)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(urllib.request.Request(url, body, dict(request.headers))) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        return f"{error.code} {error.read().decode()}"


class Browsing(disaster.DisasterCase):
    def assert_describes(self, files, tree):
        self.assertEqual({path: (int(file["Permissions"], 8), [file["Uid"], file["Gid"]], file["ModificationTime"], file.get("Target"))
                          for path, file in by_path(files).items()},
                         {path: (entry["mode"], entry["owner"], entry["mtime"][0], entry.get("target")) for path, entry in tree.items() if path})

    def test_without_a_cluster(self):
        store = ["--store", SAMPLE / "store", "--recovery-key", SAMPLE / "recovery-key"]
        for point, tree in json.loads((SAMPLE / "trees.json").read_text()).items():
            self.assert_describes(map(json.loads, self.offline("find", point, "*", "--json", *store).splitlines()), tree)
        self.assertEqual(re.findall("Z (.*)", self.offline("ls", point, *store)), ["/home", "/linked too", "/work"])
        self.assertEqual(self.offline("find", point, "PROG*", "-i", *store),
                         "-rwsr-s--x  1000  1001          300 1938-04-24T22:13:20Z /home/Änn's files/program\n")
        self.assertIn("no name matches", self.offline("find", point, "program", "--path", "/work", *store, status=1))
        self.assertIn("no path /home/bob", self.offline("ls", point, "/home/bob/file", *store, status=1))

    def test_a_name_selects_the_newest_point(self):
        store = ["--store", shutil.copytree(SAMPLE / "store", self.scratch / "store"), "--recovery-key", SAMPLE / "recovery-key"]
        self.assertIn("/home/moved", self.offline("ls", "general", "/home", *store))
        first, second = re.findall(r"^(\S+) .* general ", self.offline("inspect", *store[1:]), re.MULTILINE)
        next(self.scratch.glob(f"store/points/*/{second}")).write_text("junk")
        self.assertIn(f"pass {first}", self.offline("ls", "general", *store, status=1))
        self.assertIn("/work/doomed", self.offline("ls", first, "/work", *store))

    def test_the_recovery_key_is_rotated(self):
        store, old, new = self.scratch / "store", SAMPLE / "recovery-key", self.scratch / "new"
        shutil.copytree(SAMPLE / "store", store)
        rotate = ["rotate-key", store, "--recovery-key", old, "--new-recovery-key"]
        self.assertIn("the same", self.offline(*rotate, old, status=1))
        self.assertIn("inside the store", self.offline(*rotate, store / "key", status=1))
        self.assertIn("No such file", self.offline(*rotate, self.scratch / "none/key", status=1))
        for _ in range(2):
            self.offline(*rotate, new)
        self.assertIn("wrong recovery key", self.offline(*rotate, self.scratch / "third", status=1))
        self.assertEqual(self.offline("verify", store, "--recovery-key", new).count(": ok"), 4)
        (store / "config").unlink()
        self.assertIn("wrong recovery key", self.offline("inspect", store, "--recovery-key", old, status=1))

    def test_with_a_cluster(self):
        cluster, store = self.start_cluster(), self.scratch / "store"
        cluster.must("backup", "set-store", store, *self.key)
        cluster.must("fs", "create", "web", "--no-mount-targets")
        mount = cluster.mount("web")
        mount.fill(1)
        cluster.back_up("web")
        cluster.must("backup", "rotate-key", store, "--new-recovery-key", self.scratch / "new")  # as if the key were lost
        mount.put(mount.mkdir(mount.root, HOSTILE), "inner", b"")
        tree, arn = mount.describe(mount.root), cluster.json("backup", "create", "web")["RecoveryPointArn"]
        self.assertEqual(self.offline("verify", store, "--recovery-key", self.scratch / "new").count(": ok"), 2)

        cluster.must("fs", "delete", "web", "--mounted")
        self.assert_describes(map(json.loads, cluster.must("backup", "find", "web", "*", "--json").splitlines()), tree)
        self.assertIn(r"/<b>\x1b[2J\n%41 +.txt", cluster.must("backup", "ls", arn))
        self.assertIn("no recovery point", cluster.run("backup", "ls", arn, "--account", "111111111111").stderr)
        self.check_pages(cluster, arn, tree)
        self.check_permissions(cluster, arn)
        store.rename(self.scratch / "unmounted")
        self.assertRegex(list_files(cluster, cluster.environment, RecoveryPointArn=arn, EncodedPath="/"), "503 .*not mounted")

    def check_pages(self, cluster, arn, tree):
        def page(path="/", **members):
            return list_files(cluster, cluster.environment, RecoveryPointArn=arn, EncodedPath=path, MaxResults=3, **members)
        pages = [page(Pattern="*")]
        while "NextMarker" in pages[-1]:
            self.assertLessEqual(len(pages[-1]["Files"]), 3)
            pages.append(page(Pattern="*", Marker=pages[-1]["NextMarker"]))
        files = [file for each in pages for file in each["Files"]]
        self.assertGreater(len(pages), 3)
        self.assertEqual(len(files), len(tree) - 1)
        self.assert_describes(files, tree)
        self.assertEqual(list(by_path(page(by_path(files)["/" + HOSTILE]["EncodedPath"])["Files"])), [f"/{HOSTILE}/inner"])
        self.assertRegex(page("/%"), "400 .*percent-encoded")
        self.assertRegex(page("/%ff"), "400 .*no path")
        self.assertRegex(page(Marker="x"), "400 .*marker")

    def check_permissions(self, cluster, arn):
        def browse(user, actions, *statements):
            policy = self.scratch / user
            policy.write_text(json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": actions, "Resource": "*"}, *statements]}))
            key = dict(re.findall(r"(AWS_\w+)=(\S+)", cluster.must("access", "create", user, "--policy", policy)))
            return list_files(cluster, key, RecoveryPointArn=arn, EncodedPath="/")
        needed = ["backup:List*", "backup:StartRestoreJob", "elasticfilesystem:Restore"]
        self.assertEqual(len(browse("restorer", needed)["Files"]), 4)
        self.assertRegex(browse("auditor", needed[:1]), "403 .*backup:StartRestoreJob")
        self.assertRegex(browse("stranger", needed[:2]), "403 .*elasticfilesystem:Restore")
        deny = {"Effect": "Deny", "Action": "backup:StartRestoreJob", "Resource": "arn:aws:backup:*:*:backup-vault:Default"}
        self.assertRegex(browse("excluded", needed, deny), "403 .*backup-vault:Default")


if __name__ == "__main__":
    disaster.dev.run_tests()
