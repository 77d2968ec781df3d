#!/usr/bin/env python3
"""Runs each role of three hosts, with default settings, in a cgroup of the size that docs/operators/sizing.md states.

One front-end gets all the load. The test prints each role's peak, and fails if the kernel has to kill one.
OPENEFS_CONNECTIONS and OPENEFS_NAMES set other sizes of the load.

usage: bounds_test.py OPENEFS_BINARY
"""

import concurrent.futures
import contextlib
import os
import re
import resource
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "harness"))

import cgroups
import crowd
import launcher
from bounds import stated
from nfs_client import ANONYMOUS, SYMLINK, opaque, putfh, text, u32
from waiting import wait_for

MIB = 1 << 20
CONNECTIONS = int(os.environ.get("OPENEFS_CONNECTIONS", "15000"))
NAMES = int(os.environ.get("OPENEFS_NAMES", "1000000"))
STREAMS = 256
STREAM_MIB = 2  # together twice the read cache
READ_FILE_MIB = 512
SOCKET_BYTES = CONNECTIONS * (256 << 10) + 2 * STREAMS * MIB  # as sizing.md states for clients that wait
ZONES = ("az-a", "az-b", "az-c")
API_PORT = 2999
GETATTR = u32(9, 2, 0x0010011A, 0x00B0A23A)  # what Linux asks for


def read(offset, count):
    return u32(25) + ANONYMOUS + struct.pack(">QI", offset, count)


def write(data):
    return u32(38) + ANONYMOUS + struct.pack(">QI", 0, 2) + opaque(data)


def readdir(count, cookie=0):
    return u32(26) + struct.pack(">QQ", cookie, 0) + u32(count, count) + GETATTR[4:]


class LimitedHost(launcher.Host):
    def __init__(self, net, number, directory, make_cgroup):
        super().__init__(net, number, directory)
        self.number, self.make_cgroup = number, make_cgroup
        self.limited = []  # role, cgroup and process

    def start(self, role, config):
        if config not in self.roles:
            cgroup = self.make_cgroup(role, f"{Path(config).stem}-{self.number}")
            self.roles[config] = launcher.start(cgroup.entering(self.program, role, "--config", config), config + ".log")
            self.limited.append((role, cgroup, self.roles[config]))


