#!/usr/bin/python3
"""Lints the given files, or else all source files that tests/lint/exempt.txt does not list. Runs in the repository's root."""

import argparse
import os
import subprocess
import sys
from pathlib import Path

import clang_tidy
import selection

HERE = Path(__file__).resolve().parent
SKIPPED = 77


def succeeds(*command: str | Path) -> bool:
    return subprocess.run(command).returncode == 0


def shellcheck(files: list[Path]) -> bool:
    def check(path: Path) -> bool:
        # A script without a shebang is sourced by bash.
        dialect = [] if path.read_bytes().startswith(b"#!") else ["--shell=bash"]
        # SC1091 only says that the path of a sourced file is computed at run time.
        return succeeds("shellcheck", "--format=gcc", "--external-sources", "--source-path=SCRIPTDIR",
                        "--exclude=SC1091", *dialect, "--", path)

    return all([check(path) for path in files])


def pyflakes(files: list[Path]) -> bool:
    return succeeds(sys.executable, "-m", "pyflakes", "--", *files)


def needs_types(path: Path) -> bool:
    """Tests and their helpers need no type annotations. The linter and the release check do."""
    return path.parts[0] != "tests" or (path.parts[1] in ("lint", "checks") and not path.stem.endswith("_test"))


def mypy(files: list[Path]) -> bool:
    # One run per directory, because scripts in different directories may have the same module name.
    return all([succeeds(sys.executable, "-m", "mypy", "--strict", "--scripts-are-modules", "--follow-imports=silent",
                         "--no-error-summary", "--cache-dir=build/lint/mypy", "--",
                         *(path for path in files if path.parent == directory))
                for directory in sorted({path.parent for path in files})])


def eslint(files: list[Path]) -> bool:
    modules = subprocess.check_output([HERE.parent / "tools/get", "eslint"], text=True).strip() + "/node_modules"
    return succeeds("env", f"NODE_PATH={modules}", f"{modules}/.bin/eslint", "--max-warnings=0",
                    "--config", HERE / "eslint.config.cjs", "--", *files)


def actionlint(files: list[Path]) -> bool:
    tool = subprocess.run([HERE.parent / "tools/get", "actionlint"], stdout=subprocess.PIPE, text=True)
    if tool.returncode == SKIPPED:  # Debian has no actionlint, and a contributor may have no micromamba
        return os.environ.get("CI") != "true"
    tool.check_returncode()
    return succeeds(tool.stdout.strip() + "/bin/actionlint", "-oneline", "--", *files)


def source_file(name: str) -> Path:
    path = Path(os.path.relpath(name))
    if not path.is_file() or path.parts[0] == "..":
        raise argparse.ArgumentTypeError(f"{name} is not a file in the repository")
    if selection.language_of(path) is None:
        raise argparse.ArgumentTypeError(f"{name} is not C, C++, shell, Python, JavaScript or a workflow")
    return path


def main() -> None:
    parser = argparse.ArgumentParser(prog="./do lint", description=__doc__)
    parser.add_argument("files", metavar="FILE", nargs="*", type=source_file)
    files = sorted(set(parser.parse_args().files)) or selection.new_files()

    def written_in(language: str) -> list[Path]:
        return [path for path in files if selection.language_of(path) == language]

    failed = []
    for name, linter, chosen in [
        ("shellcheck", shellcheck, written_in("shell")),
        ("pyflakes", pyflakes, written_in("python")),
        ("mypy", mypy, [path for path in written_in("python") if needs_types(path)]),
        ("eslint", eslint, written_in("javascript")),
        ("actionlint", actionlint, written_in("workflow")),
        ("clang-tidy (C)", clang_tidy.check_c, written_in("c")),
        ("clang-tidy (C++)", clang_tidy.check_cxx, written_in("c++")),
    ]:
        print(f"{name}: {len(chosen)} file(s)", flush=True)
        if chosen and not linter(chosen):
            failed.append(name)
    if failed:
        sys.exit("lint failed: " + ", ".join(failed))


if __name__ == "__main__":
    try:
        main()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"lint failed: {error}")
