#!/usr/bin/env python3
"""Checks that no new Python test brings its own NFS client or launcher. tests/harness has one of each."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
THIS_FILE = pathlib.Path(__file__).resolve()

# An RPC call to the procedure COMPOUND of NFSv4.
CLIENT = re.compile(r"\b(100003, 4, 1|PROC_COMPOUND)\b")
# A process of `openefs dev` or of a role that keeps running.
LAUNCHER = re.compile(r"""\b(Popen|spawn|running)\([^)]*?("dev"|(role|"metadata"|"datanode"|"frontend"|"control"), "--config")""")

# Add a file only if the shared code cannot do its work, and remove one when it no longer needs its own.
OWN_CLIENT = {
    "tests/harness/nfs_client.py",
    "tests/bench/nfs_capture_test.py",  # makes a capture file
    "tests/net/hostile.py",  # sends malformed records
    "bench/mount-flood",  # thousands of connections in one thread
}
OWN_LAUNCHER = {
    "tests/harness/launcher.py",
    # They test how the program starts or stops.
    "tests/cli/dev_test.py",
    "tests/net/hostile.py",
    # They start other builds, or start it in another root.
    "tests/deploy/formats_test.py",
    "tests/portability/fresh_debian.py",
    "tests/portability/mixed_builds.py",
    "tests/releases/cluster.py",
    # Benchmarks.
    "bench/compare",
    "bench/tls-cost",
    "bench/tunnel",
}


def scripts():
    for path in (path for folder in ("tests", "bench") for path in (ROOT / folder).rglob("*")):
        if path.is_file() and not path.is_symlink() and path.suffix in ("", ".py") and path != THIS_FILE:
            text = path.read_text(errors="replace")
            if path.suffix or re.match(r"#!.*python", text):
                yield str(path.relative_to(ROOT)), text


class HarnessTest(unittest.TestCase):
    def test_there_is_no_other_nfs_client(self):
        self.assertEqual({name for name, text in scripts() if CLIENT.search(text)}, OWN_CLIENT, "use tests/harness/nfs_client.py")

    def test_there_is_no_other_launcher(self):
        self.assertEqual({name for name, text in scripts() if LAUNCHER.search(text)}, OWN_LAUNCHER, "use tests/harness/launcher.py")


if __name__ == "__main__":
    unittest.main()
