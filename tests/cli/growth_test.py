#!/usr/bin/env python3
"""A cluster that serves on one host and grows to three. The hosts are loopback addresses; tests/deploy/one_host_test.py does it
with systemd and a Linux client.

usage: growth_test.py OPENEFS_BINARY [OneHost | Faults]
"""

import os
import random
import shutil
import signal
import socketserver
import struct
import subprocess
import sys
import threading
import unittest

import join_test
import nfs
from join_test import NFS_PORT, ZONES
from waiting import wait_for

FILE_BYTES = 64 << 10  # too much for the metadata
GROWTH_SECONDS = 900


def content(number):
    return random.Random(number).randbytes(FILE_BYTES)


class Writer:
    """Writes new files through one host for as long as a `with` statement lasts. Like a hard mount, it tries again."""

    def __init__(self, host):
        self.host = host
        self.files = 0  # that were acknowledged
        self.error = None

    def __enter__(self):
        self.stop = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stop.set()
        self.thread.join()
        assert self.error is None, self.error

    def run(self):
        while not self.stop.wait(0.2) and self.error is None:
            try:
                with nfs.Client(self.host.address, NFS_PORT) as client:
                    while not self.stop.wait(0.1) and self.write(client):
                        pass
            except (OSError, struct.error, AssertionError):  # the front-end is away, or its metadata is
                continue

    def write(self, client):
        status = client.write(b"%d" % self.files, content(self.files))
        if status == nfs.OK:
            self.files += 1
        elif status != nfs.DELAY:
            self.error = "file %d: NFS status %d" % (self.files, status)
        return status == nfs.OK

    def await_progress(self, files=10):
        wanted = self.files + files
        wait_for(lambda: self.files >= wanted or self.error, "writes go on")
        assert self.error is None, self.error


class Growing(join_test.Hosts):
    HOSTS = 4

    def begin(self, *disks):
        first = self.hosts[0]
        code, said, errors = first.set_up("init", *first.options(ZONES[0]), "--hosts", "1", *self.disks(*disks))
        self.assertEqual(code, 0, errors)
        self.assertRegex(said, r"^.*mount -t nfs4 .*%s:/.*\n$" % first.address)
        self.assertIn("does not survive its loss", "\n".join(errors))
        return first

    def disks(self, *names):
        for name in names:
            os.makedirs(self.hosts[0].path(name), exist_ok=True)
        return [word for name in names for word in ("--disk", self.hosts[0].path(name))]

    def add(self, index, zone, *options):
        self.join(self.hosts[index], self.token(self.hosts[0], "create"), zone, *options)
        return self.hosts[index]

    def await_status(self, host, what, holds):
        """Data is never called safe while a part of it depends on the first host."""
        seen = {}

        def look():
            seen.clear()
            seen.update(host.status())
            if seen.get("data_safety") == "safe":
                self.assert_spread(seen)
            return seen["serving"] and holds(seen)
        try:
            wait_for(look, what, GROWTH_SECONDS)
        except AssertionError as error:
            raise AssertionError("%s: %s" % (error, seen.get("findings", seen))) from error
        return seen

    def await_healthy(self, host, safety="at risk"):
        return self.await_status(host, "healthy, and " + safety,
                                 lambda now: now["whole"] and (now["verdict"], now["data_safety"]) == ("healthy", safety))

    def assert_spread(self, status):
        zone_of = {node["id"]: node["az"] for node in status["data_nodes"]}
        for group in status["placement_groups"]:
            self.assertEqual(sorted(zone_of[node] for node in group["nodes"]), list(ZONES), group)
        self.assertEqual({len(group["voters"]) for group in status["groups"]}, {3})

    def assert_layouts(self, status, *layouts):
        self.assertEqual({tuple(sorted(group["nodes"])) for group in status["placement_groups"]}, set(layouts))

    def kill(self, host, name):
        process = host.roles[host.path("etc", name + ".yaml")]
        process.kill()
        process.wait()

    def revive(self, host):
        for config in list(host.roles):
            host.start(os.path.basename(config).split(".")[0].split("-")[0], config)

    def assert_readable(self, host, writer):
        self.assertGreater(writer.files, 0)
        with nfs.mount(host.address, NFS_PORT) as client:
            for number in range(writer.files):
                read, = wait_for(lambda: {client.read(b"%d" % number, FILE_BYTES)} - {nfs.DELAY}, "an answer")
                self.assertTrue(read == content(number), number)

    def assert_survives_first_host(self, writer):
        """The third host's front-end has never read anything."""
        self.await_healthy(self.hosts[2], "safe")
        self.hosts[0].stop(signal.SIGKILL)
        self.await_status(self.hosts[2], "it has leaders", lambda now: all(group["leader"] > 1 for group in now["groups"]))
        self.assert_readable(self.hosts[2], writer)


