#!/usr/bin/env python3
"""`openefs bench` against `openefs dev`: every workload for a moment, what it reports, and what it
does when the server dies or is not there.

usage: bench.py --openefs OPENEFS_BINARY [unittest arguments]
"""

import argparse
import json
import os
import signal
import subprocess
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cli"))
import launcher
import nfs_client
from ports import free_port

OPENEFS = ""
START_SECONDS = 60
RUN_SECONDS = 120
PATIENT_SECONDS = 10

WORKLOADS = """getattr lookup access readdir create unlink rename rename-across small-write small-read
    sequential-write sequential-read first-read random-write random-read lock
    web-serving home-directories software-build analytics-scan container-start""".split()
MIXES = WORKLOADS[-5:]


class Dev(launcher.Dev):
    def __init__(self):
        super().__init__("--listen", "127.0.0.1", program=OPENEFS)
        self.port, self.data_dir = self.nfs_port, os.path.join(self.directory, "data")

    def remove(self):
        self.kill()
        self.stop()


def names_in_root(port):
    with nfs_client.Client(("127.0.0.1", port)) as client:
        return client.names(client.mount())


def bench(port, *arguments, **options):
    return subprocess.run([OPENEFS, "bench", "--server", f"127.0.0.1:{port}", *arguments],
                          capture_output=True, text=True, timeout=RUN_SECONDS, **options)


class BenchTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = Dev()

    @classmethod
    def tearDownClass(cls):
        cls.dev.remove()

    def run_once(self, *arguments):
        """The JSON of a run that must go without an error."""
        done = bench(self.dev.port, "--quiet", "--json", "-", *arguments)
        self.assertEqual(done.returncode, 0, done.stderr + done.stdout)
        runs = json.loads(done.stdout)
        for run in runs:
            self.assertEqual(run["failed"], 0, run)
            self.assertEqual(run["errors"], {}, run)
        return runs

    def run_bench(self, workloads, *options, seconds):
        """The same, and each workload must have made a step. One slow sync can outlast a short
        measurement, so a workload that has made none gets a long one. So does a workload whose
        only steps of some kind began in the warm-up: they are counted, but have no latency."""
        runs = self.run_once(*workloads, *options, "--seconds", str(seconds))
        for index, run in enumerate(runs):
            if run["steps_per_second"] == 0 or any(step["count"] and not step["max_us"] for step in run["steps"]):
                runs[index], = self.run_once(run["workload"], *options, "--seconds", str(PATIENT_SECONDS))
            self.assertGreater(runs[index]["steps_per_second"], 0, runs[index])
        return runs

    def check_run(self, run):
        for series in run["steps"] + run["calls"]:
            if series["count"] == 0:
                continue
            self.assertGreater(series["p50_us"], 0)
            self.assertLessEqual(series["p50_us"], series["p90_us"])
            self.assertLessEqual(series["p90_us"], series["p99_us"])
            self.assertLessEqual(series["p99_us"], series["p999_us"])
            self.assertLessEqual(series["p999_us"], series["max_us"])
        self.assertGreater(run["generator_cpu_us_per_step"], 0)

    def run_all(self, *options):
        runs = self.run_bench(WORKLOADS, "--warmup-seconds", "0.05", "--sessions", "3",
                              "--in-flight", "2", "--files", "48", "--file-size", "1M", *options,
                              seconds=0.3)
        self.assertEqual([run["workload"] for run in runs], WORKLOADS)
        for run in runs:
            self.check_run(run)
        self.assert_nothing_left()

    def assert_nothing_left(self):
        self.assertEqual(names_in_root(self.dev.port), [])

    def test_keeps_its_files_when_told_to(self):
        self.run_once("create", "--sessions", "1", "--seconds", "0.1", "--keep")
        kept = names_in_root(self.dev.port)
        self.assertEqual(len(kept), 1)
        self.assertTrue(kept[0].startswith("openefs-bench-create-"))
        # Below a path of several parts, and what others have there stays.
        self.run_bench(["create"], "--sessions", "1", "--path", f"/{kept[0]}//d0/", seconds=0.1)
        self.assertEqual(names_in_root(self.dev.port), kept)
        self.dev.remove()
        type(self).dev = Dev()

    def test_lists_every_workload(self):
        listed = subprocess.run([OPENEFS, "bench", "--list"], capture_output=True, text=True,
                                timeout=RUN_SECONDS)
        self.assertEqual([line.split()[0] for line in listed.stdout.splitlines()], WORKLOADS)

    def test_every_workload_with_files_of_its_own(self):
        self.run_all()

    def test_every_workload_with_shared_files_and_unstable_writes(self):
        self.run_all("--shared", "--unstable")

    def test_every_size_of_io(self):
        for size in ("4K", "64K", "1M"):
            for run in self.run_bench(["sequential-write", "sequential-read", "random-write",
                                       "random-read"], "--io-size", size, "--file-size", "2M",
                                      "--sessions", "2", "--warmup-seconds", "0", seconds=0.2):
                self.assertGreater(run["mb_per_second"], 0)
        for run in self.run_bench(["small-write", "small-read"], "--io-size", "64K", "--sessions",
                                  "2", "--files", "8", seconds=0.2):
            self.assertEqual(run["io_bytes"], 65536)

    def test_an_open_loop_keeps_its_rate(self):
        for option in ([], ["--poisson"]):
            run, = self.run_bench(["getattr"], "--rate", "200", "--sessions", "16", "--files", "16",
                                  "--warmup-seconds", "0.1", *option, seconds=1)
            self.assertEqual(run["rate"], 200)
            # Never more than arrive; fewer only if the server cannot keep up.
            self.assertLess(run["steps_per_second"], 270)

    def test_an_open_loop_beyond_the_server_counts_the_waiting(self):
        run, = self.run_bench(["small-write"], "--rate", "100000", "--sessions", "2",
                              "--warmup-seconds", "0", seconds=1)
        waited = run["steps"][0]["max_us"]
        calls = sum(call["mean_us"] for call in run["calls"])
        self.assertGreater(waited, 3 * calls)

    def test_what_the_server_costs_is_reported(self):
        run, = self.run_bench(["small-write"], "--sessions", "4", "--server-pid",
                              str(self.dev.process.pid), "--server-dir", self.dev.data_dir, seconds=1)
        self.assertGreater(run["server_cpu_us_per_step"], 0)
        self.assertGreater(run["user_bytes"], 0)
        self.assertEqual(run["user_bytes"] % 4096, 0)
        # Three copies of every byte at the very least.
        self.assertGreater(run["disk_grown_bytes"], 2 * run["user_bytes"])

    def test_more_sessions_than_connections(self):
        run, = self.run_bench(["getattr"], "--sessions", "200", "--connections", "3", "--threads",
                              "2", "--files", "10", seconds=0.3)
        self.assertEqual((run["sessions"], run["connections"], run["threads"]), (200, 2, 2))

    def test_a_table_for_people(self):
        done = bench(self.dev.port, "getattr", "--sessions", "2", "--files", "4", "--seconds",
                     "0.2")
        self.assertEqual(done.returncode, 0, done.stderr)
        for word in ("getattr:", "per second", "p99.9", "GETATTR", "generator:"):
            self.assertIn(word, done.stdout)

    def test_without_a_warm_up_the_progress_says_that_it_measures(self):
        done = bench(self.dev.port, "getattr", "--files", "4", "--seconds", "4", "--warmup-seconds", "0")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("measuring", done.stderr)
        self.assertNotIn("warming up", done.stderr)

    def assert_refused(self, *arguments, words):
        done = bench(self.dev.port, *arguments)
        self.assertEqual(done.returncode, 1)
        errors = [line for line in done.stderr.splitlines() if line.startswith("openefs: ")]
        self.assertEqual(len(errors), 1, done.stderr)
        for word in words:
            self.assertIn(word, errors[0])

    def test_clear_errors(self):
        self.assert_refused("juggling", words=["juggling", "--list"])
        self.assert_refused(words=["workload"])
        self.assert_refused("getattr", "--path", "no/such", words=["getattr", "NFS4ERR_NOENT"])
        self.assert_refused("getattr", "--server-pid", "4194305", words=["4194305"])
        self.assert_refused("getattr", "--server-dir", "/no/such", words=["/no/such"])
        self.assert_refused("getattr", "--server", "nowhere:x", words=["nowhere:x"])
        self.assert_refused("getattr", "--before-load", "exit 3", words=["exit 3"])
        self.assert_refused("random-write", "--io-size", "4M", "--file-size", "8M",
                            words=["4194304"])
        self.assert_refused("random-write", "--io-size", "8K", "--file-size", "4K",
                            words=["--file-size"])

    def test_nobody_there(self):
        done = subprocess.run([OPENEFS, "bench", "getattr", "--server", f"127.0.0.1:{free_port()}",
                               "--patience-seconds", "1"], capture_output=True, text=True,
                              timeout=RUN_SECONDS)
        self.assertEqual(done.returncode, 1)
        self.assertIn("cannot connect", done.stderr)