class Bounds(unittest.TestCase):
    def setUp(self):
        self.parent = cgroups.parent_for_limits()
        descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        self.assertGreater(descriptors, CONNECTIONS + 2_000, "raise the hard limit of open files")
        resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
        self.bounds = stated("Bound")
        self.directory = tempfile.mkdtemp(prefix="openefs-memory-", dir="/var/tmp")  # files on a tmpfs would count
        self.addCleanup(shutil.rmtree, self.directory)
        self.net = launcher.free_net()
        self.hosts = [LimitedHost(self.net, number, self.directory, self.make_cgroup) for number in (1, 2, 3)]
        self.first = self.hosts[0]

    def make_cgroup(self, role, name):
        sockets = SOCKET_BYTES if role in ("frontend", "control") else 0
        cgroup = cgroups.Cgroup(self.parent, name, self.bounds[role], sockets)
        self.addCleanup(cgroup.remove)
        return cgroup

    def tearDown(self):
        for host in self.hosts:
            host.stop(signal.SIGKILL)

    def limited(self):
        return [each for host in self.hosts for each in host.limited]

    def succeed(self, ended):
        code, said, errors = ended
        self.assertEqual(code, 0, errors)
        return said

    def admin(self, *words):
        done = subprocess.run([launcher.OPENEFS, *words, "--config", self.first.path("etc/control.yaml")],
                              capture_output=True, text=True, timeout=1_800)
        return self.succeed((done.returncode, done.stdout, done.stdout + done.stderr))

    def make_cluster(self):
        """Idle members keep their sessions without renewing them."""
        subnets = (f"--subnet={zone}=127.{self.net}.{number}.128/25" for number, zone in enumerate(ZONES, 1))
        said = self.succeed(self.first.set_up("init", *self.first.options(ZONES[0]), *subnets, "--lease-seconds", "3600",
                                              "--client-networks", "127.0.0.0/8"))
        for host, zone in zip(self.hosts[1:], ZONES[1:], strict=True):
            self.succeed(host.set_up("join", *host.options(zone), typed=said.split()[1] + "\n"))
        wait_for(lambda: self.first.status()["whole"], "the cluster is whole")

    def make_file_system(self, name):
        """Returns its address at the first host's front-end."""
        said = self.admin("fs", "create", name, "--source-ports", "any", "--no-backup")
        return re.search(rf"127\.{self.net}\.1\.\d+", said)[0], launcher.NFS_PORT

    @contextlib.contextmanager
    def phase(self, name):
        """Prints each role's peak, and checks it. A role that was killed explains any other failure."""
        for _, _, process in self.limited():
            Path(f"/proc/{process.pid}/clear_refs").write_text("5")
        began, sockets, is_over = time.monotonic(), [0], threading.Event()

        def watch_sockets():
            while not is_over.wait(0.5):
                sockets.append(max(cgroup.socket_bytes() for _, cgroup, _ in self.limited()))

        watcher = threading.Thread(target=watch_sockets)
        watcher.start()
        try:
            yield
        finally:
            is_over.set()
            watcher.join()
            self.assertEqual([cgroup.name for _, cgroup, _ in self.limited() if cgroup.kills()], [], f"out of memory: {name}")
        peaks = dict.fromkeys(self.bounds, 0)
        for role, cgroup, process in self.limited():
            self.assertIsNone(process.poll(), f"{cgroup.name} has ended")
            status = Path(f"/proc/{process.pid}/status").read_text()
            peaks[role] = max(peaks[role], int(re.search(r"VmHWM:\s*(\d+)", status)[1]) << 10)
        print(f"{name}, {time.monotonic() - began:.0f} s. Peak MiB:", *(f"{role} {peak // MIB}," for role, peak in peaks.items()),
              f"sockets of one process {max(sockets) // MIB}", flush=True)
        for role, peak in peaks.items():
            self.assertLess(peak, self.bounds[role], role)
        self.assertLessEqual(max(sockets), SOCKET_BYTES)

    def make_names(self, server, directory):
        """Symbolic links, because one operation makes a name and its inode."""
        makers, at_once = 8, 31

        def make(first):
            with crowd.Member(server, 0) as client:
                for start in range(first * at_once, NAMES, makers * at_once):
                    names = (f"{number * 2654435761 % 2**32:08x}.{number}" for number in range(start, min(start + at_once, NAMES)))
                    creations = ((putfh(directory), u32(6, SYMLINK) + text("target") + text(name) + u32(0, 0)) for name in names)
                    client.repeat(client.request, *(operation for pair in creations for operation in pair))

        with concurrent.futures.ThreadPoolExecutor(makers) as pool:
            list(pool.map(make, range(makers)))

    def count_names(self, client, directory):
        count, cookie, at_end = 0, 0, False
        while not at_end:
            result = client.call(putfh(directory), readdir(MIB, cookie))
            result.read(8)
            while result.take("I"):
                count, cookie = count + 1, result.take("Q")
                result.opaque()
                result.read(4 * result.take("I"))
                result.opaque()
            at_end = result.take("I")
        return count

    def stream(self, server):
        """Writes and reads at the same time."""
        def run(workload):
            done = subprocess.run([launcher.OPENEFS, "bench", workload, "--server", "%s:%d" % server, "--sessions", str(STREAMS),
                                   "--file-size", f"{STREAM_MIB}M", "--seconds", "5", "--patience-seconds", "240", "--quiet", "--keep"],
                                  capture_output=True, text=True, timeout=900)
            self.succeed((done.returncode, done.stdout, done.stdout + done.stderr))

        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            list(pool.map(run, ("sequential-write", "sequential-read")))

    def be_active(self, members, file, directory, written):
        """Each member looks at a file, and then reads, lists or writes. One in thirty moves a whole MiB."""
        writes = {size: write(bytes(size)) for size in (32 << 10, MIB)}

        def transfer(member):
            size = MIB if member.number % 120 < 4 else 32 << 10
            if member.number % 4 == 0:
                return putfh(written), writes[size]
            if member.number % 4 == 1:
                return putfh(directory), readdir(size)
            return putfh(file), read(member.number % READ_FILE_MIB * MIB, size)

        repeated = crowd.ask_all(members, lambda _: (putfh(file), GETATTR)) + crowd.ask_all(members, transfer)
        self.assertLess(repeated, len(members) // 10, "requests that were refused or cut off")

    def stall(self, members, file, directory, written):
        """Half of the members stop near the end of a WRITE. The others ask for large replies and read none."""
        large_write, talks = write(bytes(MIB)), []
        for member in members[::2]:
            head, data = member.record((putfh(written), large_write))
            talks.append(crowd.Talk(member.connection, [head, memoryview(data)[:-4096]]))
        for member in members[1::2]:
            requests = [(putfh(file), read((member.number * 3 + each) % READ_FILE_MIB * MIB, MIB)) for each in range(3)]
            requests.insert(member.number % 4, (putfh(directory), readdir(MIB)))
            talks.append(crowd.Talk(member.connection, [b"".join(part for slot, request in enumerate(requests, 1)
                                                                 for part in member.record(request, slot))]))
        return talks

    def crowd_the_api(self):
        """A third of the connections stop in the middle of a request. The API goes on."""
        head = f"POST /2015-02-01/file-systems HTTP/1.1\r\nHost: api\r\nContent-Length: {MIB}\r\n\r\n".encode()
        body = bytes(MIB // 2)
        with contextlib.ExitStack() as connections:
            talks = []
            for number in range(CONNECTIONS):
                connection = connections.enter_context(socket.create_connection((self.first.address, API_PORT)))
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, crowd.SOCKET_BYTES)
                talks.append(crowd.Talk(connection, [head, body] if number % 3 == 0 else []))
            crowd.carry_on(talks)
            self.assertIn("crowded", self.admin("fs", "list"))

    def test_each_role_stays_within_its_bound(self):
        self.make_cluster()
        crowded, other = self.make_file_system("crowded"), self.make_file_system("other")
        client = crowd.Member(crowded, 0)
        root = client.mount()
        directory, file, written = client.mkdir(root, "names"), client.put(root, "read", b""), client.put(root, "written", b"")
        files = file, directory, written
        with self.phase(f"A directory of {NAMES} names, listed and checked"):
            self.make_names(crowded, directory)
            self.assertEqual(self.count_names(client, directory), NAMES)
            self.admin("fsck")
        with self.phase("Its backup"):
            os.mkdir(store := os.path.join(self.directory, "backups"))
            self.admin("backup", "set-store", store, "--recovery-key", os.path.join(self.directory, "recovery-key"))
            self.admin("backup", "create", "crowded")
        with self.phase(f"{CONNECTIONS} idle connections"):
            data = os.urandom(MIB)
            for offset in range(0, READ_FILE_MIB * MIB, MIB):
                client.write(file, offset, data)
            members = crowd.connect(crowded, CONNECTIONS)
        with self.phase("All of them active"):
            self.be_active(members, *files)
        with self.phase(f"Half of them stalled, beside {STREAMS} streams of writes and {STREAMS} of reads"), \
                concurrent.futures.ThreadPoolExecutor(1) as pool:
            def others():
                self.stream(other)
                self.assertEqual(crowd.ask_all(members[-CONNECTIONS // 4:], lambda _: (putfh(file), GETATTR)), 0)

            work = pool.submit(others)
            crowd.carry_on(self.stall(members[:CONNECTIONS // 2], *files), work.done)
            work.result()
        for member in members:
            member.disconnect()
        with self.phase(f"{CONNECTIONS} connections to the API"):
            self.crowd_the_api()
        self.assertEqual(client.call(putfh(file), read(MIB, MIB)).read()[8:], data)


if __name__ == "__main__":
    launcher.run_tests()
