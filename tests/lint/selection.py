"""Which files are linted, and in which language. Paths are relative to the repository's root."""

import hashlib
import os
import re
import subprocess
from pathlib import Path

EXEMPT_LIST = Path("tests/lint/exempt.txt")
WORKFLOWS = Path(".github/workflows")
SUFFIXES = {".cc": "c++", ".h": "c++", ".c": "c", ".py": "python", ".sh": "shell", ".bash": "shell",
            ".js": "javascript", ".mjs": "javascript", ".cjs": "javascript"}
INTERPRETERS = {b"sh": "shell", b"bash": "shell", b"dash": "shell", b"python": "python", b"node": "javascript"}


def language_of(path: Path) -> str | None:
    if path.parent == WORKFLOWS and path.suffix in (".yml", ".yaml"):
        return "workflow"
    if path.suffix in SUFFIXES:
        return SUFFIXES[path.suffix]
    with path.open("rb") as file:
        line = file.readline(200)
    words = re.findall(rb"[a-z]+", line) if line.startswith(b"#!") else []
    return next((INTERPRETERS[word] for word in words if word in INTERPRETERS), None)


def fingerprint(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()[:12]


def new_files() -> list[Path]:
    """Returns the source files, committed or not, that the list does not exempt."""
    names = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"])
    present = {path for name in names.split(b"\0") if (path := Path(os.fsdecode(name))).is_file()}
    lines = EXEMPT_LIST.read_text(encoding="utf-8-sig").splitlines()
    entries = (line.partition(" ") for line in lines if line and not line.startswith("#"))
    exempt = {Path(name): digest for digest, _, name in entries}
    new = {path: fingerprint(path) for path in sorted(present - exempt.keys()) if language_of(path)}
    for gone in sorted(exempt.keys() - present):
        same_content = [path for path in new if new[path] == exempt[gone]]
        moved = same_content or [path for path in new if path.name == gone.name]
        if len(moved) == 1:
            del new[moved[0]]
    return list(new)
