#!/usr/bin/env python3
"""Roles that wait for others end when they are told to, and not when their patience is over.

usage: stop_test.py OPENEFS_BINARY
"""

import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

from ports import free_port
from waiting import wait_for

OPENEFS = ""
# Below the 20 s for which a call to the metadata service is tried.
LIMIT_SECONDS = 15

CONFIG = """cluster_id: 5f0c2e7a9b1d4c3e8f60718293a4b5c6
az: az-a
node_id: 1
data_dir: {directory}/data
calls_listen: 127.0.0.1:{port}
allow_plaintext: true
metadata_nodes:
  - {{id: 1, az: az-a, address: "127.0.0.1:{nobody}"}}
"""


class PlaintextTest(unittest.TestCase):
    def test_no_role_starts_without_encryption_unless_it_is_told(self):
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(CONFIG.format(directory="/nonexistent", port=1, nobody=1).replace("allow_plaintext: true\n", ""))
            file.flush()
            for role, lacks in ("metadata", "root_key_file"), ("control", "root_key_file"), ("datanode", "certificate"):
                ended = subprocess.run([OPENEFS, role, "--config", file.name], capture_output=True, text=True, timeout=LIMIT_SECONDS)
                self.assertEqual(ended.returncode, 1)
                self.assertRegex(ended.stderr, r"\A[^\n]*has no %s[^\n]*\n\Z" % lacks)


class StopTest(unittest.TestCase):
    def setUp(self):
        self.directory = tempfile.mkdtemp(prefix="openefs-stop-test-")

    def tearDown(self):
        shutil.rmtree(self.directory, ignore_errors=True)

    def config(self):
        text = CONFIG.format(directory=self.directory, port=free_port(), nobody=free_port())
        path = os.path.join(self.directory, "config.yaml")
        with open(path, "w") as file:
            file.write(text)
        return path

    def check(self, role):
        process = subprocess.Popen([OPENEFS, role, "--config", self.config()], stderr=subprocess.PIPE,
                                   text=True)
        try:
            while "cli.serving" not in process.stderr.readline():
                self.assertIsNone(process.poll())
            process.send_signal(signal.SIGTERM)
            process.communicate(timeout=LIMIT_SECONDS)
            self.assertEqual(process.returncode, 0)
        finally:
            process.kill()
            process.communicate()

    def test_a_data_node_without_metadata(self):
        self.check("datanode")

    def test_background_jobs_without_metadata(self):
        self.check("control")

    def test_a_front_end_that_waits_for_its_cluster(self):
        port, path = free_port(), self.config()
        with open(path, "a") as file:
            file.write(f"nfs_listen: [127.0.0.1]\nnfs_port: {port}\n")
        process = self.enterContext(subprocess.Popen([OPENEFS, "frontend", "--config", path]))
        self.addCleanup(process.kill)

        def listens():
            self.assertIsNone(process.poll())
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        wait_for(listens, "it listens")
        process.terminate()
        self.assertEqual(process.wait(), 0, "it has not waited until it gave up")


if __name__ == "__main__":
    OPENEFS = sys.argv.pop(1)
    unittest.main()
