#!/usr/bin/env python3
"""Amazon's SDK for JavaScript, in the release that tests/tools/aws-sdk pins, before `openefs dev`.

usage: javascript_test.py OPENEFS_BINARY
"""

import os
import shutil
import subprocess
import tempfile
import unittest

import dev
import tools

SCRIPTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "javascript")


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
        os.symlink(tools.directory_of("aws-sdk") + "/node_modules", DIRECTORY + "/node_modules")
        shutil.copytree(SCRIPTS, DIRECTORY, dirs_exist_ok=True)
        dev.run_tests()
