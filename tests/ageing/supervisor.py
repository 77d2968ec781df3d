"""What faults and checks share: the cluster, waiting, and the list of failures."""

import contextlib
import os
import random
import signal
import time
import traceback

from cluster import NODES

# Only a cluster that is stuck takes this long, however busy the machine is.
WAIT_LIMIT_S = 240
POLL_S = 1.5


class Supervisor:
    def __init__(self, cluster, seed):
        self.cluster, self.seed, self.random = cluster, seed, random.Random(seed)
        self.failures = []
        self.may_be_down = set()
        self.unsampled = set()  # nodes whose disk the current fault has filled or emptied
        self.cut_off = set()  # zones whose client may have to wait for the end of the current fault

    def say(self, text):
        line = f"{time.strftime('%T')} {text}"
        print(line, flush=True)
        with (self.cluster.directory / "report.txt").open("a") as report:
            print(line, file=report)

    def fail(self, why):
        """The run goes on, so that one failure does not hide the other results."""
        self.failures.append(why.strip().splitlines()[-1])
        self.say("FAILURE: " + why)

    @contextlib.contextmanager
    def recording_failure(self, name):
        try:
            yield
        except Exception as error:
            self.fail(f"{traceback.format_exc()}{name}: {error!r}")
            status = self.cluster.directory / "last-status.json"
            if status.exists():
                status.rename(status.with_name(f"status-at-failure-{len(self.failures)}.json"))

    def wait_for(self, look, what):
        """Returns the first true result of `look`. Meanwhile it restarts nodes that have crashed."""
        deadline = time.monotonic() + WAIT_LIMIT_S
        while True:
            for node in NODES:
                if node not in self.may_be_down and not self.cluster.runs(node):
                    if self.failures[-1:] != [crash := f"{node} has crashed"]:
                        self.fail(crash)
                    self.cluster.script("start", node)
            if found := look():
                return found
            assert time.monotonic() < deadline, "timed out waiting until " + what
            time.sleep(POLL_S)

    def metric(self, node, name):
        def look():
            value = self.cluster.metric(node, name)
            return [] if value is None else [value]
        return self.wait_for(look, node + " serves its metrics")[0]

    def stop_loops(self, *loops):
        for loop in loops:
            loop.stopping.set()
        self.wait_for(lambda: not any(loop.is_alive() for loop in loops), "the last requests are answered")

    def kill(self, *nodes):
        for node in nodes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.cluster.pid(node), signal.SIGKILL)
        self.wait_for(lambda: not any(map(self.cluster.runs, nodes)), "the processes are gone")

    @contextlib.contextmanager
    def downtime(self, *nodes, restart=True):
        """The nodes may exit within the block, and run after it."""
        self.may_be_down.update(nodes)
        try:
            yield
        finally:
            if restart:
                self.kill(*nodes)
            self.cluster.script("start", *nodes)
            self.may_be_down.difference_update(nodes)
