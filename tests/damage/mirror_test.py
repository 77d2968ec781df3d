#!/usr/bin/env python3
"""The mirror of a single host's metadata: its disk hangs, its bytes rot, and it knows more or less than the node and its standby.

usage: mirror_test.py OPENEFS_BINARY [Sick | OlderMetadata | Rotten | Standby | Garbage]
"""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time

import single_host
from block_disks import BlockDisk
from single_host import join_test
from waiting import wait_for
from writers import Writers

ANY_DISK = "It survives the loss of any one disk"


def run(*words):
    subprocess.run(list(map(str, words)), check=True)


class Mirrored(single_host.Case):
    def begin(self, *disks):
        self.host = host = self.new_host(data=1024, **dict.fromkeys(disks, 1024)).init()
        self.files = {}
        self.await_mirror("disk1")
        return host

    def mirror_of(self, disk):
        return pathlib.Path(self.host.path(disk, "openefs/metadata-mirror"))

    def await_status(self, what, look):
        def ask():
            self.host.restart_failed()
            status = self.host.ask_status()
            return status and look(status) and status
        return wait_for(ask, what)

    def await_mirror(self, disk):
        wanted = {"state": "following", "directory": str(self.mirror_of(disk))}
        return self.await_status("the mirror follows on " + disk,
                                 lambda now: wanted.items() <= (now["metadata_nodes"] or [{}])[0].get("mirror", {}).items())

    def write(self, prefix):
        files = {f"{prefix}-{number}": 8 << 10 if number % 5 else 128 << 10 for number in range(30)}
        self.assertEqual(self.host.write(self.host.address, files), {0})
        self.files |= files
        return files

    def assert_all_read(self):
        self.assertEqual(self.host.unreadable(self.host.address, self.files), set())

    def start_writers(self):
        writers = Writers([(self.host.address, join_test.NFS_PORT)], self.host.restart_failed).start()
        self.addCleanup(writers.stop)
        writers.await_progress()
        return writers

    def lose_metadata_disk(self):
        self.host.stop(signal.SIGKILL)
        self.host.empty("data")

    def recover(self, *options):
        return self.host.paste(" ".join(["systemctl stop openefs-metadata && openefs cluster recover", *options]))

    def keep(self, path):
        """Returns a function that puts the directory back as it is now."""
        kept = pathlib.Path(self.directory, "kept-" + str(path).replace("/", "-"))
        run("cp", "-a", path, kept)

        def put_back():
            shutil.rmtree(path, ignore_errors=True)
            run("cp", "-a", kept, path)
        return put_back

    @contextlib.contextmanager
    def absent(self, *disks):
        """The mount points are empty, and their data nodes wait as under systemd."""
        for disk in disks:
            run("mount", "-t", "tmpfs", "tmpfs", self.host.path(disk))
        try:
            yield
        finally:
            for disk in disks:
                run("umount", "--lazy", self.host.path(disk))

    def await_refusal(self):
        """The last words of the metadata node."""
        config, = self.host.configs("openefs-metadata")
        self.assertNotEqual(self.host.roles[config].wait(join_test.LIMIT_SECONDS), 0)
        return pathlib.Path(config + ".log").read_text(errors="replace").splitlines()[-1]


