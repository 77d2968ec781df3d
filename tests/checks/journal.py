"""The results of earlier runs: a file with one JSON object for each part that ran to its end."""

import dataclasses
import json
import sys
from pathlib import Path


@dataclasses.dataclass(frozen=True)
class Result:
    part: str
    commit: str  # with "-modified" if the tree differed from it
    passed: bool
    seconds: float
    ended: float  # Unix time
    log: str


class Journal:
    def __init__(self, path: Path) -> None:
        self.path = path
        self.results: list[Result] = []
        text = path.read_text(encoding="utf-8", errors="replace") if path.exists() else ""
        self.ends_in_line = not text.endswith("\n") and text != ""
        for number, line in enumerate(text.splitlines(), 1):
            try:
                self.results.append(Result(**json.loads(line)))
            except (ValueError, TypeError):  # a full disk or a power failure cut it short
                print(f"{path}:{number}: not a result, so it is ignored", file=sys.stderr)

    def add(self, result: Result) -> None:
        with self.path.open("a", encoding="utf-8") as file:
            file.write("\n" * self.ends_in_line + json.dumps(dataclasses.asdict(result)) + "\n")
        self.ends_in_line = False
        self.results.append(result)

    def of(self, part: str) -> list[Result]:
        """The oldest comes first."""
        return [result for result in self.results if result.part == part]
