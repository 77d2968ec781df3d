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
import signal
import stat
import subprocess
import sys
import tempfile
import unittest

import driver
from driver import MIB, Code, capability, wait_for

OPENEFS, CLUSTER = "", pathlib.Path()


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
