#!/usr/bin/env python3
"""The CSI controller against `openefs dev`, with a key that has only the manual's policy.

usage: controller_test.py OPENEFS_BINARY
"""

import concurrent.futures
import contextlib
import http.client
import http.server
import json
import pathlib
import re
import subprocess
import threading
import unittest

import grpc

import driver
from driver import MIB, Code, capability, volume_request

import dev  # driver has put its folder on the path
import nfs
from ports import free_port

DQUOT = 69
READ_ONLY = "MULTI_NODE_READER_ONLY"
MISSING = "fs-0123456789abcdef0"


class Proxy(http.server.ThreadingHTTPServer):
    """Stands before the API. `fault(method, path)` sees each request that the API has executed, and may replace its reply."""

    def __init__(self, api_port, fault):
        class Handler(http.server.BaseHTTPRequestHandler):
            def forward(self):
                with contextlib.closing(http.client.HTTPConnection("127.0.0.1", api_port)) as api:
                    api.request(self.command, self.path, self.rfile.read(int(self.headers["Content-Length"] or 0)), dict(self.headers))
                    reply = api.getresponse()
                    status, body = reply.status, reply.read()
                status, body = fault(self.command, self.path) or (status, body)
                with contextlib.suppress(ConnectionError):
                    self.send_response(status)
                    self.end_headers()
                    self.wfile.write(body)

            do_GET = do_PUT = do_POST = do_DELETE = forward

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,)).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Controller(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)
        cls.directory = pathlib.Path(cls.dev.directory)
        cls.efs = cls.dev.client("efs")
        cls.api = cls.dev.environment["AWS_ENDPOINT_URL"]
        (cls.directory / "policy").write_text(driver.manual_policy("controller"))
        cls.key, cls.owner_key = cls.directory / "key", cls.directory / "owner-key"
        cls.key.write_text(cls.dev.run("access", "create", "csi", "--policy", str(cls.directory / "policy")).stdout)
        cls.owner_key.write_text("".join(f"{name}={value}\r\n" for name, value in cls.dev.environment.items()))
        cls.csi = driver.controller(dev.OPENEFS, cls.directory, "--api", cls.api, "--credentials", cls.key).start()
        cls.addClassCleanup(cls.csi.stop)

    def another(self, *apis, key=None, **options):
        words = [word for api in apis or [self.api] for word in ("--api", api)]
        process = driver.controller(dev.OPENEFS, self.directory, *words, "--credentials", key or self.key, **options).start()
        self.addCleanup(process.stop)
        return process

    def command(self, *words):
        done = self.dev.run(*words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    @contextlib.contextmanager
    def mounted(self, volume):
        address = re.search(r"(\S+):/ ", self.command("mount-target", "create", volume, "--zone", "az-a"))[1]
        with nfs.mount(address, self.dev.nfs_port) as client:
            yield client

    def describe(self, volume):
        return self.efs.describe_file_systems(FileSystemId=volume)["FileSystems"][0]

    def living(self):
        return {one["FileSystemId"]: one.get("Name") for one in self.efs.describe_file_systems()["FileSystems"]
                if one["LifeCycleState"] != "deleting"}

    def quota(self, volume):
        quota, = json.loads(self.command("quota", "list", volume, "--json"))
        return quota["State"], quota["MaxBytes"]

    def assert_refused(self, code, words, method, csi=None, **fields):
        got, message = (csi or self.csi).refusal(method, **fields)
        self.assertEqual(got, code, message)
        self.assertIn(words, message)

    def life_of_volumes(self, prefix, call):
        """Every method that changes something. Nothing may be left at the end."""
        def create(name, **options):
            return call("CreateVolume", **volume_request(f"{prefix}-{name}", **options)).volume.volume_id

        def ours():
            return sorted(fs for fs, name in self.living().items() if (name or "").startswith(prefix))

        volume = create("volume")
        self.assertEqual(self.quota(volume), ("ACTIVE", 8 * MIB))
        expanded = call("ControllerExpandVolume", volume_id=volume, capacity_range={"required_bytes": 9 * MIB})
        self.assertEqual((expanded.capacity_bytes, expanded.node_expansion_required), (9 * MIB, False))
        self.assertEqual(self.quota(volume), ("ACTIVE", 9 * MIB))
        snapshot = call("CreateSnapshot", name=prefix, source_volume_id=volume).snapshot
        self.assertEqual((snapshot.ready_to_use, snapshot.size_bytes, snapshot.source_volume_id), (True, 9 * MIB, volume))
        self.assertEqual(self.command("snapshot", "list", volume).count(f"csi.prod.{prefix}"), 1)
        clone = create("clone", clone=volume, size=9 * MIB)
        dev.wait(lambda: self.command("snapshot", "list", volume).count("snap-") == 1)  # the clone's own has gone

        call("DeleteVolume", volume_id=volume)
        restored = create("restored", snapshot=snapshot.snapshot_id, size=10 * MIB)
        self.assertEqual(self.quota(restored), ("ACTIVE", 10 * MIB))
        reader = create("reader", snapshot=snapshot.snapshot_id, mode=READ_ONLY)
        self.assertEqual(ours(), sorted([volume, clone, restored]))
        self.assert_refused(Code.FAILED_PRECONDITION, "SnapshotInUse", "DeleteSnapshot", snapshot_id=snapshot.snapshot_id)
        for each in (reader, restored, clone):
            call("DeleteVolume", volume_id=each)
        self.assertEqual(ours(), [volume])
        call("DeleteSnapshot", snapshot_id=snapshot.snapshot_id)
        self.assertEqual(ours(), [])

    def test_each_call_twice(self):
        def twice(method, **fields):
            first = self.csi.call(method, **fields)
            self.assertEqual(self.csi.call(method, **fields), first)
            return first
        self.life_of_volumes("twice", twice)

    def test_each_call_at_once_in_two_processes(self):
        processes = [self.csi, self.another()] * 2

        def at_once(method, **fields):
            with concurrent.futures.ThreadPoolExecutor(len(processes)) as pool:
                replies = list(pool.map(lambda process: process.call(method, **fields), processes))
            self.assertEqual(replies, replies[:1] * len(processes))
            return replies[0]
        self.life_of_volumes("together", at_once)

    def test_each_call_killed_after_each_of_its_changes(self):
        changes, killed_in = set(), set()

        def kill_at_new_change(method, path):
            if method != "GET" and (method, path) not in changes:
                changes.add((method, path))
                victim.process.kill()
                victim.process.wait()

        def until_done(method, **fields):
            changes.clear()
            while True:
                try:
                    return victim.call(method, **fields)
                except grpc.RpcError as error:
                    self.assertEqual(error.code(), Code.UNAVAILABLE, error.details())
                    self.assertEqual(victim.process.wait(dev.PATIENCE_S), -9)
                    killed_in.add(method)
                    victim.start()

        with Proxy(self.dev.api_port, kill_at_new_change) as proxy:
            victim = self.another(proxy.url)
            self.life_of_volumes("killed", until_done)
        self.assertEqual(killed_in, {"CreateVolume", "ControllerExpandVolume", "CreateSnapshot", "DeleteVolume", "DeleteSnapshot"})

    def test_a_size_is_a_hard_limit_that_only_grows(self):
        volume = self.csi.create("limited", size=64 << 10).volume_id
        with self.mounted(volume) as client:
            def write():
                return dev.wait(lambda: {client.write(b"file", bytes(128 << 10))} - {nfs.DELAY})
            self.assertEqual(write(), {DQUOT})
            for size in (MIB, 4096):
                reply = self.csi.call("ControllerExpandVolume", volume_id=volume, capacity_range={"required_bytes": size})
                self.assertEqual(reply.capacity_bytes, MIB)
            self.assertEqual(write(), {nfs.OK})
        self.assert_refused(Code.FAILED_PRECONDITION, "mount targets", "DeleteVolume", volume_id=volume)

    def test_a_storage_class_sets_up_the_file_system(self):
        claim = {"csi.storage.k8s.io/pvc/name": "data", "csi.storage.k8s.io/pvc/namespace": "shop"}
        volume = self.csi.create("classy", backups="true", encrypted="true", provisionedMibps="200", maxFiles="100",
                                 tags="team = web, cost=7,", **claim).volume_id
        described = self.describe(volume)
        self.assertEqual((described["Encrypted"], described["ProvisionedThroughputInMibps"], described["NumberOfMountTargets"]),
                         (True, 200, 0))
        self.assertEqual(self.efs.describe_backup_policy(FileSystemId=volume)["BackupPolicy"]["Status"], "ENABLED")
        self.assertLessEqual({("team", "web"), ("cost", "7"), ("openefs:csi-claim", "data"), ("openefs:csi-namespace", "shop"),
                              ("openefs:quota-files", "100")}, {(tag["Key"], tag["Value"]) for tag in described["Tags"]})

    def test_volumes_are_backed_up_by_default(self):
        for name, parameters, says in ("usual", {}, "off until you set a store"), ("scratch", {"backups": "false"}, "are off: "):
            self.assertIn(says, self.command("fs", "describe", self.csi.create(name, **parameters).volume_id))

    def test_a_new_cluster_finds_a_claim_in_the_backups(self):
        volume = self.csi.create("saved", **driver.claim_parameters("shop", "saved")).volume_id
        self.command("backup", "create", volume)
        new = dev.Dev()
        self.addCleanup(new.stop)
        store, = (self.directory / "data.backups").iterdir()
        new.run("backup", "attach", store, "--recovery-key", self.directory / "data.recovery-key").check_returncode()
        listing, restore = driver.manual_commands("Restoring a claim from a backup")
        point, source, *_ = driver.row_of_claim(new.run(*listing.split()).stdout, "shop/saved")
        self.assertEqual(source, volume)
        new.run(*restore.replace("$POINT", point).split()).check_returncode()
        restored = driver.row_of_claim(new.run("fs", "list").stdout, "shop/saved")[0]
        tags = json.loads(new.run("fs", "describe", restored, "--json").stdout)["Tags"]
        self.assertIn({"Key": "openefs:csi-cluster", "Value": driver.CLUSTER}, tags)  # the nodes' policy asks for it

    def test_a_volume_without_snapshots_cannot_be_undeleted(self):
        volume = self.csi.create("gone").volume_id
        self.csi.call("DeleteVolume", volume_id=volume)
        done = self.dev.run("fs", "update", volume, "--undelete")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, "already being deleted|does not exist|there is no file system")

    def test_a_name_means_one_volume_or_snapshot(self):
        name = "any ☃ name/" + "x" * 110
        volume, other = self.csi.create(name).volume_id, self.csi.create("other").volume_id
        self.assertEqual(self.csi.create(name, size=MIB).capacity_bytes, 8 * MIB)
        for change in ({"size": 9 * MIB}, {"backups": "true"}, {"clone": other}):
            self.assert_refused(Code.ALREADY_EXISTS, volume, "CreateVolume", **volume_request(name, **change))
        snapshot = self.csi.snapshot(name, volume)
        self.assert_refused(Code.ALREADY_EXISTS, volume, "CreateSnapshot", name=name, source_volume_id=other)

        self.csi.call("DeleteVolume", volume_id=volume)
        self.assertEqual(self.csi.snapshot(name, volume), snapshot)
        self.assert_refused(Code.NOT_FOUND, "deleted", "CreateSnapshot", name="late", source_volume_id=volume)
        self.assert_refused(Code.NOT_FOUND, "deleted", "CreateVolume", **volume_request("late", clone=volume))
        self.assert_refused(Code.ALREADY_EXISTS, "deleted", "CreateVolume", **volume_request(name))

    def test_a_deleted_volumes_name_can_be_used_at_once(self):
        first = self.csi.create("reused").volume_id
        self.csi.call("DeleteVolume", volume_id=first)
        self.assertNotEqual(self.csi.create("reused").volume_id, first)

    def test_it_deletes_only_what_it_created_even_with_a_key_that_may_do_anything(self):
        csi = self.another(key=self.owner_key)
        theirs = self.another(key=self.owner_key, cluster="test").create("theirs").volume_id
        ours = csi.create("ours").volume_id
        lookalike = self.efs.create_file_system(Tags=self.describe(ours)["Tags"])["FileSystemId"]
        for volume in (theirs, lookalike, ours + ":/", ours + ":/directory"):
            self.assert_refused(Code.FAILED_PRECONDITION, "did not create", "DeleteVolume", csi, volume_id=volume)
            self.assert_refused(Code.FAILED_PRECONDITION, "did not create", "ControllerExpandVolume", csi, volume_id=volume,
                                capacity_range={"required_bytes": 16 * MIB})
        self.assert_refused(Code.PERMISSION_DENIED, "AccessDenied", "DeleteVolume", volume_id=theirs)

        self.command("snapshot", "create", ours, "precious")
        self.assert_refused(Code.FAILED_PRECONDITION, "did not take", "DeleteSnapshot", csi, snapshot_id=ours + "@precious")
        self.assert_refused(Code.FAILED_PRECONDITION, "'precious'", "DeleteVolume", csi, volume_id=ours)
        self.command("snapshot", "delete", ours, "precious")
        self.command("fs", "update", ours, "--deletion-protection", "on")
        self.assert_refused(Code.FAILED_PRECONDITION, "deletion protection", "DeleteVolume", csi, volume_id=ours)
        self.assertLessEqual({theirs, lookalike, ours}, set(self.living()))

    def test_what_does_not_exist_is_deleted_already(self):
        for volume in (MISSING, "no id", f"{MISSING}:/a/../b"):
            self.csi.call("DeleteVolume", volume_id=volume)
            self.csi.call("DeleteSnapshot", snapshot_id=volume + "@daily")
            self.assert_refused(Code.NOT_FOUND, volume, "CreateVolume", **volume_request("copy", clone=volume))
            self.assert_refused(Code.NOT_FOUND, volume, "CreateVolume", **volume_request("copy", snapshot=volume + "@daily"))
            self.assert_refused(Code.NOT_FOUND, volume, "ValidateVolumeCapabilities", volume_id=volume,
                                volume_capabilities=[capability()])

    def test_a_404_that_is_not_the_apis_proves_nothing(self):
        with Proxy(self.dev.api_port, lambda *_: (404, b"<h1>Not Found</h1>")) as proxy:
            csi = self.another(proxy.url)
            self.assert_refused(Code.UNAVAILABLE, "404", "DeleteVolume", csi, volume_id=MISSING)
            self.assert_refused(Code.UNAVAILABLE, "404", "DeleteSnapshot", csi, snapshot_id=MISSING + "@daily")

    def test_it_goes_on_with_another_api_server_and_a_new_key(self):
        key, dead = self.directory / "rotated", f"http://127.0.0.1:{free_port()}"
        key.write_text("[default]\naws_access_key_id = AKIAUNKNOWN\naws_secret_access_key = old\n")
        self.assert_refused(Code.UNAVAILABLE, dead, "DeleteVolume", self.another(dead), volume_id=MISSING)
        csi = self.another(dead, self.api + "/", key=key)
        self.assertEqual(csi.refusal("DeleteVolume", volume_id=MISSING)[0], Code.PERMISSION_DENIED)
        key.write_text(self.key.read_text())
        csi.call("DeleteVolume", volume_id=MISSING)

    def test_bad_requests_name_their_cause_and_leave_nothing(self):
        source = self.csi.create("source").volume_id
        before = set(self.living())
        block = {"block": {}, "access_mode": {"mode": "SINGLE_NODE_WRITER"}}
        for words, request in [
            ("name", volume_request("")),
            ("capabilities", {"name": "bad"}),
            ("block", {"name": "bad", "volume_capabilities": [block]}),
            ("noresvport", {"name": "bad", "volume_capabilities": [capability(mount_flags=["noresvport"])]}),
            ("negative", volume_request("bad", size=-1)),
            ("'backup'", volume_request("bad", backup="true")),
            ("backups", volume_request("bad", backups="daily")),
            ("PerformanceMode", volume_request("bad", performanceMode="fast")),
            ("root-mode", volume_request("bad", rootMode="rwx")),
            ("KEY=VALUE", volume_request("bad", tags="team")),
            ("openefs:csi-cluster", volume_request("bad", tags="openefs:csi-cluster=test")),
            ("path", volume_request("bad", clone=source + ":/directory")),
        ]:
            with self.subTest(words):
                self.assert_refused(Code.INVALID_ARGUMENT, words, "CreateVolume", **request)
        self.assert_refused(Code.OUT_OF_RANGE, "1Ei", "CreateVolume", **volume_request("bad", size=1 << 61))
        self.assert_refused(Code.OUT_OF_RANGE, str(8 * MIB), "CreateVolume", **volume_request("bad", size=MIB, clone=source))
        self.assert_refused(Code.INVALID_ARGUMENT, "'keep'", "CreateSnapshot", name="bad", source_volume_id=source, parameters={"keep": "1"})
        self.assertEqual(set(self.living()), before)
        for wanted, confirmed in ((capability(), True), (block, False)):
            reply = self.csi.call("ValidateVolumeCapabilities", volume_id=source, volume_capabilities=[wanted])
            self.assertEqual(reply.HasField("confirmed"), confirmed)

    def test_bad_flags_stop_it_at_once(self):
        good = {"--endpoint": self.directory / "unused.sock", "--api": self.api, "--cluster-name": "prod", "--credentials": self.key}
        for flag, value, words in [("--api", "127.0.0.1:2999", "URL"), ("--cluster-name", "a.b", "hyphens"),
                                   ("--endpoint", "tcp://127.0.0.1:1", "Unix socket"), ("--credentials", self.directory / "none", "none")]:
            done = subprocess.run([dev.OPENEFS, "csi", "controller", *(word for pair in {**good, flag: value}.items() for word in pair)],
                                  capture_output=True, text=True, timeout=dev.PATIENCE_S)
            self.assertEqual(done.returncode, 1)
            self.assertIn(words, done.stderr)


if __name__ == "__main__":
    dev.run_tests()
