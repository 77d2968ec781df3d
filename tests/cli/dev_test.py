#!/usr/bin/env python3
"""What a person meets who starts `openefs dev`: the mount line, restarts, and clear errors.

usage: dev_test.py OPENEFS_BINARY
"""

import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import unittest

from dev import nfs_null
from ports import CANDIDATES, FIRST_EPHEMERAL, LAST_EPHEMERAL, free_port
from waiting import wait_for

OPENEFS = ""
START_SECONDS = 60


class Dev:
    """A running `openefs dev` with options of its own."""

    def __init__(self, data_dir, port, *options):
        self.port = port
        self.process = subprocess.Popen(
            [OPENEFS, "dev", "--data-dir", data_dir, "--nfs-port", str(port), "--metrics-listen", "",
             "--api-listen", f"127.0.0.1:{free_port()}",
             *options], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def mount_line(self):
        line = self.process.stdout.readline()
        if not line:
            raise AssertionError("openefs dev did not start: " + self.process.stderr.read()[-500:])
        return line

    def kill(self, number):
        self.process.send_signal(number)
        self.process.communicate(timeout=START_SECONDS)
        return self.process.returncode


class PortsTest(unittest.TestCase):
    @unittest.skipUnless(CANDIDATES, "the kernel may give out every port")
    def test_neither_the_kernel_nor_another_test_gets_a_port_of_ours(self):
        ours = free_port()
        self.assertNotIn(ours, range(FIRST_EPHEMERAL, LAST_EPHEMERAL + 1))
        theirs = subprocess.check_output([sys.executable, "-c", "import ports; print(ports.free_port())"],
                                         cwd=os.path.dirname(os.path.abspath(__file__)))
        self.assertNotEqual(int(theirs), ours)


class DevTest(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.mkdtemp(prefix="openefs-dev-test-")
        self.data_dir = os.path.join(self.directory, "data")
        self.running = []

    def tearDown(self):
        for dev in self.running:
            if dev.process.poll() is None:
                dev.kill(signal.SIGKILL)
        shutil.rmtree(self.directory, ignore_errors=True)

    def start(self, *options, data_dir=None, port=None):
        dev = Dev(data_dir or self.data_dir, port or free_port(), *options)
        self.running.append(dev)
        return dev

    def assert_refused(self, dev, *words):
        """Exit code 1 and a last line on stderr with these words, from the program itself."""
        _, errors = dev.process.communicate(timeout=START_SECONDS)
        self.assertEqual(dev.process.returncode, 1)
        said = [line for line in errors.splitlines() if line.startswith("openefs: ")]
        self.assertEqual(len(said), 1, errors)
        for word in words:
            self.assertIn(word, said[0])

    def test_serves_on_every_zone_and_stops_on_sigterm(self):
        dev = self.start()
        self.assertTrue(dev.mount_line().startswith("mount -t nfs4 "))
        for host in ("127.0.0.1", "127.0.1.1", "127.0.2.1", "127.0.3.1"):
            self.assertEqual(nfs_null(host, dev.port), 0)

        def healthy():
            status = subprocess.run([OPENEFS, "cluster", "status", "--data-dir", self.data_dir],
                                    capture_output=True, text=True, timeout=START_SECONDS)
            self.assertEqual(status.returncode, 0, status.stderr)
            return (status.stdout.startswith("Cluster: HEALTHY\nData:    at risk. All copies are on one host.\n")
                    and status.stdout.count("serving: the probe took") == 3)
        wait_for(healthy, "status begins with the verdict, and has probed each zone")
        dev.process.send_signal(signal.SIGSTOP)  # fsck waits for a slow handshake
        threading.Timer(1.5, dev.process.send_signal, [signal.SIGCONT]).start()
        code, said, errors = self.fsck("--data-dir", self.data_dir)
        self.assertEqual(code, 0, errors)
        self.assertEqual(said.count(": 0 problems in "), 7)  # three replicas of two groups, and the records
        store = os.path.join(self.data_dir, "az-a", "metadata")
        code, said, errors = self.fsck("--store", store)
        self.assertEqual((code, said), (2, ""))
        self.assertIn(str(dev.process.pid), errors)
        self.assertEqual(dev.kill(signal.SIGTERM), 0)
        code, said, errors = self.fsck("--store", store)
        self.assertEqual((code, said, errors.count("\n")), (2, "", 1))
        self.assertIn("root key", errors)
        root_key = self.data_dir + ".root-key"
        code, said, errors = self.fsck("--store", store, "--root-key-file", root_key)
        self.assertEqual(code, 0, errors)
        self.assertEqual(said.count(": 0 problems in "), 2)
        self.assertEqual(self.fsck("--store", self.directory)[0], 2)
        self.assertEqual(self.fsck("--data-dir", self.data_dir, "--node", "1")[0], 2)

    def fsck(self, *options):
        checked = subprocess.run([OPENEFS, "fsck", *options], capture_output=True, text=True,
                                 timeout=START_SECONDS)
        return checked.returncode, checked.stdout, checked.stderr

    def test_survives_kill_and_keeps_its_file_system(self):
        dev = self.start()
        dev.mount_line()
        names = self.file_systems()
        self.assertEqual(len(names), 1)
        dev.kill(signal.SIGKILL)
        again = self.start()
        self.assertTrue(again.mount_line().startswith("mount -t nfs4 "))
        self.assertEqual(self.file_systems(), names)

    def test_first_file_system_is_encrypted(self):
        self.start().mount_line()
        listed = subprocess.run([OPENEFS, "fs", "list", "--json", "--data-dir", self.data_dir],
                                capture_output=True, text=True, check=True)
        self.assertRegex(listed.stdout, r'"Encrypted": ?true')

    def test_refuses_another_root_key(self):
        dev = self.start()
        dev.mount_line()
        self.assertEqual(dev.kill(signal.SIGTERM), 0)
        root_key = self.data_dir + ".root-key"
        saved = os.path.join(self.directory, "saved")
        os.rename(root_key, saved)
        self.assert_refused(self.start(), root_key, "copy it")
        with open(root_key, "w", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            file.write("ab" * 32)
        self.assert_refused(self.start(), self.data_dir, "another root key")
        again = self.start("--root-key-file", saved)
        self.assertTrue(again.mount_line().startswith("mount -t nfs4 "))

    def test_root_key_is_not_among_the_data(self):
        dev = self.start(data_dir=self.data_dir + "/")
        dev.mount_line()
        self.assertEqual(dev.kill(signal.SIGTERM), 0)
        key = pathlib.Path(self.data_dir + ".root-key").read_bytes().strip()
        for path in pathlib.Path(self.data_dir).rglob("*"):
            self.assertFalse(path.is_file() and key in path.read_bytes(), path)
        self.assert_refused(self.start("--root-key-file", self.data_dir + "/az-a/key"), "must not be inside")
        # Where an earlier build has made it.
        os.rename(self.data_dir + ".root-key", self.data_dir + "/root-key")
        again = self.start()
        again.mount_line()
        self.assertEqual(len(self.file_systems()), 1)
        self.assertFalse(os.path.exists(self.data_dir + ".root-key"))

    def test_makes_no_root_key_beside_a_volume(self):
        os.mkdir(self.data_dir)
        mounted = ["unshare", "--map-root-user", "--mount", "sh", "-c", 'mount --bind "$0" "$0" && exec "$@"', self.data_dir]
        if subprocess.run([*mounted, "true"], capture_output=True).returncode != 0:
            self.skipTest("nothing can be mounted here")
        done = subprocess.run([*mounted, OPENEFS, "dev", "--data-dir", self.data_dir, "--nfs-port", str(free_port())],
                              capture_output=True, text=True, timeout=START_SECONDS)
        self.assertEqual(done.returncode, 1)
        self.assertIn("--root-key-file", done.stderr)
        self.assertFalse(os.path.exists(self.data_dir + ".root-key"))

    def file_systems(self):
        listed = subprocess.run([OPENEFS, "fs", "list", "--data-dir", self.data_dir],
                                capture_output=True, text=True, timeout=START_SECONDS)
        self.assertEqual(listed.returncode, 0, listed.stderr)
        return re.findall("fs-[0-9a-f]{17}", listed.stdout)

    def test_refuses_a_second_process_on_the_directory(self):
        first = self.start()
        first.mount_line()
        self.assert_refused(self.start(), self.data_dir, str(first.process.pid))

    def test_refuses_a_taken_port(self):
        with socket.socket() as holder:
            holder.bind(("127.0.0.1", 0))
            holder.listen()
            port = holder.getsockname()[1]
            self.assert_refused(self.start(port=port), str(port))

    def test_refuses_a_directory_it_cannot_make(self):
        self.assert_refused(self.start(data_dir="/dev/null/data"), "/dev/null/data")

    def test_refuses_a_directory_that_is_not_its_own(self):
        os.mkdir(self.data_dir)
        with open(os.path.join(self.data_dir, "thesis.tex"), "w") as file:
            file.write("years of work")
        self.assert_refused(self.start(), self.data_dir)

    def test_refuses_a_directory_of_another_shape(self):
        dev = self.start()
        dev.mount_line()
        dev.kill(signal.SIGTERM)
        self.assert_refused(self.start("--datanodes-per-az", "3"), "datanodes-per-az")

    def test_refuses_a_directory_of_another_version(self):
        dev = self.start()
        dev.mount_line()
        dev.kill(signal.SIGTERM)
        store = os.path.join(self.data_dir, "STORE")
        with open(store) as file:
            text = file.read()
        with open(store, "w") as file:
            file.write(re.sub("openefs-store=[0-9]+", "openefs-store=9999", text))
        self.assert_refused(self.start(), self.data_dir, "9999")

    def test_refuses_options_that_make_no_sense(self):
        refused = subprocess.run([OPENEFS, "dev", "--azs", "0"], capture_output=True, text=True,
                                 timeout=START_SECONDS)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("--azs", refused.stderr)


if __name__ == "__main__":
    OPENEFS = sys.argv.pop(1)
    unittest.main()