class OneHost(Growing):
    def test_it_serves_at_once_and_grows(self):
        first = self.hosts[0]
        self.assert_refused(first.set_up("init", *first.options(ZONES[0]), "--hosts", "1", "--roles", "metadata,control"), "datanode")
        self.assert_refused(first.set_up("init", *first.options(ZONES[0]), "--hosts", "1", "--class", "ia"), "standard")
        code, _, errors = first.set_up("init", *first.options(ZONES[0]), "--hosts", "2")
        self.assertNotEqual(code, 0)
        self.assertIn("use 1, or 3", errors[0])
        code, _, errors = first.set_up("init", *first.options(ZONES[0]))
        self.assertIn("--hosts 1", "\n".join(errors))
        self.begin()
        with Writer(first) as writer:
            writer.await_progress()
            self.assertIn("All data is on one host", self.await_healthy(first)["data_reason"])
            self.add(1, ZONES[1])
            self.assertEqual([(group["voters"], group["standbys"]) for group in first.status()["groups"]], [([1], [2])] * 2)
            self.add(2, ZONES[2])
            self.await_healthy(first, "safe")
        self.assert_survives_first_host(writer)

    def test_another_nfs_server_is_not_taken_for_its_own(self):
        """That server starts after the ports were checked."""
        class AnswersNull(socketserver.BaseRequestHandler):
            def handle(self):
                self.request.sendall(struct.pack(">I4s5I", 0x80000018, self.request.recv(200)[4:8], 1, 0, 0, 0, 0))

        first, servers = self.hosts[0], []

        def start_behind_other_server(role, config):
            if not servers:
                servers.append(self.enterContext(socketserver.TCPServer((first.address, NFS_PORT), AnswersNull)))
                threading.Thread(target=servers[0].serve_forever).start()
                self.addCleanup(servers[0].shutdown)
            join_test.Host.start(first, role, config)
        first.start = start_behind_other_server
        code, said, errors = first.set_up("init", *first.options(ZONES[0]), "--hosts", "1")
        self.assertEqual((code, said), (1, ""))
        self.assertIn(f"port {NFS_PORT} is in use, and frontend needs it: stop the other NFS server", errors[-1])


