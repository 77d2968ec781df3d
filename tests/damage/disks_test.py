#!/usr/bin/env python3
"""Each disk of a single host is lost, and each is filled. After the commands that the program prints, every file reads
right or is named as lost, and writes work.

usage: disks_test.py OPENEFS_BINARY [Lost | Outdated | Full]
"""

import concurrent.futures
import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess

import single_host
from single_host import NOSPC
from waiting import wait_for

SMALL = {f"small-{number}": 8 << 10 for number in range(40)}
LARGE = {f"large-{number}": 192 << 10 for number in range(10)}


class Disks(single_host.Case):
    def set_up_host(self, **disks):
        self.host = self.new_host(**disks).init()
        self.fs, self.address = self.host.create("web")
        self.files, self.rounds = {}, itertools.count()
        self.assert_writes_work()
        return self.host

    def assert_writes_work(self):
        number = next(self.rounds)
        new = {f"{name}.{number}": size for name, size in (SMALL | LARGE).items()}
        wait_for(lambda: self.host.write(self.address, new) == {0}, "writes work")
        self.files |= new
        self.assert_all_read()

    def assert_all_read(self):
        self.assertEqual(self.host.unreadable(self.address, self.files), set())

    def await_status(self, what, holds):
        def look():
            self.host.tend()
            status = self.host.ask_status()
            return status and holds(status) and status
        return wait_for(look, what, 300)

    def await_healthy(self):
        self.await_status("healthy", lambda now: now["verdict"] == "healthy" and self.host.has_mirror())

    def await_finding(self, text):
        def with_text(status):
            return next((each for each in status["findings"] if text in each["text"]), None)
        return with_text(self.await_status(text, with_text))

    def reinstall(self, loses_metadata):
        host = self.host
        host.stop(signal.SIGKILL)
        host.roles.clear()
        key = pathlib.Path(host.path("etc/root-key"))
        os.rename(key, host.path("root-key"))
        shutil.rmtree(key.parent)
        key.parent.mkdir()
        os.rename(host.path("root-key"), key)
        self.assertIn("--keep-root-key", "\n".join(host.set_up("init", *host.init_options())[2]))
        if loses_metadata:
            host.empty("data")
            host.follow("\n".join(host.set_up("init", *host.init_options(), "--keep-root-key")[2]))
        host.init("--keep-root-key")
        self.assert_writes_work()


