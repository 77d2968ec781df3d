"""`openefs dev` as its users start it, and what tests that stand before it have in common."""

import contextlib
import os
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import unittest

from ports import free_port
from violations import logged_violations
from waiting import wait_for

PATIENCE_S = 60
SKIPPED = 77  # what ctest takes for a test that was skipped

OPENEFS = ""


def run_tests():
    """The main program of every test here: its argument is the program that is tested."""
    global OPENEFS
    OPENEFS = os.path.abspath(sys.argv.pop(1))
    unittest.main(module="__main__", verbosity=2)


def skip(why):
    print("skipped:", why)
    sys.exit(SKIPPED)


def nfs_null(host, port):
    """Calls NFS's NULL procedure and returns the reply's accept state (0 is success)."""
    call = struct.pack(">10I", 7, 0, 2, 100003, 4, 0, 0, 0, 0, 0)
    with socket.create_connection((host, port), timeout=10) as connection:
        connection.sendall(struct.pack(">I", 0x80000000 | len(call)) + call)
        reply = connection.recv(4096)
    return struct.unpack(">I", reply[24:28])[0]


def wait(look):
    return wait_for(look, "what the test waits for", PATIENCE_S)


class Dev:
    """`openefs dev`, and what it prints for a shell."""

    def __init__(self, *options, metrics="", program=None, **variables):
        self.program = program or OPENEFS
        self.directory = tempfile.mkdtemp(prefix="openefs-test-")
        self.options = options
        self.metrics = metrics
        self.variables = variables
        self.api_port = free_port()  # which others may know it by
        self.start()

    def start(self):
        self.nfs_port = free_port()
        self.log = open(os.path.join(self.directory, "log"), "a")
        self.process = subprocess.Popen(
            [self.program, "dev", "--data-dir", os.path.join(self.directory, "data"), "--nfs-port", str(self.nfs_port),
             "--api-listen", f"127.0.0.1:{self.api_port}", "--metrics-listen", self.metrics, *self.options],
            env={**os.environ, **self.variables}, stdout=subprocess.PIPE, stderr=self.log, text=True)
        self.mount_line = self.process.stdout.readline()
        exports = self.process.stdout.readline().split()
        if exports[:1] != ["export"]:
            with open(self.log.name) as log:
                said = log.read()[-500:]
            self.stop()
            raise AssertionError("openefs dev did not start: " + said)
        self.environment = dict(word.split("=", 1) for word in exports[1:])
        self.console_url = self.process.stdout.readline().split()[0]

    def client(self, service, **changes):
        """boto3's, which tries everything once."""
        import boto3
        import botocore.config
        given = {"endpoint_url": self.environment["AWS_ENDPOINT_URL"],
                 "region_name": self.environment["AWS_DEFAULT_REGION"],
                 "aws_access_key_id": self.environment["AWS_ACCESS_KEY_ID"],
                 "aws_secret_access_key": self.environment["AWS_SECRET_ACCESS_KEY"],
                 "config": botocore.config.Config(retries={"total_max_attempts": 1})}
        return boto3.client(service, **{**given, **changes})

    def run(self, *command):
        return subprocess.run([self.program, *command, "--data-dir", os.path.join(self.directory, "data")],
                              capture_output=True, text=True, timeout=PATIENCE_S)

    @contextlib.contextmanager
    def load(self, address):
        """One client writes 50 small files a second meanwhile."""
        with subprocess.Popen([OPENEFS, "bench", "small-write", "--server", f"{address}:{self.nfs_port}", "--sessions", "1",
                               "--in-flight", "1", "--rate", "50", "--seconds", "600", "--quiet", "--keep"],
                              stdout=subprocess.DEVNULL) as bench:
            try:
                yield
            finally:
                bench.kill()

    def restart(self, meanwhile):
        """Stops it, does something, and starts it again with the same data."""
        self.end()
        meanwhile()
        self.start()

    def end(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.communicate(timeout=PATIENCE_S)
        self.log.close()

    def stop(self):
        self.end()
        violations = logged_violations(self.directory, "log")
        shutil.rmtree(self.directory, ignore_errors=True)
        assert not violations, violations