class Faults(Growing):
    def test_disks_are_added_die_and_are_replaced(self):
        first = self.begin("one")
        with Writer(first) as writer:
            writer.await_progress()
            self.add(0, ZONES[0], *self.disks("two"))
            self.assert_layouts(self.await_healthy(first), (1, 2))
            self.kill(first, "datanode-disk1")
            shutil.rmtree(first.path("one/openefs"))
            writer.await_progress()
            self.await_status(first, "the mirror is broken", lambda now: "no redundancy left" in now["data_reason"])
            self.assert_readable(first, writer)
            self.revive(first)
            self.assert_layouts(self.await_healthy(first), (1, 2))
            self.add(0, ZONES[0], *self.disks("three"))
            self.assert_layouts(self.await_healthy(first), (1, 2), (1, 3), (2, 3))
        self.kill(first, "datanode-disk2")
        self.kill(first, "frontend")
        first.start("frontend", first.path("etc/frontend.yaml"))
        self.assert_readable(first, writer)

    def test_the_first_host_does_not_need_the_second(self):
        first = self.begin()
        with Writer(first) as writer:
            neighbour = self.add(3, ZONES[0], "--roles", "metadata,datanode")
            second = self.add(1, ZONES[1])
            status = self.await_healthy(first)
            self.assert_layouts(status, (1,))
            self.assertEqual([(group["voters"], group["standbys"]) for group in status["groups"]], [([1], [3])] * 2)
            for host in neighbour, second:
                host.stop(signal.SIGKILL)
            first.restart()
            writer.await_progress()
            self.revive(neighbour)
            self.revive(second)
            self.await_healthy(first)
            code, _, errors = second.set_up("leave", "--config-dir", second.path("etc"))
            self.assertEqual(code, 0, errors)
            second.stop()
            self.await_healthy(first)
            writer.await_progress()

    def test_the_standby_takes_over_from_a_lost_metadata_disk(self):
        first = self.begin()
        second = self.add(1, ZONES[1])
        with Writer(first) as writer:
            writer.await_progress()
        self.await_healthy(first)
        self.kill(first, "metadata")
        self.kill(second, "metadata")
        recovered = subprocess.run([join_test.OPENEFS, "cluster", "recover", "--config", second.path("etc/metadata.yaml")],
                                   input="recover\n", capture_output=True, text=True, timeout=join_test.LIMIT_SECONDS)
        self.assertEqual(recovered.returncode, 0, recovered.stdout + recovered.stderr)
        self.revive(second)
        self.await_status(second, "it serves", lambda now: all(group["leader"] == 2 for group in now["groups"]))
        self.assert_readable(second, writer)

    def test_growth_waits_for_a_full_disk(self):
        first = self.begin()
        with Writer(first) as writer:
            self.add(1, ZONES[1])
            third = self.add(2, ZONES[2], "--no-start")
            config = third.path("etc/datanode-disk1.yaml")
            with open(config) as file:
                usual = file.read()
            with open(config, "w") as file:
                file.write(usual + "reserve_bytes: %d\n" % (shutil.disk_usage(self.directory).total + (1 << 30)))
            self.add(2, ZONES[2])
            self.await_status(first, "the second host has its copies",
                              lambda now: "full disk" in str(now["findings"]) and
                              all(2 in group["nodes"] or group.get("to") == 3 for group in now["placement_groups"]))
            writer.await_progress(50)
            with open(config, "w") as file:
                file.write(usual)
            third.restart()
            self.await_healthy(first, "safe")
        self.assert_survives_first_host(writer)

    def test_growth_resumes_after_kills(self):
        first = self.begin("one", "two")
        code, _, errors = first.run("fs", "update", first.status()["file_systems"][0], "--ia-after", "30")
        self.assertEqual(code, 0, errors)
        self.await_status(first, "it has a cold pool", lambda now: "ia" in {group["pool"] for group in now["placement_groups"]})
        with Writer(first) as writer:
            writer.await_progress(300)
            second = self.add(1, ZONES[1])
            second.stop(signal.SIGKILL)
            third = self.add(2, ZONES[2])
            third.stop(signal.SIGKILL)
            writer.await_progress()  # the standby was dead, so the third host did not get the second vote
            self.revive(second)
            self.revive(third)
            everybody = [first, second, third]
            for step, victims in (("WRITING_BOTH", [third]), ("COPYING", [first]), ("COPYING", [second]), ("", everybody)):
                def is_at_step(now):
                    self.assertGreater(now["growth"]["placement_groups_left"], 0, "it has ended before " + step)
                    moves = [group for group in now["placement_groups"] if "move" in group]
                    return any(group["move"] == step if step else group["from"] != 0 for group in moves)
                self.await_status(first, "a move is at " + (step or "the first host's second copy"), is_at_step)
                for host in victims:
                    host.stop(signal.SIGKILL)
                for host in victims:
                    self.revive(host)
                writer.await_progress(1)
            self.await_healthy(first, "safe")
        code, said, errors = first.run("fsck", "--data")
        self.assertEqual(code, 0, (said, errors))
        self.assert_survives_first_host(writer)


if __name__ == "__main__":
    join_test.OPENEFS = sys.argv.pop(1)
    unittest.main()
