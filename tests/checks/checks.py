#!/usr/bin/python3
"""usage: checks.py release-check|test-long [OPTION...]      Runs in the repository's root; ./do calls it."""

import sys

import long_run
import parts
import release_check
import runner


def main(command: str, arguments: list[str]) -> int:
    runner.interrupt_on_signals()
    try:
        if command == "release-check":
            return 0 if release_check.main(parts.RELEASE_CHECK, arguments) else 1
        return 0 if long_run.main(parts.LONG_RUN, arguments) else 1
    except (runner.CheckError, OSError) as error:
        print(f"./do {command}: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print(f"\n./do {command}: interrupted. The parts that had ended are recorded", file=sys.stderr)
        return 130


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]) if sys.argv[1:2] in (["release-check"], ["test-long"]) else __doc__)
