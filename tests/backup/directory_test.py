#!/usr/bin/python3
"""Disaster recovery from a store in a directory, and from the stored sample of format 1.

usage: directory_test.py OPENEFS_BINARY
"""

import json
import pathlib
import random
import re
import shutil
import subprocess

import disaster
import trees

SAMPLE = pathlib.Path(__file__).resolve().parent / "format-1"
INDEXED_SAMPLE = SAMPLE.with_name("format-1-indexed")


class DirectoryStore(disaster.DisasterCase):
    def test_a_store_and_its_key_survive_the_cluster(self):
        directory = self.scratch / "store"
        store = [directory, *self.key]
        points = self.lose_a_cluster(store, random_blocks=20)
        self.check_without_cluster(store, points)
        cluster = self.start_cluster()
        self.assertIn("belongs to another cluster", cluster.run("backup", "set-store", *store).stderr)
        self.assertIn("wrong recovery key", cluster.run("backup", "attach", directory, "--recovery-key", SAMPLE / "recovery-key").stderr)
        self.check_on_new_cluster(cluster, store, points)

        packs = min(directory.glob("packs/fs-*"))  # of one file system
        for pack in packs.iterdir():
            pack.write_bytes(pack.read_bytes()[:100_000])
        verified = self.offline("verify", *store, status=1)
        damaged = re.findall(rf"(\S+) of \S+ DAMAGED: .*{packs.name}/\w+: truncated", verified)
        self.assertEqual((len(damaged), verified.count(": ok")), (2, 2), verified)
        self.assertIn("/work/large: ", self.offline("extract", *store, damaged[0], self.scratch / "partial", status=1))
        failed = cluster.run("backup", "restore", damaged[0])
        self.assertEqual(failed.returncode, 1)
        self.assertRegex(failed.stderr, rf"{packs.name}/\w+: truncated")

        stores = cluster.must("backup", "stores")
        self.assertRegex(stores, r"current +\S+/data\.backups/")
        cluster.must("backup", "detach", re.search(r"(\w+) +attached", stores)[1])
        self.assertNotIn(damaged[0], cluster.must("backup", "list"))

    def test_another_account_is_recovered(self):
        store, account = [self.scratch / "store", *self.key], ["--account", "111111111111"]
        old = self.start_cluster()
        old.must("backup", "set-store", *store)
        key = re.findall(r"(AWS_\w*ACCESS_KEY\w*)=(\S+)", old.must("access", "create", "tenant", *account))
        efs = old.client("efs", **{name.lower(): value for name, value in key})
        source = efs.create_file_system(Encrypted=True)["FileSystemId"]
        disaster.dev.wait(lambda: "available" in old.must("fs", "list", *account))
        mount = old.mount(source, *account)
        mount.fill(1)
        tree, point = mount.describe(mount.root), old.back_up(source, *account)
        old.must("replication", "create", source, *account)
        self.assertIn("is writable", old.must("replication", "delete", source, *account))
        old.stop()

        new = self.start_cluster()
        new.must("backup", "attach", *store)
        self.assertNotIn(point, new.must("backup", "list"))
        self.assertIn(point, new.must("backup", "list", *account))
        self.assertIn("12 digits", new.run("backup", "list", "--account", "1/2").stderr)
        self.assertIn(" ".join(account), new.must("backup", "restore", point, "--name", "web", *account))
        mount = new.mount("web", *account)
        self.assertEqual(mount.describe(mount.root), tree)

    def test_the_own_store_returns_and_a_reserved_name_is_restored(self):
        store = [self.scratch / "store", *self.key]
        cluster = self.start_cluster()
        store_id = re.search(r"\(store (\w+)\)", cluster.must("backup", "set-store", *store))[1]
        cluster.must("fs", "create", "web", "--no-mount-targets")
        cluster.must("snapshot", "policy", "web", "--directory", "off")
        mount = cluster.mount("web")
        disaster.dev.wait(lambda: "is off" in cluster.must("snapshot", "policy", "web"))
        reserved = mount.mkdir(mount.root, ".snapshot")
        mount.link(mount.put(reserved, "file", b"data"), reserved, ".snapshot")
        point = cluster.back_up("web")

        cluster.must("backup", "detach", store_id)
        cluster.must("backup", "set-store", *store)
        self.assertIn("own, with 1 recovery point", cluster.must("backup", "attach", *store))
        job = cluster.json("backup", "restore", point, "--path", "/", "--name", "copy")
        copy = cluster.mount("copy")
        tree = copy.describe(copy.mount(job["Directory"]))
        self.assertEqual({re.sub(r"-restored-\d+", "", path): entry for path, entry in tree.items()}, mount.describe(mount.root))

    def test_an_old_image_with_an_unreadable_file(self):
        cluster = self.start_cluster()
        data, image = pathlib.Path(cluster.directory, "data"), pathlib.Path(cluster.directory, "image")
        cluster.must("fs", "create", "web", "--no-mount-targets", "--no-encryption")
        mount = cluster.mount("web")
        mount.put(mount.root, "good", b"good")
        mount.put(mount.root, "un\x1blucky", random.Random(1).randbytes(120_000))
        self.assertIn("tested from 1 control node", cluster.must("backup", "set-store", self.scratch / "store", *self.key))
        cluster.restart(lambda: subprocess.check_call(["cp", "-a", data, image]))
        good = cluster.back_up("web")
        self.assertFalse(cluster.json("backup", "create", "web", "--full")["Incremental"])

        def go_back():
            shutil.rmtree(data)
            for segment in image.rename(data).rglob("*.seg"):
                with segment.open("r+b") as file:
                    if len(file.read(16_000).rstrip(b"\0")) > 15_000:
                        file.seek(12_000)
                        file.write(bytes(16))

        cluster.restart(go_back)
        created = cluster.run("backup", "create", "web", "--json")
        job = json.loads(created.stdout)
        self.assertEqual((created.returncode, job["State"], job["LostFiles"]), (1, "PARTIAL", ["/un\x1blucky"]))
        restored = cluster.run("backup", "restore", job["RecoveryPointArn"])
        self.assertEqual(restored.returncode, 1)
        self.assertRegex(restored.stderr, r"incomplete: /un\\\w+lucky")
        disaster.dev.wait(lambda: good in cluster.must("backup", "list"))
        self.assertEqual(sorted(each["Status"] for each in cluster.json("backup", "list")), ["COMPLETED", "COMPLETED", "PARTIAL"])
        cluster.must(*re.search(r"backup take-over \w+", cluster.run("cluster", "status").stdout)[0].split())
        self.assertIn("once in 1 day", cluster.must("backup", "verification", "--days", "1", "--now"))
        disaster.dev.wait(lambda: cluster.must("backup", "list").count("checked") == 3)
        self.assertNotIn("DAMAGED", cluster.must("backup", "list"))
        self.assertNotIn("another writer", cluster.run("cluster", "status").stdout)

    def test_format_1_stays_readable(self):
        # Cluster.make_points wrote the sample. Never regenerate it: add one for each new format.
        store = [SAMPLE / "store", "--recovery-key", SAMPLE / "recovery-key"]
        points = json.loads((SAMPLE / "trees.json").read_text())
        self.check_without_cluster(store, points)
        self.check_on_new_cluster(self.start_cluster(), store, points, have_access_rules=False)
        self.assertIn("no recovery point for none", self.offline("extract", *store, "none", self.scratch / "none", status=1))
        self.assertIn("holds no backup store", self.offline("verify", self.scratch, *store[1:], status=1))

    def test_the_sample_with_pack_indexes_stays_readable(self):
        # Cluster.make_points wrote it too. Its third point is a backup of a partial restore.
        store = [INDEXED_SAMPLE / "store", "--recovery-key", INDEXED_SAMPLE / "recovery-key"]
        self.check_without_cluster(store, json.loads((INDEXED_SAMPLE / "trees.json").read_text()))
        verified = self.offline("verify", *store, "--share", "2/2")
        partial, = re.findall(r"(\S+) of \S+ PARTIAL, without 1 unreadable file", verified)
        self.assertIn(f"{partial}: not backed up: /lost\\x1b[2J\n", verified)
        self.assertIn("/lost\\x1b[2J: the file was unreadable", self.offline("extract", *store, partial, self.scratch / "partial", status=1))
        self.assertEqual({file.name: file.read_bytes() for file in (self.scratch / "partial").iterdir()}, {"kept": b"kept"})
        for share in "0/2", "3/2", "1/0", "half":
            self.assertIn("--share must be N/M", self.offline("verify", *store, "--share", share, status=1))

    def test_the_next_backup_stores_again_what_verify_found_damaged(self):
        store = [self.scratch / "store", *self.key]
        cluster = self.start_cluster()
        cluster.must("backup", "set-store", *store)
        *_, tree = cluster.make_points("sharded", random_blocks=2).values()
        pack = max(store[0].glob("packs/*/*"), key=lambda path: path.stat().st_size)
        with open(pack, "r+b") as file:
            file.seek(50_000)
            file.write(bytes(16))
        verified = self.offline("verify", *store, status=1)
        healed = cluster.back_up("sharded")
        self.assertIn(": ok", self.offline("verify", *store, healed))
        self.offline("extract", *store, healed, self.scratch / "healed")
        self.assertEqual(trees.describe_local(self.scratch / "healed"), trees.as_extracted(tree))
        self.assertEqual(verified.count(": damaged: /work/large\n"), 2, verified)


if __name__ == "__main__":
    disaster.dev.run_tests()
