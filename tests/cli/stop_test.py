#!/usr/bin/env python3
"""Roles that cannot start say why, and roles that wait for others end when they are told to.

usage: stop_test.py OPENEFS_BINARY
"""

import socket
import tempfile
import unittest
from pathlib import Path

import launcher
from ports import free_port
from waiting import wait_for

# Below the 20 s for which a call to the metadata service is tried.
LIMIT_SECONDS = 15

# With the keys of the first release, which had no encryption.
CONFIG = """cluster_id: 5f0c2e7a9b1d4c3e8f60718293a4b5c6
az: az-a
node_id: 1
data_dir: {directory}/data
rpc_listen: 127.0.0.1:{port}
nfs_listen: [127.0.0.1]
nfs_port: {port}
metadata_nodes:
  - {{id: 1, az: az-a, address: "127.0.0.1:{nobody}"}}
"""
PLAINTEXT = "allow_plaintext: true\n"


class RoleCase(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="openefs-stop-test-")))
        self.log = self.directory / "log"
        self.port = free_port()

    def start(self, role, keys=""):
        config = self.directory / "config.yaml"
        config.write_text(CONFIG.format(directory=self.directory, port=self.port, nobody=free_port()) + keys)
        self.log.write_text("")
        process = self.enterContext(launcher.start_role(launcher.OPENEFS, role, config, self.log))
        self.addCleanup(process.kill)
        return process


class RefusalTest(RoleCase):
    def test_no_role_starts_without_encryption_unless_it_is_told(self):
        for role, lacks in (("metadata", "root_key_file"), ("control", "root_key_file"), ("datanode", "certificate"),
                            ("frontend", "certificate")):
            self.assertEqual(self.start(role).wait(LIMIT_SECONDS), 1)
            self.assertRegex(self.log.read_text(), r"\A[^\n]*has no %s[^\n]*`allow_plaintext: true`[^\n]*\n\Z" % lacks)
            self.assertEqual({path.name for path in self.directory.iterdir()}, {"config.yaml", "log"})

    def test_a_missing_root_key_is_named(self):
        for role in "metadata", "control", "frontend":
            process = self.start(role, f"{PLAINTEXT}root_key_file: {self.directory}/absent\n")
            self.assertEqual(process.wait(LIMIT_SECONDS), 1, role)
            self.assertIn(f"{self.directory}/absent", self.log.read_text())


class StopTest(RoleCase):
    def check(self, role, has_started):
        process = self.start(role, PLAINTEXT)
        wait_for(lambda: process.poll() is not None or has_started(), "it has started")
        self.assertIsNone(process.poll())
        process.terminate()
        self.assertEqual(process.wait(LIMIT_SECONDS), 0)

    def serves(self):
        return "cli.serving" in self.log.read_text()

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def test_a_data_node_without_metadata(self):
        self.check("datanode", self.serves)

    def test_background_jobs_without_metadata(self):
        self.check("control", self.serves)

    def test_a_front_end_that_waits_for_its_cluster(self):
        self.check("frontend", self.listens)


if __name__ == "__main__":
    launcher.run_tests()
