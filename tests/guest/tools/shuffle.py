#!/usr/bin/env python3
"""Moves, links, replaces and removes files and directories across directories that others use too, and knows what must be there.

usage: shuffle.py run DIR OWNER STATE     until STATE.stop exists; every operation must succeed. STATE.times gets a line for each step, as tools/load.c writes them
       shuffle.py check DIR OWNER STATE   everything is where it was left, and nothing else of that owner

A file holds its number, and so does the file "id" in a directory.
"""

import collections
import itertools
import json
import os
import pathlib
import random
import shutil
import sys
import time

DIRECTORIES, NAMES = 8, 3


def number_file(path):
    return path / "id" if path.name.startswith("d") else path


def step(there, places, number):
    source, target = random.sample(places, 2)
    is_directory = source != number_file(source)
    if source not in there:
        if is_directory:
            source.mkdir()
        with open(number_file(source), "x") as file:
            file.write(str(number))
        there[source] = number
    elif int(number_file(source).read_text()) != there[source]:
        sys.exit(f"{source} is another file")
    elif target in there and (is_directory or there[target] == there[source]):
        (shutil.rmtree if is_directory else os.unlink)(source)
        del there[source]
    elif target not in there and not is_directory and random.random() < 0.3:
        os.link(source, target)
        there[target] = there[source]
    else:
        source.rename(target)
        there[target] = there.pop(source)


def run(top, owner, state):
    for index in range(DIRECTORIES):
        (top / str(index)).mkdir(parents=True, exist_ok=True)
    kinds = [[top / str(index) / f"{kind}{name}.{owner}" for index in range(DIRECTORIES) for name in range(NAMES)] for kind in "fd"]
    there, times = {}, []
    for number in itertools.count():
        if os.path.exists(f"{state}.stop"):
            break
        began = time.monotonic_ns()
        step(there, random.choice(kinds), number)
        times.append(f"A {time.time_ns() // 10**6} {(time.monotonic_ns() - began) // 1000}\n")
    pathlib.Path(f"{state}.times").write_text("".join(times))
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
