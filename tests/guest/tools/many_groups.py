#!/usr/bin/env python3
"""Users in 15, 16, 17, 200 and 1,024 groups, and a random program that they run on NFS and on tmpfs.

    many_groups.py passwd | group              prints their table
    many_groups.py compare NFS TMPFS SEED N    in a guest: N random operations must give the same results in both directories
    many_groups.py leased NFS TMPFS SEED N     the same with reads alone, of what `compare` has left
    many_groups.py await STATUS PATH SERVER... on the host: until every server answers the 17th group's read with this status
"""

import contextlib
import errno
import os
import pathlib
import random
import sys
import time

BASE = 20_000
# By uid, which is also the primary group. Linux sends the 16 lowest gids, so BASE + 16 is the first that it leaves out.
USERS = {3000 + count: [3000 + count, *range(BASE + 1, BASE + count)] for count in (15, 16, 17, 200, 1024)}
GIDS = [BASE + place for place in (1, 14, 15, 16, 16, 17, 199, 199, 200, 1023, 1023, 1024)] + [3015, 4024]
FILE_MODES = 0o660, 0o640, 0o060, 0o606, 0o2670, 0o2660, 0o070, 0o666
DIRECTORY_MODES = 0o770, 0o2770, 0o2775, 0o750, 0o707, 0o1770, 0o777, 0o2777
DIRECTORIES = [f"d{number}" for number in range(6)]
NAMES = [f"f{number}" for number in range(4)]


def opened(path, flags, use, mode=0):
    descriptor = os.open(path, flags, mode)
    try:
        return use(descriptor)
    finally:
        os.close(descriptor)


def describe(path):
    found = os.stat(path)
    return found.st_uid, found.st_gid, oct(found.st_mode), None if os.path.isdir(path) else found.st_size


READS = {
    "read": lambda step: opened(step["file"], os.O_RDONLY, lambda descriptor: os.read(descriptor, 4096)),
    "list": lambda step: sorted(os.listdir(step["directory"])),
    "stat": lambda step: describe(step["file"]),
    "access": lambda step: [os.access(step["file"], right, effective_ids=True) for right in (os.R_OK, os.W_OK, os.X_OK)],
}
CHANGES = {
    "create": lambda step: opened(step["file"], os.O_CREAT | os.O_WRONLY, lambda _: None, step["file mode"] & 0o777),
    "append": lambda step: opened(step["file"], os.O_WRONLY | os.O_APPEND, lambda descriptor: os.write(descriptor, b"x")),
    # Linux sends nothing for the present size, so a set-gid bit would stay on any server.
    "truncate": lambda step: os.truncate(step["file"], 0 if os.stat(step["file"]).st_size else 1),
    "touch": lambda step: os.utime(step["file"]),
    "chgrp": lambda step: os.chown(step["file"], -1, step["gid"]),
    "chmod": lambda step: os.chmod(step["file"], step["file mode"]),
    "chgrp directory": lambda step: os.chown(step["directory"], -1, step["gid"]),
    "chmod directory": lambda step: os.chmod(step["directory"], step["directory mode"]),
    "mkdir": lambda step: os.mkdir(step["directory"] + "/sub", 0o770),
    "rmdir": lambda step: os.rmdir(step["directory"] + "/sub"),
    "unlink": lambda step: os.unlink(step["file"]),
    "rename": lambda step: os.rename(step["file"], step["other"]),
}


def give_away(step):
    """Root's step, without which the users would lock each other out."""
    pathlib.Path(step["file"]).touch()
    for path, mode in (step["directory"], step["directory mode"]), (step["file"], step["file mode"]):
        os.chown(path, step["owner"], step["gid"] if path == step["file"] else step["other gid"])
        os.chmod(path, mode)


@contextlib.contextmanager
def as_user(uid):
    os.setgroups(USERS.get(uid, []))
    os.setegid(uid)
    os.seteuid(uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(0)


def outcome(operation, step):
    try:
        return operation(step)
    except OSError as error:
        return errno.errorcode[error.errno]


def draw(chance):
    directory = chance.choice(DIRECTORIES)
    return {"directory": directory, "file": f"{directory}/{chance.choice(NAMES)}", "other": f"{chance.choice(DIRECTORIES)}/{chance.choice(NAMES)}",
            "owner": chance.choice(list(USERS)), "gid": chance.choice(GIDS), "other gid": chance.choice(GIDS),
            "file mode": chance.choice(FILE_MODES), "directory mode": chance.choice(DIRECTORY_MODES)}


def run_in(top, uid, operation, step):
    os.chdir(top)
    with as_user(uid):
        return outcome(operation, step)


def states(tops, step):
    paths = step["directory"], step["directory"] + "/sub", step["file"], step["other"]
    return [[outcome(describe, f"{top}/{path}") for path in paths] for top in tops]


def drop_caches():
    os.chdir("/")
    pathlib.Path("/proc/sys/vm/drop_caches").write_text("3")


def compare(tops, seed, count, only_reads):
    chance, refusals = random.Random(seed), 0
    operations = READS if only_reads else READS | CHANGES
    os.umask(0)
    for top in tops:
        for directory in DIRECTORIES:
            os.makedirs(f"{top}/{directory}", exist_ok=True)
    for number in range(count):
        if not only_reads and (number < 2 * len(DIRECTORIES) or number % 8 == 0):
            step = draw(chance)
            for top in tops:
                os.chdir(top)
                give_away(step)
        if number % 25 == 0:  # or the client would answer from its cache of ACCESS results
            drop_caches()
        step, uid, name = draw(chance), chance.choice(list(USERS)), chance.choice(list(operations))
        got, wanted = (run_in(top, uid, operations[name], step) for top in tops)
        # A sticky directory protects the target. POSIX allows both errors, and NFSv4's RENAME has no EPERM.
        if (name, got, wanted) == ("rename", "EACCES", "EPERM"):
            got = wanted
        found, expected = states(tops, step)
        # Linux keeps its cached mode when a write clears the set-gid bit of a file that the group cannot execute.
        if name == "append" and found != expected:
            drop_caches()
            found, expected = states(tops, step)
        if (got, found) != (wanted, expected):
            sys.exit(f"seed {seed}, operation {number}: {name} by {uid} with {step}\n  NFS:   {got}, {found}\n  tmpfs: {wanted}, {expected}")
        refusals += got in ("EACCES", "EPERM")
    if not 0 < refusals < count:
        sys.exit(f"{refusals} of {count} operations were refused, which proves nothing")
    print(f"{count} operations, of which {refusals} were refused")


def await_status(status, path, addresses):
    sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
    from nfs_client import Client, status_of
    began = time.monotonic()
    for address in addresses:
        with Client((address, 2049)) as client:
            file = client.mount(path)
            client.become(3017, 3017, USERS[3017][:16])
            while status_of(client.read, file) != status:
                if time.monotonic() - began > 60:
                    sys.exit(f"{address} never answers with status {status}")
                time.sleep(0.02)
    print(f"{time.monotonic() - began:.2f} s")


def main(command, *words):
    if command == "passwd":
        print("\n".join(f"u{uid}:x:{uid}:{uid}::/:/bin/sh" for uid in USERS))
    elif command == "group":
        for gid in range(BASE + 1, BASE + 1024):
            print(f"g{gid}:x:{gid}:" + ",".join(f"u{uid}" for uid, gids in USERS.items() if gid in gids))
    elif command == "await":
        await_status(int(words[0]), words[1], words[2:])
    else:
        compare(words[:2], int(words[2]), int(words[3]), only_reads=command == "leased")


if __name__ == "__main__":
    main(*sys.argv[1:])
