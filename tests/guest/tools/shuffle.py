#!/usr/bin/env python3
"""Moves, links, replaces and removes files and directories across directories that others use too, and knows what must be there.

usage: shuffle.py run DIR OWNER STATE     until STATE.stop exists; every operation must succeed. STATE.times gets a line for each system call, as tools/load.c writes them
       shuffle.py check DIR OWNER STATE   everything is where it was left, and nothing else of that owner

A file holds its number, and so does the file "id" in a directory.
"""

import collections
import itertools
import json
import os
import pathlib
import random
import sys
import time

DIRECTORIES, NAMES = 8, 3
TIMES = []


def number_file(path):
    return path / "id" if path.name.startswith("d") else path


def timed(call, *arguments):
    began = time.monotonic_ns()
    result = call(*arguments)
    TIMES.append(f"A {time.time_ns() // 10**6} {(time.monotonic_ns() - began) // 1000}\n")
    return result


def write_number(path, number):
    file = timed(os.open, path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644)
    timed(os.write, file, b"%d" % number)
    timed(os.close, file)


def read_number(path):
    file = timed(os.open, path, os.O_RDONLY)
    number = int(timed(os.read, file, 64))
    timed(os.close, file)
    return number


def remove_file(path):
    timed(os.unlink, path)


def remove_directory(path):
    for name in timed(os.listdir, path):
        remove_file(path / name)
    timed(os.rmdir, path)


def step(there, places, number):
    source, target = random.sample(places, 2)
    is_directory = source != number_file(source)
    if source not in there:
        if is_directory:
            timed(os.mkdir, source)
        write_number(number_file(source), number)
        there[source] = number
    elif read_number(number_file(source)) != there[source]:
        sys.exit(f"{source} is another file")
    elif target in there and (is_directory or there[target] == there[source]):
        (remove_directory if is_directory else remove_file)(source)
        del there[source]
    elif target not in there and not is_directory and random.random() < 0.3:
        timed(os.link, source, target)
        there[target] = there[source]
    else:
        timed(os.rename, source, target)
        there[target] = there.pop(source)


def run(top, owner, state):
    for index in range(DIRECTORIES):
        (top / str(index)).mkdir(parents=True, exist_ok=True)
    kinds = [[top / str(index) / f"{kind}{name}.{owner}" for index in range(DIRECTORIES) for name in range(NAMES)] for kind in "fd"]
    there = {}
    for number in itertools.count():
        if os.path.exists(f"{state}.stop"):
            break
        step(there, random.choice(kinds), number)
    pathlib.Path(f"{state}.times").write_text("".join(TIMES))
    state.write_text(json.dumps({str(path): number for path, number in there.items()}))
    print(f"  note: {owner} took {number} steps")


def check(top, owner, state):
    wanted = json.loads(state.read_text())
    links = collections.Counter(wanted.values())
    found = {str(path): int(number_file(path).read_text()) for path in top.glob(f"*/*.{owner}")}
    if not found or found != wanted:
        sys.exit(f"{owner} left {wanted}, and there is {found}")
    for path, number in found.items():
        if number_file(pathlib.Path(path)).stat().st_nlink != links[number]:
            sys.exit(f"{path} has a wrong link count")


if __name__ == "__main__":
    {"run": run, "check": check}[sys.argv[1]](pathlib.Path(sys.argv[2]), sys.argv[3], pathlib.Path(sys.argv[4]))
