#!/usr/bin/env python3
"""The CSI node service with the kernel's NFS client. Runs as root in a guest: see guest.sh.

usage: node_test.py OPENEFS_BINARY CLUSTER_DIRECTORY
"""

import concurrent.futures
import errno
import fcntl
import json
import os
import pathlib
import re
import signal
import stat
import subprocess
import sys
import tempfile
import unittest
import xmlrpc.client

import driver
from driver import MIB, Code, capability, wait_for

OPENEFS, CLUSTER = "", pathlib.Path()
READ_ONLY = "MULTI_NODE_READER_ONLY"
# Calls NFS's NULL procedure from a privileged port, and prints whether the relay lets an answer through.
NULL_CALL = """
import socket, struct, sys
with socket.create_connection((sys.argv[1], 299), 120, ("127.0.0.1", int(sys.argv[2]))) as connection:
    try:
        connection.sendall(struct.pack(">11I", 0x80000028, 7, 0, 2, 100003, 4, 0, 0, 0, 0, 0))
        print("answered" if connection.recv(100) else "refused")
    except ConnectionError:
        print("refused")
"""


def administer(command):
    with xmlrpc.client.ServerProxy((CLUSTER / "administer").read_text().strip()) as host:
        return host.run(*command.split())


def mounts_on(directory):
    escaped = str(directory).replace(" ", r"\040")
    return sum(line.split()[4] == escaped for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines())


def write_synced(path, size):
    with open(path, "wb") as file:
        file.write(bytes(size))
        file.flush()
        os.fsync(file.fileno())