class Lost(Disks):
    def test_each_disk_in_turn(self):
        host = self.set_up_host(data=1024, disk1=1024, disk2=1024)
        for disk in "disk1", "data", "disk2", "data":
            with self.reporting(host, disk):
                self.await_finding("It survives the loss of any one disk")
                self.await_healthy()
                host.stop(signal.SIGKILL)
                host.empty(disk)
                host.systemctl("start", "openefs.target")
                self.assert_all_read()
                self.assert_writes_work()
                self.await_status("every disk is admitted", lambda now: now["whole"])

    def test_status_names_the_way_back_from_a_lost_metadata_disk(self):
        host = self.set_up_host(data=1024, disk1=1024)
        with self.reporting(host, "data"):
            self.await_healthy()
            host.stop(signal.SIGKILL)
            host.empty("data")
            host.systemctl("start", "openefs.target")
            host.paste(wait_for(lambda: host.ask_status().get("next_command"), "status names a command"))
            self.assert_writes_work()

    def test_recovery_waits_for_the_disk_of_the_mirror(self):
        host = self.set_up_host(data=1024, disk1=1024, disk2=1024)
        with self.reporting(host, "disk1"):
            self.await_healthy()
            host.stop()
            for segment in pathlib.Path(host.path("data/metadata/log")).glob("*.log"):
                segment.unlink()
            subprocess.run(["mount", "-t", "tmpfs", "tmpfs", host.path("disk1")], check=True)
            try:
                self.assertIn("is not mounted. Mount it", host.execute(["cluster", "recover"]))
            finally:
                subprocess.run(["umount", host.path("disk1")], check=True)
            host.paste("openefs cluster recover")
            self.assert_writes_work()

            self.await_healthy()
            host.stop()
            for segment in pathlib.Path(host.path("data/metadata/log")).glob("*.log"):
                segment.unlink()
            host.empty("disk1")
            host.paste("openefs cluster recover --force")
            self.assert_writes_work()

    def test_the_only_data_disk(self):
        host = self.set_up_host(data=1024, disk1=1024)
        with self.reporting(host, "disk1"):
            host.stop(signal.SIGKILL)
            host.empty("disk1")
            host.systemctl("start", "openefs.target")
            replace = re.search("openefs cluster replace-disk .*", self.await_finding("empty or different disk")["hint"])[0]
            host.paste(replace + " " + re.search(r"--accept-lost-blobs \d+", host.paste(replace))[0])
            host.paste(self.await_status("the loss", lambda now: "fsck" in now.get("next_command", ""))["next_command"])
            lost = host.unreadable(self.address, self.files)
            self.assertEqual(lost, {name for name in self.files if name.startswith("large")})
            self.assertEqual({(self.fs, name) for name in lost}, host.named)
            host.each(self.address, lost, lambda client, name: client.remove(name.encode()))
            self.files = {name: size for name, size in self.files.items() if name not in lost}
            self.assert_writes_work()
            self.await_healthy()

    def test_the_data_disks_and_the_root_key_suffice(self):
        host = self.set_up_host(data=1024, disk1=1024, disk2=1024)
        for loses_metadata in False, True:
            with self.reporting(host, loses_metadata):
                self.await_healthy()
                self.reinstall(loses_metadata)

    def test_status_names_the_command_that_gives_an_older_host_a_mirror(self):
        host = self.set_up_host(data=1024, disk1=1024)
        with self.reporting(host, "mirror"):
            host.systemctl("stop", "openefs-metadata")
            config = pathlib.Path(host.path("etc/metadata.yaml"))
            config.write_text(re.sub(r"(?m)^mirror_dir:.*\n", "", config.read_text()))
            shutil.rmtree(host.path("disk1/openefs/metadata-mirror"))
            host.systemctl("start", "openefs-metadata")
            self.assertIn("is mirrored", host.paste(self.await_finding("The metadata has one copy")["command"]))
            host.stop(signal.SIGKILL)
            host.empty("data")
            host.systemctl("start", "openefs.target")
            self.assert_writes_work()


