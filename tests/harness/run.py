#!/usr/bin/python3
"""Runs CTest, records the time of every test, and names everything that was skipped.

usage: run.py BUILD_DIRECTORY RUN_NAME [CTEST_ARGUMENT...]

The records are BUILD_DIRECTORY/results/RUN_NAME.tsv (times) and RUN_NAME.xml (JUnit, with all output).
With CI=true a skip fails the run.
"""

import dataclasses
import os
import pathlib
import re
import subprocess
import sys
from xml.etree import ElementTree

# A test that mostly waits takes one of CTest's slots, and a busy one takes more (tests/CMakeLists.txt).
SLOTS_PER_PROCESSOR = 3
KEPT_OUTPUT_BYTES = 16 << 20
SLOWEST_SHOWN = 10
FAILURE_LINES_SHOWN = 90  # for all failed tests together


@dataclasses.dataclass
class Result:
    name: str
    status: str
    seconds: float
    output: str

    def processor_seconds(self) -> str:
        """As cpu_time.c prints them. A test that ran out of time has none."""
        found = re.search(r"^processor seconds: (\S+)$", self.output, re.M)
        return found[1] if found else ""

    def skips(self) -> list[str]:
        """The whole test, or its guest cases and unittest cases, each with the reason."""
        skips = [f"{self.name}: {case}: {why}" for case, why in re.findall(r"^SKIP +(\S+) +\d+ s *(.*)", self.output, re.M)]
        case = ""
        for line in self.output.splitlines():
            if begun := re.match(r" *(\w+) \(\w+\.[\w.]+\)( \[.*?\])?", line):
                case = begun[1] + (begun[2] or "")
            if skipped := re.search(r"(?:^|\.\.\. )skipped ['\"](.*)['\"]$", line):
                skips.append(f"{self.name}: {case}: {skipped[1]}")
        skips += [f"{self.name}: {why}" for why in re.findall(r"^ *skipped: (.*)", self.output, re.M)]
        if not skips and (self.status in ("notrun", "disabled") or re.search(r"^OK \(.*skipped=", self.output, re.M)):
            skips.append(f"{self.name}: no reason was printed")
        return skips


def read_results(junit: pathlib.Path) -> list[Result]:
    """The slowest test comes first."""
    results = [Result(case.attrib["name"], case.attrib["status"], float(case.attrib["time"]), case.findtext("system-out", ""))
               for case in ElementTree.parse(junit).iter("testcase")]
    return sorted(results, key=lambda result: -result.seconds)


def record_times(results: list[Result], path: pathlib.Path) -> None:
    rows = ["wall_s\tcpu_s\ttest", *(f"{each.seconds:.2f}\t{each.processor_seconds()}\t{each.name}" for each in results)]
    path.write_text("\n".join(rows) + "\n", encoding="utf-8")
    print(f"\nThe slowest tests (all are in {path}):", *rows[:SLOWEST_SHOWN + 1], sep="\n")


def repeat_failures(results: list[Result]) -> None:
    """The end of a log is often all that a CI service keeps."""
    failed = [result for result in results if result.status == "fail"]
    for result in failed:
        lines = [line for line in result.output.splitlines() if line.strip() and "ResourceWarning" not in line]
        count = max(5, FAILURE_LINES_SHOWN // len(failed))
        first = next((at for at, line in enumerate(lines) if re.match(r"(FAIL|ERROR)\b|.*: FAILED:", line)), -count)
        print(f"\nFailed: {result.name}", *(line[:200] for line in lines[first:][:count]), sep="\n  ")


def main(build: str, name: str, *arguments: str) -> int:
    junit = pathlib.Path(build, "results", name + ".xml").resolve()
    junit.parent.mkdir(exist_ok=True)
    junit.unlink(missing_ok=True)
    slots = SLOTS_PER_PROCESSOR * len(os.sched_getaffinity(0))
    status = subprocess.call(["ctest", "--test-dir", build, "-j", str(slots), "--output-on-failure", "--no-tests=error",
                              "--output-junit", str(junit), "--test-output-size-passed", str(KEPT_OUTPUT_BYTES), *arguments])
    if not junit.exists():
        return status or 1
    results = read_results(junit)
    record_times(results, junit.with_suffix(".tsv"))
    skips = [skip for result in results for skip in result.skips()]
    print("\nSkipped:" if skips else "\nNothing was skipped.", *skips, sep="\n  ")
    repeat_failures(results)
    if skips and os.environ.get("CI") == "true":
        print("With CI=true a skip fails the run.")
        return status or 1
    return status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) >= 3 else __doc__)