class Sick(Mirrored):
    def begin_with_block_disk(self, name, other):
        self.host = host = self.new_host(data=1024, **{other: 1024})
        disk = BlockDisk(host.path("image"), host.path(name))
        self.addCleanup(disk.remove)
        self.addCleanup(host.stop, signal.SIGKILL)
        options = host.init_options()[:-2]
        code, _, errors = host.set_up("init", *options, "--disk", host.path("disk1"), "--disk", host.path("disk2"))
        self.assertEqual(code, 0, errors)
        return host

    def test_the_node_restarts_while_its_witness_hangs(self):
        host = self.begin_with_block_disk("disk2", "disk1")
        with self.reporting(host, "witness"):
            self.await_mirror("disk1")
            config, = host.configs("openefs-metadata")
            old = host.roles[config]
            self.addCleanup(old.wait)
            run("fsfreeze", "--freeze", host.path("disk2"))
            try:
                threads = pathlib.Path(f"/proc/{old.pid}/task")
                wait_for(lambda: any("(meta-witness) D" in path.read_text() for path in threads.glob("*/stat")), "a witness hangs")
                host.roles.pop(config).kill()
                host.systemctl("start", "openefs-metadata")
                self.assertEqual(host.write(host.address, {"small": 100}), {0})
            finally:
                run("fsfreeze", "--unfreeze", host.path("disk2"))

    def test_a_disk_that_hangs_is_dropped_shown_and_replaced(self):
        host = self.begin_with_block_disk("disk1", "disk2")
        with self.reporting(host, "hung"):
            self.await_mirror("disk1")
            writers = self.start_writers()
            run("fsfreeze", "--freeze", host.path("disk1"))
            try:
                self.assertEqual(host.write(host.address, {"small": 100}), {0})
                now = host.ask_status()
                self.assertNotIn(ANY_DISK, now["data_reason"])
                self.assertNotEqual((now["metadata_nodes"][0]["mirror"]["state"], now["metadata_nodes"][0]["mirror"]["directory"]),
                                    ("following", str(self.mirror_of("disk1"))))
                moved = self.await_mirror("disk2")
                self.assertRegex(" ".join(each["text"] for each in moved["findings"]), "has moved to .*disk2.* It had failed in .*disk1.*hangs")
                writers.await_progress()
            finally:
                run("fsfreeze", "--unfreeze", host.path("disk1"))
            wait_for(lambda: not list(self.mirror_of("disk1").glob("copy-*")), "the old copy is removed")
            self.lose_metadata_disk()
            self.recover()
            writers.stop()
            self.assertEqual(writers.find_lost(), {})

    def test_the_only_disk_takes_the_mirror_again(self):
        host = self.begin("disk1")
        with self.reporting(host, "read-only"):
            run("mount", "--bind", "-o", "ro", self.mirror_of("disk1"), self.mirror_of("disk1"))
            try:
                self.write("alone")
                self.await_status("the failure", lambda now: any("The mirror of the metadata" in each["text"] for each in now["findings"]))
            finally:
                run("umount", "--lazy", self.mirror_of("disk1"))
            self.await_mirror("disk1")
            self.write("again")
            self.lose_metadata_disk()
            self.recover()
            self.assert_all_read()