class Outdated(Disks):
    """An older copy never wins over a newer one."""

    def keep(self, *names):
        """Returns a function that puts the directory back as it is now."""
        path = self.host.path(*names)
        subprocess.run(["cp", "-a", path, self.host.path("kept")], check=True)

        def put_back():
            shutil.rmtree(path, ignore_errors=True)
            shutil.move(self.host.path("kept"), path)
        return put_back

    def test_the_old_metadata_disk_returns_after_a_recovery(self):
        host = self.set_up_host(data=1024, disk1=1024)
        with self.reporting(host, "data"):
            self.await_healthy()
            host.stop()
            put_back = self.keep("data", "metadata")
            host.empty("data")
            host.systemctl("start", "openefs.target")
            self.assert_writes_work()
            self.await_healthy()
            host.stop()
            put_back()
            host.systemctl("start", "openefs.target")
            self.assert_all_read()
            self.assert_writes_work()

    def test_a_mirror_that_had_stopped_does_not_replace_a_damaged_store(self):
        host = self.set_up_host(data=1024, disk1=1024)
        with self.reporting(host, "disk1"):
            self.await_healthy()
            host.stop()
            put_back = self.keep("disk1", "openefs", "metadata-mirror")
            host.systemctl("start", "openefs.target")
            self.assert_writes_work()
            host.stop()
            for segment in pathlib.Path(host.path("data/metadata/log")).glob("*.log"):
                segment.unlink()
            host.paste("openefs cluster recover")  # the log begins anew, as it does when it is compacted
            self.assert_writes_work()
            host.stop()
            put_back()
            values = max(pathlib.Path(host.path("data/metadata/group-1")).rglob("*.blob"), key=os.path.getsize)
            single_host.flip(values, values.stat().st_size // 2, 0)
            host.systemctl("start", "openefs.target")
            lost = host.unreadable(self.address, self.files)
            self.assertEqual(({(self.fs, name) for name in lost}, len(lost)), (host.named, 1))

    def test_an_abandoned_mirror_is_not_adopted(self):
        host = self.set_up_host(data=1024, disk1=1024, disk2=1024)
        with self.reporting(host, "disk1"):
            self.await_healthy()
            put_back = self.keep("disk1", "openefs", "metadata-mirror")
            host.paste("openefs cluster mirror --disk " + host.path("disk2"))
            self.assert_writes_work()
            self.await_healthy()
            put_back()
            self.reinstall(loses_metadata=True)


class Full(Disks):
    def fill_from_outside(self, disk):
        host = self.host
        with self.reporting(host, disk):
            self.await_healthy()
            host.stop(signal.SIGKILL)
            subprocess.run(["dd", "if=/dev/zero", "of=" + host.path(disk, "foreign"), "bs=1M"], capture_output=True, check=False)
            self.assertEqual(shutil.disk_usage(host.path(disk)).free, 0)
            host.systemctl("start", "openefs.target")
            self.assert_all_read()
            self.await_finding("has a full disk")
            self.assertEqual([process.poll() for process in host.roles.values()], [None] * len(host.roles))
            os.remove(host.path(disk, "foreign"))
            self.assert_writes_work()

    def test_another_program_fills_each_disk(self):
        for disk in self.set_up_host(data=700, disk1=700, disk2=700).disks:
            self.fill_from_outside(disk)

    def test_another_program_fills_the_only_disk(self):
        self.set_up_host(data=900)
        self.fill_from_outside("data")

    def test_a_damaged_store_whose_disk_cannot_hold_two(self):
        host = self.set_up_host(data=1500, disk1=2048)
        with self.reporting(host, "data"):
            shares = [{f"more-{client}-{number}": 16 << 10 for number in range(1500)} for client in range(8)]
            with concurrent.futures.ThreadPoolExecutor(len(shares)) as clients:
                self.assertEqual(list(clients.map(lambda files: host.write(self.address, files), shares)), [{0}] * len(shares))
            self.files |= {name: size for files in shares for name, size in files.items()}
            host.systemctl("stop", "openefs-metadata")
            with open(host.path("etc/metadata.yaml"), "a") as config:
                config.write(f"reserve_bytes: {16 << 20}\n")
            host.systemctl("start", "openefs-metadata")
            self.await_healthy()
            host.systemctl("stop", "openefs-metadata")
            size = shutil.disk_usage(host.path("data")).used + (110 << 20)
            subprocess.run(["mount", "-o", f"remount,size={size}", host.path("data")], check=True)
            values = max(pathlib.Path(host.path("data/metadata/group-1")).rglob("*.blob"), key=os.path.getsize)
            single_host.flip(values, values.stat().st_size // 2, 0)
            host.systemctl("start", "openefs-metadata")
            self.assertIn("is deleted", host.paste(self.await_finding("has a damaged store")["command"]))
            self.assert_writes_work()

    def test_a_client_fills_the_only_disk(self):
        host = self.set_up_host(data=600)
        with self.reporting(host, "data"):
            host.must("snapshot", "create", "web", "before")
            for number in itertools.count():
                some = {f"fill-{number}-{each}": 192 << 10 for each in range(20)}
                if (statuses := host.write(self.address, some)) != {0}:
                    break
                self.files |= some
            self.assertLessEqual(statuses, {0, NOSPC})
            removed = ["small-0.0", "large-0.0", "fill-0-0"]
            self.assertEqual(set(host.each(self.address, removed, lambda client, name: client.remove(name.encode())).values()), {0})
            self.files = {name: size for name, size in self.files.items() if name not in removed}
            self.assert_all_read()

            token = max(host.paste(self.await_finding("Data node 1 on " + host.address + " has a full disk")["command"]).split(), key=len)
            host.mount("larger", 2400)
            code, _, errors = host.set_up("join", token, *host.options("az-a"), "--disk", host.path("larger"))
            self.assertEqual(code, 0, errors)
            more = {f"more-{number}": 192 << 10 for number in range(len(self.files))}
            self.assert_writes_work()
            wait_for(lambda: host.write(self.address, more) == {0}, "as much again fits")


if __name__ == "__main__":
    single_host.main()
