"""Times steps against one `openefs dev`."""

import dataclasses
import json
import resource
import shlex
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

READS = 3
QUIET_S = 0.1
QUIET_CORES = 0.2
LIMIT_S = 900


@dataclasses.dataclass
class Timing:
    wall_ms: float
    cpu_ms: float
    note: str = ""


class Stopwatch:
    def __init__(self, dev: Any, size: str) -> None:
        self.dev, self.size = dev, size
        self.timings: dict[str, Timing] = {}
        self.big = json.loads(dev.run("fs", "describe", "big", "--json").stdout)
        self.settle(quiet_s=2)

    def cpu_s(self) -> float:
        """Of the server, and of the commands that have ended."""
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        server_clock = ~int(self.dev.process.pid) << 3 | 2  # what clock_getcpuclockid returns
        return time.clock_gettime(server_clock) + commands.ru_utime + commands.ru_stime

    def settle(self, quiet_s: float = QUIET_S) -> float:
        """Waits until the server is quiet. Returns the CPU time at which that began."""
        deadline = time.monotonic() + LIMIT_S
        while time.monotonic() < deadline:
            before = self.cpu_s()
            time.sleep(quiet_s)
            if self.cpu_s() - before < QUIET_CORES * quiet_s:
                return before
        raise TimeoutError("the server stays busy")

    def time(self, name: str, step: Callable[[], Any], runs: int = 1) -> Any:
        """What follows ", " in a name tells variants of a step apart. Returns the step's result."""
        taken = []
        for _ in range(runs):
            cpu_s, began = self.cpu_s(), time.monotonic()
            result = step()
            wall_s = time.monotonic() - began
            taken.append(Timing(1000 * wall_s, 1000 * ((self.settle() if runs == 1 else self.cpu_s()) - cpu_s)))
            if wall_s > 1:
                break
        timing = self.timings[name] = Timing(min(each.wall_ms for each in taken), min(each.cpu_ms for each in taken))
        print(f"{name}: {timing.wall_ms:.0f} ms, {timing.cpu_ms:.0f} ms of CPU", file=sys.stderr, flush=True)
        return result

    def run(self, line: str, located: bool = True) -> str:
        """Runs a command in the cluster's directory, untimed. `located`: it takes --data-dir."""
        words = [self.dev.program, *shlex.split(line), *(["--data-dir", "data"] if located else [])]
        done = subprocess.run(words, cwd=self.dev.directory, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=LIMIT_S)
        if done.returncode != 0:
            raise RuntimeError(f"openefs {line}: {done.stderr or done.stdout}")
        return done.stdout

    def command(self, name: str, arguments: str = "", runs: int = 1, located: bool = True) -> str:
        line = f"{name.partition(', ')[0]} {arguments}"
        return str(self.time(f"openefs {name}", lambda: self.run(line, located), runs))

    def query(self, name: str, arguments: str = "", located: bool = True) -> str:
        """A command that changes nothing."""
        return self.command(name, arguments, READS, located)
