#!/usr/bin/python3
"""run.py and cpu_time.c over a real CTest: failures, skips of every kind, and the record of times.

usage: run_test.py CPU_TIME_BINARY
"""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

RUN = pathlib.Path(__file__).with_name("run.py")
CPU_TIME = ""
SUITE = '''
import unittest
class Suite(unittest.TestCase):
    def test_one(self):
        """A description."""
        print("noise", flush=True)
        %s
unittest.main(verbosity=%d)
'''
SKIPS = {
    "print('skipped: no tool'); exit(77)": "sample: no tool",
    "exit(77)": "sample: no reason was printed",
    "print('SKIP  fio                   0 s  no tool')": "sample: fio: no tool",
    SUITE % ("self.skipTest('no tool')", 2): "sample: test_one: no tool",
    SUITE % ("with self.subTest('step'): self.skipTest('no tool')", 2): "sample: test_one [step]: no tool",
    SUITE % ("self.skipTest('no tool')", 1): "sample: no reason was printed",
}
BUSY_ORPHAN = '''
import os, subprocess, sys, time
spin = "import time\\nwhile time.process_time() < 0.3: pass"
orphan = int(subprocess.check_output(["sh", "-c", '"$@" & echo $!', "sh", sys.executable, "-c", spin]))
while os.path.exists(f"/proc/{orphan}"):
    time.sleep(0.01)
'''


class RunTest(unittest.TestCase):
    def run_sample(self, script, ci):
        self.build = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.build / "sample.py").write_text(script)
        (self.build / "CTestTestfile.cmake").write_text(
            f'add_test(sample "{CPU_TIME}" "{sys.executable}" sample.py)\n'
            "set_tests_properties(sample PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 60)\n")
        return subprocess.run([RUN, self.build, "sample"], env={**os.environ, "CI": ci}, capture_output=True, text=True)

    def test_a_skip_is_named_and_fails_only_in_ci(self):
        for script, line in SKIPS.items():
            for ci, status in ("", 0), ("true", 1):
                with self.subTest(script=script, ci=ci):
                    run = self.run_sample(script, ci)
                    self.assertIn(f"Skipped:\n  {line}\n", run.stdout)
                    self.assertEqual(run.returncode, status)

    def test_a_failure_or_a_crash_fails_the_run(self):
        for script in "exit(1)", "import os; os.kill(os.getpid(), 9)":
            self.assertEqual(self.run_sample(script, "").returncode, 8)

    def test_the_cause_of_a_failure_is_repeated_at_the_end(self):
        run = self.run_sample(SUITE % ("self.fail('the cause')", 2), "")
        self.assertIn("AssertionError: the cause", run.stdout.partition("Failed: sample")[2])

    def test_the_record_counts_orphaned_processes(self):
        run = self.run_sample(BUSY_ORPHAN, "true")
        self.assertEqual(run.returncode, 0, run.stdout)
        _, cpu_s, name = (self.build / "results/sample.tsv").read_text().splitlines()[1].split("\t")
        self.assertEqual(name, "sample")
        self.assertGreaterEqual(float(cpu_s), 0.3)


if __name__ == "__main__":
    CPU_TIME = sys.argv.pop(1)
    unittest.main(verbosity=2)
