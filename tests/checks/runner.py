"""Runs one part in a checkout, and keeps its log."""

import contextlib
import fcntl
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from journal import Result
from parts import Part

RESULTS = Path("build/checks")


class CheckError(Exception):
    """The run cannot begin or go on."""


def git(*words: str) -> str:
    done = subprocess.run(["git", *words], capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        raise CheckError(f"git {words[0]} failed: {done.stderr.strip()}")
    return done.stdout.rstrip("\n")


def head() -> str:
    return git("rev-parse", "--verify", "HEAD")


def changes() -> list[str]:
    """New files count too, because the build finds sources and tests by their names."""
    return git("--no-optional-locks", "status", "--porcelain", "--untracked-files=normal").splitlines()


@contextlib.contextmanager
def only_run() -> Iterator[None]:
    RESULTS.mkdir(parents=True, exist_ok=True)
    with (RESULTS / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise CheckError("another release check or long run is using this checkout") from None
        yield


def run_part(part: Part, commit: str, environment: dict[str, str]) -> Result:
    """Raises KeyboardInterrupt after SIGINT, SIGTERM or SIGHUP, once the part's shell has ended."""
    command = part.command_for(commit)
    (RESULTS / commit[:12]).mkdir(exist_ok=True)
    log = RESULTS / commit[:12] / f"{part.name.replace('/', '-')}-{time.strftime('%Y%m%d-%H%M%S')}.log"
    print(f"== {part.name}, about {part.minutes} min: {command}\n   log: {log}", flush=True)
    began = time.monotonic()
    # In a process group of its own, so that a signal can be passed on to all of it.
    with log.open("ab") as output, subprocess.Popen(command, shell=True, env=os.environ | environment, process_group=0,
                                                    stdin=subprocess.DEVNULL, stdout=output, stderr=output) as process:
        try:
            status = process.wait()
        except KeyboardInterrupt:
            os.killpg(process.pid, signal.SIGTERM)
            process.wait()
            raise
    result = Result(part.name, commit, status == 0, time.monotonic() - began, time.time(), str(log))
    if not result.passed:
        sys.stdout.flush()
        subprocess.run(["tail", "-n", "100", log])
    print(f"== {part.name}: {'passed' if result.passed else 'FAILED'} after {result.seconds / 60:.1f} min", flush=True)
    return result


def interrupt_on_signals() -> None:
    for number in signal.SIGTERM, signal.SIGHUP:
        if signal.getsignal(number) != signal.SIG_IGN:  # as nohup leaves it
            signal.signal(number, signal.default_int_handler)
