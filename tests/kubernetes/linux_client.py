"""The application of the chart's tests: the driver's node service, a mount, and a writer that holds a lock.

usage: linux_client.py HUB      It runs as root in a guest, and the test calls it by XML-RPC.
"""

import errno
import fcntl
import hashlib
import mmap
import os
import pathlib
import random
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
import traceback
import xmlrpc.server

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "csi"))
import driver  # noqa: E402

PORT = 8000
# Too large to be stored with the metadata.
BLOCK_BYTES = 32 << 10


def content(number):
    return hashlib.shake_128(b"%d" % number).digest(BLOCK_BYTES)


class Writer(threading.Thread):
    """Appends blocks and reads earlier ones, past the cache. Linux fails that with EIO once the lock is lost."""

    def __init__(self, path, blocks):
        super().__init__(daemon=True)
        self.path, self.blocks, self.stopping = path, blocks, threading.Event()
        self.error, self.full, self.longest_s, self.checks = "", 0, 0.0, 0

    def check(self, numbers):
        for number in numbers:
            assert os.preadv(self.file, [self.buffer], number * BLOCK_BYTES) == BLOCK_BYTES, f"block {number} is missing"
            assert self.buffer[:] == content(number), f"block {number} is wrong"

    def append(self):
        self.buffer[:] = content(self.blocks)
        try:
            assert os.pwrite(self.file, self.buffer, self.blocks * BLOCK_BYTES) == BLOCK_BYTES
            self.blocks += 1
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
            self.full += 1

    def run(self):
        chance, self.buffer = random.Random(1), mmap.mmap(-1, BLOCK_BYTES)
        try:
            self.file = os.open(self.path, os.O_RDWR | os.O_CREAT | os.O_DIRECT | os.O_SYNC)
            fcntl.lockf(self.file, fcntl.LOCK_EX)
            while not self.stopping.wait(0.25):
                if self.checks:
                    self.check(range(self.blocks))
                    self.checks -= 1
                began = time.monotonic()
                self.append()
                self.check([chance.randrange(self.blocks)])
                self.longest_s = max(self.longest_s, time.monotonic() - began)
            os.close(self.file)
        except (OSError, AssertionError):
            self.error = traceback.format_exc()


class Application:
    node = writer = None

    def reset(self):
        """A new node. The mounts of a failed test are left to hang."""
        if self.node:
            self.node.stop()
        self.node, self.kubelet = None, pathlib.Path(tempfile.mkdtemp(dir="/run"))
        self.staging = self.kubelet / "pods/staging"
        self.staging.mkdir(parents=True)

    def deliver(self, files):
        for name, text in files.items():
            (self.kubelet / "new").write_text(text)
            (self.kubelet / "new").rename(self.kubelet / name)

    def run_driver(self, image, arguments):
        if self.node:
            self.node.stop()
        subprocess.run(["mount", "--bind", image + "/opt", "/opt"], check=True)
        self.node = driver.node("/opt/openefs/bin/openefs", self.kubelet, *arguments, "--ca", self.kubelet / "ca.pem",
                                "--credentials", self.kubelet / "credentials").start()

    def start(self, volume, blocks):
        self.mount = {"volume_id": volume, "staging_target_path": str(self.staging)}
        self.node.call("NodeStageVolume", volume_capability=driver.capability(), **self.mount)
        self.writer = Writer(self.staging / "blocks", blocks)
        self.writer.start()

    def stop(self):
        self.writer.stopping.set()
        self.writer.join()
        self.node.call("NodeUnstageVolume", **self.mount)

    def state(self):
        return {name: getattr(self.writer, name) for name in ("blocks", "error", "full", "checks")}

    def check_all(self):
        self.writer.checks += 1

    def take_longest_pause(self):
        longest_s, self.writer.longest_s = self.writer.longest_s, 0.0
        return longest_s

    def shell(self, command):
        return subprocess.getoutput(f"cd {self.staging} && {command}")

    def log(self):
        return self.node.log.read_text()[-4000:] if self.node else ""


class Server(socketserver.ThreadingMixIn, xmlrpc.server.SimpleXMLRPCServer):
    def service_actions(self):
        # A guest loses its routes when it resets its network card.
        if "vec0\t00000000" not in pathlib.Path("/proc/net/route").read_text():
            subprocess.run(["ip", "route", "replace", "default", "via", HUB])


if __name__ == "__main__":
    HUB = sys.argv[1]
    pathlib.Path("/run/resolv.conf").write_text(f"search cluster.local\nnameserver {HUB}\noptions ndots:5\n")
    subprocess.run(["mount", "--bind", "/run/resolv.conf", "/etc/resolv.conf"], check=True)
    with Server(("", PORT), allow_none=True, logRequests=False) as server:
        server.register_instance(Application())
        server.serve_forever()