class Node(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.kubelet = pathlib.Path(tempfile.mkdtemp(dir="/run"))
        (cls.kubelet / "real pods").mkdir()
        cls.pods = cls.kubelet / "pods"
        cls.pods.symlink_to("real pods")
        cls.addresses = (CLUSTER / "addresses").read_text().split()
        cls.csi = driver.controller(OPENEFS, cls.kubelet, "--api", f"https://{cls.addresses[2]}:2999", "--ca", CLUSTER / "ca",
                                    "--credentials", CLUSTER / "controller-key").start()
        cls.addClassCleanup(cls.csi.stop)
        cls.node = cls.new_node().start()
        cls.addClassCleanup(lambda: cls.node.stop())
        cls.abandoned = pathlib.Path(tempfile.mkdtemp(dir="/run"))  # no kubelet looks there
        cls.unnoticed = cls.new_node(cls.abandoned).start()
        cls.addClassCleanup(cls.unnoticed.stop)

    @classmethod
    def new_node(cls, kubelet=None):
        front_ends = [f"--front-end=az-{zone}={address}" for zone, address in zip("abc", cls.addresses)]
        return driver.node(OPENEFS, kubelet or cls.kubelet, *front_ends, "--zone", "az-a",
                           "--ca", CLUSTER / "ca", "--credentials", CLUSTER / "node-key")

    def twice_at_once(self, method, **fields):
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            list(pool.map(lambda _: self.node.call(method, **fields), range(2)))

    def stage(self, volume, context=(), **mount):
        staging = pathlib.Path(tempfile.mkdtemp(dir=self.pods))
        self.twice_at_once("NodeStageVolume", volume_id=volume, staging_target_path=str(staging),
                           volume_capability=capability(**mount), volume_context=dict(context))
        self.addCleanup(self.unstage, volume, staging)
        self.assertEqual(mounts_on(staging.resolve()), 1)
        return staging

    def unstage(self, volume, staging):
        self.twice_at_once("NodeUnstageVolume", volume_id=volume, staging_target_path=str(staging))
        self.assertEqual(os.listdir(staging), [])

    def publish(self, volume, staging, readonly=False, **mount):
        target = pathlib.Path(tempfile.mkdtemp(dir=self.pods)) / "mount"
        self.twice_at_once("NodePublishVolume", volume_id=volume, staging_target_path=str(staging), target_path=str(target),
                           volume_capability=capability(**mount), readonly=readonly)
        self.addCleanup(self.unpublish, volume, target)
        self.assertEqual(mounts_on(target.resolve()), 1)
        return target

    def unpublish(self, volume, target):
        self.twice_at_once("NodeUnpublishVolume", volume_id=volume, target_path=str(target))
        self.assertFalse(target.exists())

    def use(self, volume):
        return self.publish(volume.volume_id, self.stage(volume.volume_id, volume.volume_context))

    def assert_fails(self, number, action, *arguments):
        with self.assertRaises(OSError) as caught:
            action(*arguments)
        self.assertEqual(caught.exception.errno, number)

    def staging_refusal(self, volume):
        """Empty: it can be staged. The front-ends hear of a change a moment after the API."""
        fields = {"volume_id": volume, "staging_target_path": tempfile.mkdtemp(dir=self.pods)}
        try:
            self.node.call("NodeStageVolume", volume_capability=capability(), **fields)
        except driver.grpc.RpcError as error:
            self.assertEqual(error.code(), Code.FAILED_PRECONDITION, error.details())
            return error.details()
        self.node.call("NodeUnstageVolume", **fields)
        return ""

    def cut_off(self, address):
        subprocess.run(["ip", "route", "add", "blackhole", address], check=True)
        self.addCleanup(subprocess.run, ["ip", "route", "del", "blackhole", address], check=True)

    def test_it_tells_kubelet_where_it_is(self):
        registry = self.kubelet / "plugins_registry/openefs.csi-reg.sock"
        info = driver.call(registry, "GetInfo")
        self.assertEqual((info.type, info.name, list(info.supported_versions)), ("CSIPlugin", "openefs.csi", ["1.0.0"]))
        self.assertEqual(driver.call(info.endpoint, "NodeGetInfo").node_id, "node1")
        driver.call(registry, "NotifyRegistrationStatus", error="no API server")
        self.assertEqual(self.node.call("GetPluginInfo").name, info.name)

    def test_pods_share_a_volume_of_its_size_and_their_group(self):
        volume = self.csi.create("shared", size=2 * MIB, maxFiles="100").volume_id
        staging = self.stage(volume, mount_flags=["noexec", "vers=4.2"])
        self.assertEqual(stat.S_IMODE(staging.stat().st_mode), 0o777)
        (staging / "older").touch()
        writer, reader = self.publish(volume, staging, volume_mount_group="2000"), self.publish(volume, staging, readonly=True)
        write_synced(writer / "file", MIB)  # Linux reports usage in units of wsize
        self.assertEqual([(reader / name).stat().st_gid for name in (".", "file", "older")], [2000, 2000, 0])
        self.assertEqual(os.statvfs(reader).f_flag & (os.ST_RDONLY | os.ST_NOEXEC), os.ST_RDONLY | os.ST_NOEXEC)
        self.assert_fails(errno.EROFS, (reader / "file").unlink)

        space, files = self.node.call("NodeGetVolumeStats", volume_id=volume, volume_path=str(reader)).usage
        self.assertEqual((space.total, space.used, space.available, files.total, files.used), (2 * MIB, MIB, MIB, 100, 3))
        self.assert_fails(errno.EDQUOT, write_synced, writer / "large", MIB)
        self.csi.call("ControllerExpandVolume", volume_id=volume, capacity_range={"required_bytes": 4 * MIB})
        write_synced(writer / "large", MIB)

        code, _ = self.node.refusal("NodePublishVolume", volume_id=volume, staging_target_path=str(staging), target_path=str(reader),
                                    volume_capability=capability())
        self.assertEqual(code, Code.ALREADY_EXISTS)
        for method, fields, wanted in [
            ("NodeStageVolume", {"staging_target_path": str(staging), "volume_capability": capability()}, Code.ALREADY_EXISTS),
            ("NodeUnpublishVolume", {"target_path": str(writer)}, Code.FAILED_PRECONDITION),
            ("NodeGetVolumeStats", {"volume_path": str(writer)}, Code.NOT_FOUND),
        ]:
            self.assertEqual(self.node.refusal(method, volume_id=volume + ":/other", **fields)[0], wanted)

    def test_restores_clones_and_static_volumes_have_the_right_files(self):
        volume = self.csi.create("original")
        original = self.use(volume)
        (original / "directory").mkdir()
        (original / "directory/file").write_text("before")
        snapshot = self.csi.snapshot("first", volume.volume_id).snapshot_id
        (original / "directory/file").write_text("after")
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            copies = [pool.submit(self.csi.create, "restored", snapshot=snapshot), pool.submit(self.csi.create, "clone", clone=volume.volume_id)]
        restored, clone = (self.use(copy.result()) for copy in copies)
        reader = self.use(self.csi.create("reader", snapshot=snapshot, mode="MULTI_NODE_READER_ONLY"))
        self.assertEqual([(each / "directory/file").read_text() for each in (restored, reader, clone)], ["before", "before", "after"])
        self.assert_fails(errno.EROFS, (reader / "new").touch)
        (clone / "directory/file").write_text("cloned")
        static = volume.volume_id + ":/directory"
        self.assertEqual((self.publish(static, self.stage(static)) / "file").read_text(), "after")

        for wrong, words in ((volume.volume_id + ":/none", "/none"), ("fs-0123456789abcdef0", "fs-0123456789abcdef0")):
            _, message = self.node.refusal("NodeStageVolume", volume_id=wrong, staging_target_path=str(self.pods / "wrong"),
                                           volume_capability=capability())
            self.assertIn(words, message)

    def test_a_pod_with_a_group_gets_a_volume_that_only_the_server_knows_to_be_read_only(self):
        volume = self.csi.create("frozen")
        (self.use(volume) / "file").write_text("kept")
        self.csi.snapshot("frozen", volume.volume_id)
        name, = os.listdir(self.stage(volume.volume_id + ":/.snapshot"))
        static = f"{volume.volume_id}:/.snapshot/{name}"
        pod = self.publish(static, self.stage(static), volume_mount_group="2000")
        self.assertEqual(os.statvfs(pod).f_flag & os.ST_RDONLY, 0)
        self.assert_fails(errno.EROFS, os.chown, pod, -1, 2000)
        self.assertEqual((pod / "file").read_text(), "kept")

    def test_readers_and_writers_of_one_volume_meet_in_either_order(self):
        readers = [{"mode": READ_ONLY}, {"mount_flags": ["noatime,ro"]}, {"mode": READ_ONLY, "mount_flags": ["rw"]}]
        for number, first in enumerate([{}, *readers[:2]]):
            with self.subTest(first=first):
                volume = self.csi.create(f"mixed{number}", rootMode="0750").volume_id
                staging = self.stage(volume, **first)
                pods = [self.publish(volume, staging, volume_mount_group="3000", **reader) for reader in readers]
                self.assertEqual((stat.S_IMODE(staging.stat().st_mode), staging.stat().st_gid), (0o750, 0))
                writer = self.publish(volume, staging, volume_mount_group="2000")
                self.assertEqual(writer.stat().st_gid, 2000)
                for text in ("first", "later"):
                    (writer / "file").write_text(text)
                    self.assertEqual([(pod / "file").read_text() for pod in pods], [text] * len(pods))
                for pod in pods:
                    self.assert_fails(errno.EROFS, (pod / "file").unlink)
                # As a container runtime may, if the pod does not ask for readOnly.
                subprocess.run(["mount", "-i", "-o", "remount,bind,rw", pods[0]], check=True)
                self.assert_fails(errno.EROFS, (pods[0] / "file").unlink)
                self.doCleanups()
                search = ["grep", "-rqs", volume, self.kubelet / "plugins/openefs.csi/tunnels"]
                wait_for(lambda: subprocess.call(search) == 1, "the end of both tunnels")

    def test_a_claim_that_was_deleted_by_mistake_comes_back(self):
        volume = self.csi.create("mistake", **driver.claim_parameters("shop", "mistake"))
        (self.use(volume) / "file").write_text("before")
        snapshot = self.csi.snapshot("nightly", volume.volume_id).snapshot_id
        (self.use(volume) / "file").write_text("after")
        self.doCleanups()
        self.csi.call("DeleteVolume", volume_id=volume.volume_id)
        listing, undelete = driver.manual_commands("A claim was deleted by mistake")
        found, *_, state = driver.row_of_claim(administer(listing), "shop/mistake")
        self.assertEqual((found, state), (volume.volume_id, "(deleted)"))
        undelete = undelete.replace("$FS", found)
        self.assertIn(f"`openefs {undelete}`", wait_for(lambda: self.staging_refusal(found), "the refusal"))

        reader = self.csi.create("looking", snapshot=snapshot, mode=READ_ONLY)
        self.assertEqual((self.use(reader) / "file").read_text(), "before")
        self.doCleanups()
        self.csi.call("DeleteVolume", volume_id=reader.volume_id)

        administer(f"backup create {found}")  # which saves the mark of deletion too
        listing, restore = driver.manual_commands("Restoring a claim from a backup")
        point = driver.row_of_claim(administer(listing), "shop/mistake")[0]
        restored = re.search(r"to (fs-\w+):", administer(restore.replace("$POINT", point)))[1]
        self.assertEqual((self.publish(restored, self.stage(restored)) / "file").read_text(), "after")

        administer(undelete)
        wait_for(lambda: not self.staging_refusal(found), "the admission")
        self.csi.call("DeleteSnapshot", snapshot_id=snapshot)
        self.assertEqual(json.loads(administer(f"fs describe {found} --json"))["LifeCycleState"], "available")
        self.assertEqual((self.use(volume) / "file").read_text(), "after")

    def test_a_mounted_volume_outlives_its_claim_its_last_snapshot_and_the_nodes_key(self):
        volume = self.csi.create("borrowed", **driver.claim_parameters("shop", "borrowed"))
        pod = self.use(volume)
        code, why = self.csi.refusal("DeleteVolume", volume_id=volume.volume_id)
        self.assertEqual((code, "is mounted" in why), (Code.FAILED_PRECONDITION, True), why)
        snapshot = self.csi.snapshot("last", volume.volume_id).snapshot_id
        self.csi.call("DeleteVolume", volume_id=volume.volume_id)
        self.csi.call("DeleteSnapshot", snapshot_id=snapshot)
        self.assertIn("available", driver.row_of_claim(administer("fs list"), "shop/borrowed"))
        write_synced(pod / "file", 1)

        def connections():
            rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()]
            return {row[9] for row in rows if row[1].endswith(":012B") and row[3] == "01"}  # the inodes at port 299

        key, before = CLUSTER / "node-key", connections()
        self.assertTrue(before)
        old = re.search(r"AKIA\w+", key.read_text())[0]
        key.write_text(administer(f"access create node --policy {CLUSTER / 'policy'}"))
        wait_for(lambda: not connections() & before, "the change of key")
        administer(f"access delete {old}")
        write_synced(pod / "file", 2)
        write_synced(self.use(self.csi.create("new-key")) / "file", 1)

    def test_pods_on_the_hosts_network_do_not_reach_a_tunnel(self):
        cgroups = pathlib.Path(tempfile.mkdtemp(dir="/run"))
        subprocess.run(["mount", "-t", "cgroup2", "none", cgroups], check=True)
        self.addCleanup(subprocess.run, ["umount", cgroups], check=True)
        for name in ("driver", "pod"):
            (cgroups / name).mkdir(exist_ok=True)
        (cgroups / "driver/cgroup.procs").write_text(str(self.node.process.pid))
        pod = self.use(self.csi.create("private"))
        address = subprocess.check_output(["findmnt", "-no", "SOURCE", pod], text=True).split(":")[0]

        def call_from(port, cgroup, user):
            return subprocess.check_output(
                ["sh", "-c", 'echo $$ >"$0" && exec "$@"', cgroups / cgroup / "cgroup.procs", "setpriv", f"--reuid={user}",
                 "--inh-caps=+net_bind_service", "--ambient-caps=+net_bind_service", sys.executable, "-ISc", NULL_CALL, address, str(port)],
                cwd="/", text=True).strip()

        self.assertEqual([call_from(600, ".", 0), call_from(601, ".", 101), call_from(602, "pod", 0)], ["answered", "refused", "refused"])
        write_synced(pod / "file", 1)

    def test_wrong_kubelet_directories_are_named(self):
        def assert_named(directory, text):
            self.assertIn(f"--kubelet-dir (the chart's csi.node.kubeletDir) must be kubelet's --root-dir, but is {directory}:", text)

        _, message = self.node.refusal("NodeStageVolume", volume_id=self.csi.create("unseen").volume_id, volume_capability=capability(),
                                       staging_target_path="/run/another-kubelet/plugins/globalmount")
        assert_named(self.kubelet, message)

        empty = pathlib.Path(tempfile.mkdtemp(dir="/run"))
        command = self.new_node(empty).command
        (empty / "pods").rmdir()
        done = subprocess.run(command, capture_output=True, text=True, timeout=driver.PATIENCE_S, check=False)
        self.assertEqual((done.returncode, os.listdir(empty)), (1, []))
        assert_named(empty, done.stderr)

        wait_for(lambda: "csi.not_registered" in self.unnoticed.log.read_text(), "the complaint")
        assert_named(self.abandoned, self.unnoticed.log.read_text())

    def test_it_starts_on_a_full_disk_and_later_releases_what_is_not_mounted(self):
        kubelet = pathlib.Path(tempfile.mkdtemp(dir="/run"))
        tunnels = kubelet / "plugins/openefs.csi/tunnels"
        subprocess.run(["mount", "-m", "-t", "tmpfs", "-o", "size=64k", "tmpfs", tunnels], check=True)
        self.addCleanup(subprocess.run, ["umount", tunnels], check=True)
        self.node = self.new_node(kubelet).start()
        self.addCleanup(self.node.stop)
        kept = self.csi.create("crowded").volume_id
        gone = kept + ":/"
        staging = self.stage(kept)
        subprocess.run(["umount", "-i", self.stage(gone)], check=True)

        def in_use():
            records = [json.loads(file.read_text()) for file in tunnels.glob("*.json")]
            return {record["name"] for record in records if not record["released"]}

        self.node.stop(signal.SIGKILL)
        self.assert_fails(errno.ENOSPC, write_synced, tunnels / "filler", MIB)
        self.node.start()
        write_synced(staging / "file", 1)
        self.assertEqual(in_use(), {kept, gone})

        (tunnels / "filler").unlink()
        self.node.stop()
        self.node.start()
        self.assertEqual(in_use(), {kept})

    def test_files_on_the_nodes_own_disk_are_neither_published_nor_removed(self):
        volume, directory = "fs-0123456789abcdef0", self.pods / "local"
        directory.mkdir()
        (directory / "file").touch()
        code, _ = self.node.refusal("NodePublishVolume", volume_id=volume, staging_target_path=str(directory),
                                    target_path=str(self.pods / "target"), volume_capability=capability())
        self.assertEqual(code, Code.FAILED_PRECONDITION)
        self.assertIn("not empty", self.node.refusal("NodeUnpublishVolume", volume_id=volume, target_path=str(directory))[1])
        self.assertEqual(os.listdir(directory), ["file"])

    def test_a_lock_outlasts_the_driver_and_a_front_end(self):
        volume = self.csi.create("locked").volume_id
        staging = self.stage(volume)
        pod, leaving = self.publish(volume, staging), self.publish(volume, staging)
        rival = self.stage(volume + ":/")  # another tunnel, so another NFS client
        # A child that inherited the file would wait for the driver when it closes it.
        holder = self.enterContext(subprocess.Popen(
            ["bash", "-c", 'exec 3>>"$0" && flock 3 && echo && while read -r; do dd if=/dev/zero count=1 conv=fsync status=none >&3; echo $?; done',
             pod / "file"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
        holder.stdout.readline()

        def assert_still_locked():
            holder.stdin.write(b"\n")
            self.assertEqual(holder.stdout.readline(), b"0\n")  # Linux fails a write under a lock that it has lost
            with open(rival / "file", "ab") as file:
                self.assert_fails(errno.EAGAIN, fcntl.flock, file, fcntl.LOCK_EX | fcntl.LOCK_NB)

        self.node.stop(signal.SIGKILL)
        self.node.start()
        assert_still_locked()

        successor = self.new_node().spawn()
        wait_for(lambda: "csi.waiting_for_predecessor" in successor.log.read_text(), "the successor")
        self.assertEqual(self.node.stop(), 0)
        type(self).node = successor
        wait_for(successor.answers, "the successor's socket")
        assert_still_locked()

        self.cut_off(self.addresses[0])
        assert_still_locked()

        for address in self.addresses[1:]:
            self.cut_off(address)
        stats = {"volume_id": volume, "volume_path": str(leaving), "timeout": 1}
        self.assertEqual(self.node.refusal("NodeGetVolumeStats", **stats)[0], Code.DEADLINE_EXCEEDED)
        self.assertIn(self.node.refusal("NodeGetVolumeStats", **stats)[0], (Code.ABORTED, Code.DEADLINE_EXCEEDED))
        self.unpublish(volume, leaving)


if __name__ == "__main__":
    OPENEFS, CLUSTER = sys.argv.pop(1), pathlib.Path(sys.argv.pop())
    unittest.main(verbosity=2)
