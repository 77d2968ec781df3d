#!/usr/bin/python3
"""Ages a cluster on nearly full disks, under verifying clients and one fault after another."""

import argparse
import collections
import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time

from bucket import install_server
from checks import CHECKS, SPACE_CHECKS, space_ratio
from cluster import Cluster
from faults import FAULTS
from small_files import SmallFiles
from snapshots import Snapshots
from status_watch import StatusWatch
from supervisor import WAIT_LIMIT_S, Supervisor
from tenants import BEGIN_S_AGO, TENANT_CHECKS, Tenants
from workload import FILL_BELOW, Loop, Workload

BAND = 0.70, 0.95
# Garbage collection frees space in bursts, which the clients need a moment to fill.
MIN_SHARE_IN_BAND = 0.9
# A fault lasts up to this much longer than the clients need to get past it.
MAX_HOLD_S = 15
MAX_FAILURES = 20
INNER = "OPENEFS_AGEING_DIRECTORY"


class Sampler:
    """Records the fullness of each disk and the space ratio, once a second."""

    def __init__(self, run, workload):
        self.run, self.workload = run, workload
        self.fullness, self.ratios = collections.defaultdict(list), []
        self.refilling = set()  # a new disk has no dead records yet, so it begins below the band
        self.loop = Loop(self.sample, run.fail)

    def sample(self):
        for node, disk in self.run.cluster.disks.items():
            fullness = disk.fullness()
            if node in self.run.unsampled:
                self.refilling.add(node)
            elif node not in self.refilling or fullness >= BAND[0]:
                self.refilling.discard(node)
                self.fullness[node].append(fullness)
        if not self.run.unsampled:
            self.ratios.append(space_ratio(self.run.cluster, self.workload))
        return 1

    def report(self):
        for node, samples in self.fullness.items():
            share = statistics.fmean(BAND[0] <= sample <= BAND[1] for sample in samples)
            tell = self.run.say if share >= MIN_SHARE_IN_BAND else self.run.fail
            tell(f"{node}: {min(samples):.0%} to {max(samples):.0%} full, in the band {share:.1%} of the time")
        late = self.ratios[len(self.ratios) // 2:]
        self.run.say(f"space ratio under load, second half: median {statistics.median(late):.2f}, "
                     f"highest {max(late):.2f}")


def schedule(run, names, minutes):
    """Yields faults and how long to hold them, in shuffled rounds. The first round always ends."""
    deadline = time.monotonic() + 60 * minutes
    for round_number in itertools.count():
        allowed = [name for name in names if round_number < FAULTS[name].max_times]
        if not allowed:
            return
        for name in run.random.sample(allowed, len(allowed)):
            if round_number > 0 and time.monotonic() > deadline:
                return
            yield name, run.random.uniform(0, MAX_HOLD_S)


def apply_faults(run, workload, options, stalls):
    for name, hold_s in schedule(run, options.faults, options.minutes):
        run.cluster.reset_ballast()
        workload.take_longest_stall()
        with run.recording_failure(name):
            node = FAULTS[name].choose_node(run)
            run.say(f"{name}: {node}")
            with FAULTS[name].inject(run, node):
                time.sleep(hold_s)
                run.wait_for(workload.watch_progress(run.cut_off), "the clients go on despite the fault")
        has_progressed = workload.watch_progress()
        run.wait_for(lambda: has_progressed() and run.cluster.has_recovered(), f"the cluster recovers from {name}")
        run.unsampled.clear()
        stalls[name].append(workload.take_longest_stall())
        fullness = " ".join(f"{disk.fullness():.0%}" for disk in run.cluster.disks.values())
        run.say(f"  stall {stalls[name][-1]:.1f} s, disks {fullness}, "
                f"space ratio {space_ratio(run.cluster, workload):.2f}")
        assert len(run.failures) < MAX_FAILURES, "too many failures"


@contextlib.contextmanager
def watchdog():
    """Interrupts a client of the main thread, which would otherwise retry for ever."""
    def interrupt(*_):
        raise AssertionError("the cluster does not answer")
    signal.signal(signal.SIGALRM, interrupt)
    signal.alarm(3 * WAIT_LIMIT_S)
    try:
        yield
    finally:
        signal.alarm(0)


def apply_checks(run, checks, subject):
    for check in checks:
        with run.recording_failure(check.__name__), watchdog():
            check(run, subject)


def processor_seconds():
    """Of this PID namespace, including the processes that have ended."""
    ticks = 0
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            ticks += sum(map(int, stat.read_text().rsplit(")", 1)[1].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def age(options, directory):
    began = time.monotonic()
    run = Supervisor(Cluster(options.openefs, directory, BEGIN_S_AGO), options.seed)
    run.say(f"seed {options.seed}, {options.minutes:g} minutes, logs in {directory}")
    with watchdog():
        tenants = Tenants(run, options.minutes)
        workload = Workload(run.cluster, options.seed, run.fail)
        small_files = SmallFiles(workload, options.seed)
    small_loop = Loop(small_files.step, run.fail)
    for fullness in FILL_BELOW / 3, FILL_BELOW * 2 / 3, FILL_BELOW:
        run.wait_for(lambda: workload.fullness() >= fullness, "the disks fill")
    sampler, stalls = Sampler(run, workload), collections.defaultdict(list)
    snapshots, status_watch = Snapshots(workload), StatusWatch(run, workload)
    snapshot_loop, tenant_loops = Loop(snapshots.step, run.fail), tenants.start()
    with run.recording_failure("faults"):
        apply_faults(run, workload, options, stalls)
    for name in filter(stalls.get, FAULTS):
        run.say(f"{name:24} {len(stalls[name]):2} times, longest stall {max(stalls[name]):5.1f} s")
    run.stop_loops(status_watch.loop)  # before the clients, which it would find stalled
    run.stop_loops(sampler.loop, snapshot_loop, small_loop, *tenant_loops, *workload.worker_loops)
    with run.recording_failure("status"):
        status_watch.report()
    with run.recording_failure("snapshots"):
        run.say(f"snapshots: {snapshots.verified} of {snapshots.tried} were taken and read as they were")
        assert snapshots.verified > 0
        run.wait_for(snapshots.delete_all, "all snapshots are gone")
    with run.recording_failure("packing"), watchdog():
        small_files.finish(run)
    with run.recording_failure("disk fullness"):
        sampler.report()
    for jobs in tenants.jobs:
        apply_checks(run, TENANT_CHECKS, jobs)
    apply_checks(run, CHECKS, workload)
    with run.recording_failure("deleting the tenants"):
        tenants.delete()
    apply_checks(run, [] if options.no_space_checks else SPACE_CHECKS, workload)
    seconds = time.monotonic() - began
    run.say(f"{seconds / 60:.1f} minutes at {processor_seconds() / seconds:.2f} cores")
    run.say("\n  ".join(["FAILED", *run.failures]) if run.failures else "PASSED")
    return 1 if run.failures else 0


def run_in_namespaces(options):
    """Every mount, network and process of the run ends with the shell, which also reaps the nodes."""
    directory = tempfile.mkdtemp(prefix="openefs-ageing-")
    environment = {**os.environ, INNER: directory, "PATH": os.environ["PATH"] + ":/usr/sbin:/sbin"}
    status = subprocess.call(
        ["setpriv", "--pdeathsig", "KILL", "unshare", "-nmp" if os.geteuid() == 0 else "-Urnmp",
         "--kill-child", "--mount-proc", "bash", "-c", 'mount -t tmpfs tmpfs /run && "$@"; exit', "bash",
         sys.executable, *sys.argv], env=environment)
    if status == 0 and not options.keep:
        shutil.rmtree(directory)
    else:
        print("The report and the logs are in", directory)
    return status


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("openefs", help="the program to test")
    parser.add_argument("--minutes", type=float, default=30,
                        help="how long faults go on (30); each occurs at least once")
    parser.add_argument("--seed", type=int, default=1, help="decides faults, operations and contents (1)")
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=list(FAULTS), metavar="FAULT",
                        help="only some of: " + ", ".join(FAULTS))
    parser.add_argument("--no-space-checks", action="store_true",
                        help="leave out the last checks, which wait five minutes for garbage collection")
    parser.add_argument("--keep", action="store_true", help="keep the logs of a run that passes")
    options = parser.parse_args()
    if not os.access(options.openefs, os.X_OK):
        parser.error(options.openefs + " is not a program")
    if INNER in os.environ:
        return age(options, pathlib.Path(os.environ[INNER]))
    return install_server() or run_in_namespaces(options)


if __name__ == "__main__":
    sys.exit(main())
