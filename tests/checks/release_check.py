"""Checks one commit before its release. Without PART, it runs the parts that have not passed on this commit yet."""

import argparse

import runner
from journal import Journal, Result
from parts import Part
from runner import CheckError

SHOWN_CHANGES = 10


def require_unmodified(commit: str, consequence: str) -> None:
    if runner.head() != commit:
        raise CheckError(f"HEAD is no longer {commit[:12]}, {consequence}")
    if changes := runner.changes():
        raise CheckError("\n".join([f"the tree differs from {commit[:12]}, {consequence}:", *changes[:SHOWN_CHANGES]]))


def deciding_results(journal: Journal, part: Part, history: list[str]) -> list[Result]:
    """Those of the newest commit in `history` on which the part has run. The last one counts."""
    results = journal.of(part.name)
    tried = {result.commit for result in results}
    newest = next((commit for commit in history if commit in tried), None)
    return [result for result in results if result.commit == newest]


def report(journal: Journal, parts: list[Part], commit: str) -> bool:
    """Returns whether every part has passed, on this commit or an earlier one."""
    history = runner.git("rev-list", "--topo-order", commit).splitlines()
    missing, earlier = [], []
    print(f"\n{'part':<12}{'result':<9}{'minutes':>7}  commit")
    for part in parts:
        results = deciding_results(journal, part, history)
        if not results:
            missing.append(part.name)
            print(f"{part.name:<12}not run")
            continue
        last, notes = results[-1], []
        if last.commit != commit:
            earlier.append(part.name)
            notes.append(f"{runner.git('rev-list', '--count', f'{last.commit}..{commit}')} behind")
        if not last.passed:
            missing.append(part.name)
            notes.append(last.log)
        elif failures := sum(not result.passed for result in results):
            notes.append(f"failed {failures} of {len(results)} runs")
        print(f"{part.name:<12}{'passed' if last.passed else 'FAILED':<9}{last.seconds / 60:>7.1f}  {last.commit[:12]}  {', '.join(notes)}".rstrip())
    if missing:
        print(f"\n{commit[:12]} has not passed. To do: ./do release-check {' '.join(missing)}")
    elif earlier:
        print(f"\nEvery part has passed, but these only on commits before {commit[:12]}: {' '.join(earlier)}")
    else:
        print(f"\nEvery part has passed on {commit[:12]}.")
    return not missing


def run(journal: Journal, parts: list[Part], commit: str) -> bool:
    """A part that fails does not keep the others from running."""
    passed = True
    for part in parts:
        result = runner.run_part(part, commit, {"CI": "true"})  # a skipped test fails
        require_unmodified(commit, f"so the result of {part.name} is not recorded")
        journal.add(result)
        passed &= result.passed
    return passed


def main(parts: list[Part], arguments: list[str]) -> bool:
    parser = argparse.ArgumentParser(prog="./do release-check", description=__doc__)
    parser.add_argument("names", metavar="PART", nargs="*", help="run only these, even if they have passed")
    parser.add_argument("--list", action="store_true", help="only print each part's expected minutes and command")
    parser.add_argument("--report", action="store_true", help="only print the results; fails unless every part has passed")
    options = parser.parse_args(arguments)
    known = [part.name for part in parts]
    for name in options.names:
        if name not in known:
            parser.error(f"no part '{name}'. The parts are: {' '.join(known)}")
    commit = runner.head()
    chosen = [part for part in parts if part.name in (options.names or known)]
    if options.list:
        for part in chosen:
            print(f"{part.name:<12}{part.minutes:>4}  {part.command_for(commit)}")
        print(f"{'total':<12}{sum(part.minutes for part in chosen):>4}")
        return True
    require_unmodified(commit, "and a result must belong to a commit")
    path = runner.RESULTS / "release-check.jsonl"
    if options.report:
        return report(Journal(path), parts, commit)
    with runner.only_run():
        journal = Journal(path)
        if not options.names:
            last = {result.part: result.passed for result in journal.results if result.commit == commit}
            chosen = [part for part in chosen if not last.get(part.name)]
        passed = run(journal, chosen, commit)
        report(journal, parts, commit)
    return passed