class BenchFaultTest(unittest.TestCase):
    def setUp(self):
        self.dev = Dev()
        self.running = None

    def tearDown(self):
        if self.running is not None and self.running.poll() is None:
            self.running.kill()
            self.running.communicate()
        self.dev.remove()

    def start_bench(self, *arguments):
        self.running = subprocess.Popen(
            [OPENEFS, "bench", "--server", f"127.0.0.1:{self.dev.port}", *arguments],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        for line in self.running.stderr:
            if "measuring" in line:
                return
        self.fail("it does not begin to measure")

    def finish_bench(self):
        output, errors = self.running.communicate(timeout=RUN_SECONDS)
        return self.running.returncode, output, errors

    def test_a_server_that_is_killed_and_comes_back_costs_time_and_no_errors(self):
        self.start_bench("small-write", "home-directories", "--sessions", "8", "--in-flight", "2",
                         "--files", "64", "--seconds", "4", "--json", "-")
        self.dev.kill()
        time.sleep(0.3)  # some requests find nobody at all
        self.dev.start(self.dev.port)
        code, output, errors = self.finish_bench()
        self.assertEqual(code, 0, output + errors)
        small_write = json.loads(output)[0]
        self.assertEqual(small_write["failed"], 0)
        self.assertGreaterEqual(small_write["reconnects"], 8)

    def test_interrupted_it_reports_and_clears_up(self):
        self.start_bench("small-write", "--sessions", "4", "--seconds", "600")
        self.running.send_signal(signal.SIGINT)
        code, output, errors = self.finish_bench()
        self.assertEqual(code, 0, errors)
        self.assertIn("interrupted", output)
        self.assertEqual(names_in_root(self.dev.port), [])

    def test_a_server_that_never_comes_back_ends_it_when_the_patience_is_over(self):
        self.start_bench("getattr", "--sessions", "2", "--files", "2", "--seconds", "3",
                         "--patience-seconds", "1")
        self.dev.kill()
        code, output, errors = self.finish_bench()
        self.assertNotEqual(code, 0)
        self.assertIn("cannot connect", output + errors)
        self.dev.start(self.dev.port)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(add_help=False)
    parser.add_argument("--openefs", required=True)
    options, rest = parser.parse_known_args()
    OPENEFS = options.openefs
    unittest.main(argv=[sys.argv[0], *rest])