class OlderMetadata(Mirrored):
    def take_image(self):
        self.write("before")
        self.host.systemctl("stop", "openefs.target")
        put_back = [self.keep(self.host.path(name)) for name in ("data/metadata", "etc")]
        self.host.systemctl("start", "openefs.target")

        def restore():
            self.host.systemctl("stop", "openefs.target")
            for each in put_back:
                each()
        return restore

    def test_another_disk_refuses_it_while_that_of_the_mirror_is_late(self):
        host = self.begin("disk1", "disk2")
        with self.reporting(host, "late"):
            restore = self.take_image()
            self.write("after")
            restore()
            with self.absent("disk1"):
                host.systemctl("start", "openefs-metadata")
                self.assertIn("is older than its data disks", self.await_refusal())
                self.assertIn("is not mounted. Mount it", self.recover())
            self.recover()
            self.assert_all_read()
            self.write("recovered")

    def test_it_waits_for_a_disk_and_finds_the_mirror_that_has_moved(self):
        host = self.begin("disk1", "disk2")
        with self.reporting(host, "moved"):
            restore = self.take_image()
            self.await_mirror("disk1")
            host.paste("openefs cluster mirror --disk " + host.path("disk2"))
            self.write("after")
            restore()
            with self.absent("disk1", "disk2"):
                host.systemctl("start", "openefs-metadata")
                self.assertIn("no data disk confirms", self.await_refusal())
            host.systemctl("start", "openefs.target")
            host.follow(self.await_refusal())
            self.assert_all_read()

    def fork(self):
        """The metadata and the second disk go back together, and run on while the first is away. Returns the files of both histories."""
        host = self.host
        self.write("before")
        host.systemctl("stop", "openefs.target")
        put_back = [self.keep(path) for path in (host.path("data/metadata"), self.mirror_of("disk2"))]
        host.systemctl("start", "openefs.target")
        after = self.write("after")
        host.systemctl("stop", "openefs.target")
        for each in put_back:
            each()
        with self.absent("disk1"):
            for unit in "metadata", "datanode@disk2", "control", "frontend":
                host.systemctl("start", "openefs-" + unit)
            forked = {f"fork-{number}": 4096 for number in range(200)}
            self.assertEqual(host.write(host.address, forked), {0})
            self.await_mirror("disk2")
        self.assertIn("is older than its data disks", self.await_refusal())
        self.assertIn("there are two histories", self.recover())
        (self.mirror_of("disk2") / "WITNESS").unlink()  # the node's own log tells it too
        self.assertIn("there are two histories", self.recover())
        return after, forked

    def test_of_two_histories_that_of_the_node_can_be_kept(self):
        host = self.begin("disk1", "disk2")
        with self.reporting(host, "node"):
            after, forked = self.fork()
            self.mirror_of("disk1").rename(host.path("disk1", "moved-away"))
            host.systemctl("start", "openefs-metadata")
            self.assertEqual(host.unreadable(host.address, after | forked), set(after))

    def test_of_two_histories_that_of_the_mirror_is_taken_unmixed(self):
        host = self.begin("disk1", "disk2")
        with self.reporting(host, "mirror"):
            _, forked = self.fork()
            self.recover("--force")
            self.assert_all_read()
            self.assertEqual(host.unreadable(host.address, forked), set(forked))
            self.assertTrue(list(pathlib.Path(host.path("data/metadata")).glob("damaged-group-1-*")), "the other history is kept")
            self.await_mirror("disk1")
            self.lose_metadata_disk()
            self.recover()
            self.assert_all_read()

    def test_a_recovery_that_knew_no_witnesses_stands(self):
        """As one of release 0.3.0, after a downgrade."""
        host = self.begin("disk1", "disk2")
        with self.reporting(host, "recovered"):
            self.write("before")
            self.lose_metadata_disk()
            put_back = self.keep(self.mirror_of("disk2"))
            self.recover()
            self.write("after")
            host.systemctl("stop", "openefs.target")
            put_back()
            for path in (host.path("data/metadata/log/HISTORY"), self.mirror_of("disk1") / "WITNESS"):
                os.remove(path)
            host.transcript.clear()
            host.systemctl("start", "openefs.target")
            self.assert_all_read()
            self.await_mirror("disk1")
            self.assertNotIn("cluster recover", " ".join(host.transcript))

    def test_force_gives_up_a_disk_for_good(self):
        host = self.begin("disk1")
        with self.reporting(host, "force"):
            restore = self.take_image()
            files = dict(self.files)
            self.write("after")
            restore()
            self.files = files
            with self.absent("disk1"):
                self.assertIn("add --force", self.recover())
                host.execute(["cluster", "recover", "--force"])
            host.systemctl("start", "openefs.target")
            self.assert_all_read()
            self.write("recovered")
            self.await_mirror("disk1")
            self.assertEqual(len([line for line in host.transcript if line.startswith("$ openefs cluster recover")]), 1)

    def test_a_mirror_that_lacks_changes_is_not_taken_silently(self):
        host = self.begin("disk1", "disk2")
        with self.reporting(host, "stale"):
            self.write("before")
            files = dict(self.files)
            host.systemctl("stop", "openefs.target")
            put_back = self.keep(self.mirror_of("disk1"))
            host.systemctl("start", "openefs.target")
            self.write("after")
            host.systemctl("stop", "openefs.target")
            put_back()
            host.empty("data")
            self.assertRegex(self.recover(), "have seen changes up to .* that no mirror has")
            self.files = files
            self.recover("--force")
            self.assert_all_read()


