#!/usr/bin/env python3
"""Amazon's SDK for JavaScript, in its newest release that runs here, before `openefs dev`.

usage: javascript_test.py OPENEFS_BINARY
"""

import os
import shutil
import subprocess
import tempfile
import unittest

import dev

# With a range of versions npm takes the newest that runs on this machine's node; without one, the newest of all.
PACKAGES = ["@aws-sdk/client-efs@3", "@aws-sdk/client-cloudwatch@3"]
INSTALL_PATIENCE_S = 240
SCRIPTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "javascript")


def install(directory):
    """Returns why the packages cannot be had, or None."""
    try:
        done = subprocess.run(
            ["npm", "install", "--prefix", directory, "--engine-strict", "--ignore-scripts", "--no-audit", "--no-fund",
             "--fetch-retries=1", *PACKAGES],
            cwd=directory, capture_output=True, text=True, timeout=INSTALL_PATIENCE_S)
    except subprocess.TimeoutExpired:
        return "npm does not come to an end"
    return None if done.returncode == 0 else done.stderr.strip()[:300]


class JavascriptTest(unittest.TestCase):
    def run_script(self, name):
        running = dev.Dev()
        self.addCleanup(running.stop)
        done = subprocess.run(["node", os.path.join(DIRECTORY, name)], capture_output=True, text=True,
                              env={**os.environ, **running.environment}, timeout=4 * dev.PATIENCE_S)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_life_of_a_file_system(self):
        self.assertRegex(self.run_script("life.mjs"), "^fs-[0-9a-f]{17} lived$")

    def test_metrics(self):
        self.assertEqual(self.run_script("metrics.mjs"), "measured\n")


if __name__ == "__main__":
    for program in ("node", "npm"):
        if shutil.which(program) is None:
            dev.skip(program + " is not installed")
    with tempfile.TemporaryDirectory(prefix="openefs-javascript-") as DIRECTORY:
        missing = install(DIRECTORY)
        if missing:
            dev.skip(f"{PACKAGES} cannot be had: {missing}")
        shutil.copytree(SCRIPTS, DIRECTORY, dirs_exist_ok=True)
        dev.run_tests()
