"""Runs the long tests, beginning with the parts that have waited longest. `./do test-long PART` runs one part."""

import argparse
import math
import time

import runner
from journal import Journal
from parts import Part


def expected_minutes(journal: Journal, part: Part) -> float:
    """A run that failed may have ended early, so only one that passed replaces the estimate."""
    passed = [result for result in journal.of(part.name) if result.passed]
    return passed[-1].seconds / 60 if passed else part.minutes


def by_waiting_time(journal: Journal, parts: list[Part]) -> list[Part]:
    """A failure counts as a run too, or a broken part would take every budget."""
    last_run = {result.part: number for number, result in enumerate(journal.results)}
    return sorted(parts, key=lambda part: last_run.get(part.name, -1))


def show(journal: Journal, parts: list[Part]) -> None:
    print(f"{'part':<20}{'minutes':>7}  last run")
    for part in by_waiting_time(journal, parts):
        last = "never"
        for result in journal.of(part.name)[-1:]:
            day = time.strftime("%Y-%m-%d", time.gmtime(result.ended))
            last = f"{day}  {'passed' if result.passed else 'FAILED'}  {result.commit[:12]}{result.commit[40:]}"
        print(f"{part.name:<20}{expected_minutes(journal, part):>7.0f}  {last}")


def run(journal: Journal, parts: list[Part], budget_minutes: float) -> bool:
    """Begins no part that would overrun the budget, and never cuts one short."""
    waiting = by_waiting_time(journal, parts)
    too_long = [part for part in waiting if expected_minutes(journal, part) > budget_minutes]
    if len(too_long) == len(waiting):
        raise runner.CheckError(f"no part fits into {budget_minutes:g} minutes")
    used, failed = 0.0, []
    for part in waiting:
        if used + expected_minutes(journal, part) > budget_minutes:
            continue
        result = runner.run_part(part, runner.head() + "-modified" * bool(runner.changes()), {})
        journal.add(result)
        used += result.seconds / 60
        if not result.passed:
            failed.append(part.name)
    print()
    show(journal, parts)
    if too_long:
        print("These parts need a larger budget:", *(part.name for part in too_long))
    if failed:
        print("Failed:", *failed)
    return not failed


def minutes(text: str) -> float:
    if not float(text) > 0:
        raise ValueError(text)
    return float(text)


def main(parts: list[Part], arguments: list[str]) -> bool:
    parser = argparse.ArgumentParser(prog="./do test-long", description=__doc__)
    parser.add_argument("--minutes", type=minutes, default=math.inf, help="the time budget; without it every part runs")
    parser.add_argument("--list", action="store_true", help="only print the parts, in the order in which they would run")
    options = parser.parse_args(arguments)
    path = runner.RESULTS / "test-long.jsonl"
    if options.list:
        show(Journal(path), parts)
        return True
    with runner.only_run():
        return run(Journal(path), parts, options.minutes)