class Rotten(Mirrored):
    def fill_store_and_log(self):
        host = self.begin("disk1")
        self.write("stored")
        host.systemctl("stop", "openefs.target")
        shutil.rmtree(self.mirror_of("disk1"))
        host.systemctl("start", "openefs.target")
        self.await_mirror("disk1")
        self.write("logged")
        host.systemctl("stop", "openefs.target")
        return next(self.mirror_of("disk1").glob("copy-*"))

    @staticmethod
    def flip_every_file(copy, spared):
        """Returns the bytes that the damaged files had."""
        damaged = {path: path.read_bytes() for path in copy.rglob("*")
                   if path.is_file() and path.stat().st_size and not re.search("parity/|LOCK|" + spared, str(path))}
        for path, data in damaged.items():
            single_host.flip(path, len(data.rstrip(b"\0")) * 2 // 3, 0)
        return damaged

    def test_a_bit_in_every_file_costs_nothing(self):
        self.flip_every_file(self.fill_store_and_log(), spared=r"\.log$")
        with self.reporting(self.host, "recovery"):
            self.host.empty("data")
            self.recover()
            self.assert_all_read()

    def test_the_scrub_mends_it(self):
        damaged = self.flip_every_file(self.fill_store_and_log(), spared=r"\.twin$")
        with self.reporting(self.host, "scrub"):
            self.host.systemctl("start", "openefs.target")
            self.await_mirror("disk1")
            self.assertEqual([path for path, data in damaged.items() if path.read_bytes() != data], [])

    def test_a_copy_without_parity_is_renewed(self):
        copy = self.fill_store_and_log()
        shutil.rmtree(copy / "parity")
        self.host.systemctl("start", "openefs.target")
        wait_for(lambda: not copy.exists() and list(copy.parent.glob("copy-*/parity/COMPLETE")), "a new copy")

    def test_salvage_reads_a_mirror_that_has_no_parity(self):
        copy = self.fill_store_and_log()
        shutil.rmtree(copy / "parity")
        values = max(copy.glob("group-1/**/*.blob"), key=os.path.getsize)
        single_host.flip(values, values.stat().st_size // 2, 0)
        with self.reporting(self.host, "salvage"):
            self.host.empty("data")
            self.recover()
            lost = self.host.unreadable(self.host.address, self.files)
            self.assertEqual((len(lost), lost), (1, {name for _, name in self.host.named}))


class Standby(Mirrored):
    def begin_with_standby(self):
        host = self.begin("disk1", "disk2")
        self.second = self.new_host(2, data=1024)
        code, _, errors = self.second.set_up("join", host.must("cluster", "token", "create").strip(), *self.second.options("az-b"))
        self.assertEqual(code, 0, errors)
        self.await_standby()
        return host

    def await_standby(self):
        self.await_status("a standby", lambda now: [group["standbys"] for group in now["groups"]] == [[2], [2]] and ANY_DISK in now["data_reason"])

    def test_it_stays_a_standby_when_the_mirror_has_everything(self):
        host = self.begin_with_standby()
        with self.reporting(host, "standby"):
            writers = self.start_writers()
            self.lose_metadata_disk()
            self.assertNotIn("better replica", self.recover())
            writers.await_progress()
            writers.stop()
            self.assertEqual(writers.find_lost(), {})
            self.await_standby()

    def test_a_repair_that_loses_nothing_ends_with_its_next_steps(self):
        host = self.begin_with_standby()
        with self.reporting(host, "repair"):
            self.write("before")
            host.systemctl("stop", "openefs-metadata")
            table = max(pathlib.Path(host.path("data/metadata/group-1")).glob("**/*.sst"), key=os.path.getsize)
            single_host.flip(table, table.stat().st_size // 2, 0)
            self.assertRegex(self.recover(), "(?s)group 1 is restored from the mirror.*Next:")
            self.assert_all_read()
            self.await_standby()

    def test_it_takes_over_when_it_has_more_than_the_mirror(self):
        host = self.begin_with_standby()
        with self.reporting(host, "ahead"):
            self.write("before")
            host.systemctl("stop", "openefs-metadata")
            put_back = self.keep(self.mirror_of("disk1"))
            host.systemctl("start", "openefs-metadata")
            self.write("after")
            self.lose_metadata_disk()
            put_back()
            said = host.execute(["cluster", "recover"])
            host.transcript.append(said)
            there, here = said.split("On this host")
            self.assertIn(f"On {self.second.address}, which has later changes", there)
            for command in single_host.COMMAND.findall(there):
                for step in command.split(" && "):
                    verb, *words = step.split()
                    host.transcript.append(self.second.execute(words) if verb == "openefs" else str(self.second.systemctl(*words)))
            host.follow(here)
            self.assert_all_read()
            self.write("recovered")
            self.await_status("both vote", lambda now: [group["voters"] for group in now["groups"]] == [[1, 2]] * 2)


class Garbage(Mirrored):
    def test_nothing_is_collected_while_the_mirror_is_behind(self):
        host = self.begin("disk1")
        with self.reporting(host, "garbage"):
            removed = self.write("removed")
            run("mount", "--bind", "-o", "ro", self.mirror_of("disk1"), self.mirror_of("disk1"))
            try:
                self.assertEqual(set(host.each(host.address, removed, lambda client, name: client.remove(name.encode())).values()), {0})
                time.sleep(100)  # garbage is collected after a minute
                self.lose_metadata_disk()
            finally:
                run("umount", "--lazy", self.mirror_of("disk1"))
            self.recover()
            self.assert_all_read()


if __name__ == "__main__":
    single_host.main()
