"""The program survives a violated invariant (docs/internals/invariants.md), so tests look for one in its logs."""

import pathlib


def logged_violations(directory, pattern):
    return [f"{log.name}: {line}" for log in pathlib.Path(directory).glob(pattern)
            for line in log.read_text(errors="replace").splitlines() if "common.invariant_violated" in line]
