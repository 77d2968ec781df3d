#!/usr/bin/env python3
"""Seeded programs about ACLs, which must give the same results in two directories. They run in a guest.

    acls.py tmpfs NFS TMPFS SEED N [squashed|many-groups]   N operations by several users
    acls.py knfsd NFS OTHER SEED N                          N commands of nfs4_setfacl, here and on Linux's server
"""

import os
import random
import struct
import subprocess
import sys
import time

import many_groups
from many_groups import describe, drop_caches, opened, outcome, run_in

OWNER, USER, OWNING_GROUP, GROUP, MASK, OTHER = 1, 2, 4, 8, 0x10, 0x20
NOBODY = 65534
DIRECTORIES = [f"d{number}" for number in range(12)]
NAMES = ["f0", "f1", "f2", "f3", "sub", "sub/f"]
FEW_GROUPS = {2001: [2001, 3000], 2002: [2002, 3001], 2003: [2003, 3000, 3001, 3002], 2004: [2004]}


def posix_bytes(acl):
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHI", tag, rights, number) for (tag, number), rights in sorted(acl.items()))


def aces_of(acl, flags, is_directory):
    """Not in the form that the server shows: every entry denies all that it does not allow."""
    def ace(denies, who, rights):
        bits = (0x1 if rights & 4 else 0) | ((0x46 if is_directory else 0x6) if rights & 2 else 0) | (0x20 if rights & 1 else 0)
        name = {OWNER: "OWNER@", OWNING_GROUP: "GROUP@", MASK: "MASK@", OTHER: "EVERYONE@"}.get(who[0], str(who[1])).encode()
        return struct.pack(">IIII", denies, flags | (0x40 if who[0] == GROUP else 0), bits, len(name)) + name + bytes(-len(name) % 4)
    mask = acl.get((MASK, 0), 7)
    left = {who: rights & (7 if who[0] in (OWNER, OTHER) else mask) for who, rights in sorted(acl.items()) if who[0] != MASK}
    groups = [who for who in left if who[0] in (OWNING_GROUP, GROUP)]
    aces = [each for who in left if who[0] <= USER for each in (ace(0, who, left[who]), ace(1, who, ~left[who]))]
    aces += [ace(0, who, left[who]) for who in groups] + [ace(1, who, ~left[who]) for who in groups]
    aces += [ace(0, who, left[who]) for who in left if who[0] == OTHER]
    if (MASK, 0) in acl:
        aces += [ace(1, (MASK, 0), ~mask)] + [ace(1, who, acl[who] & ~mask) for who in left if who[0] not in (OWNER, OTHER)]
    return aces


def set_acls(path, access, default, on_nfs):
    is_directory = os.path.isdir(path)
    default = default if is_directory else {}
    if on_nfs:
        aces = aces_of(access, 0, is_directory) + aces_of(default, 0xB, True)
        return os.setxattr(path, "system.nfs4_acl", struct.pack(">I", len(aces)) + b"".join(aces))
    os.setxattr(path, "system.posix_acl_access", posix_bytes(access))
    if is_directory:
        os.setxattr(path, "system.posix_acl_default", posix_bytes(default))


def opens(path, flags):
    return outcome(lambda _: opened(path, flags, lambda _: True), None)


def look(step):
    path = step["path"]
    rights = 4, 3 if os.path.isdir(path) else 2, 1  # NFS has no right to write a directory without searching it
    return [outcome(describe, path), opens(path, os.O_RDONLY), [os.access(path, right, effective_ids=True) for right in rights]]


def create(step):
    os.umask(step["umask"])
    if step["path"].endswith("sub"):
        return os.mkdir(step["path"], step["mode"] | 0o700)
    return opened(step["path"], os.O_CREAT | os.O_WRONLY | step["exclusive"], lambda _: None, step["mode"])


CHANGES = {
    "set": lambda step: set_acls(step["target"], step["access"], step["default"], step["on nfs"]),
    "chmod": lambda step: os.chmod(step["target"], step["mode"] | (step["special"] if os.path.isdir(step["target"]) else 0)),
    "chown": lambda step: os.chown(step["target"], step["uid"], -1),
    "chgrp": lambda step: os.chown(step["target"], -1, step["gid"]),
    "create": create,
    "rename": lambda step: os.rename(step["file"], step["other"]),
    "link": lambda step: os.link(step["file"], step["other"]),
    "unlink": lambda step: (os.rmdir if step["path"].endswith("sub") else os.unlink)(step["path"]),
    "open": lambda step: [opens(step["file"], flags) for flags in (os.O_RDONLY, os.O_WRONLY, os.O_RDWR)],
}
WEIGHTS = 5, 2, 1, 1, 6, 2, 3, 3, 4
BY_OWNER = "set", "chmod", "chgrp"


class Program:
    """Changes a few directories at a time and reads all, so that the others get cache leases and delegations."""

    def __init__(self, tops, seed, variant):
        self.tops, self.chance, self.is_squashed = tops, random.Random(seed), variant == "squashed"
        if variant != "many-groups":
            many_groups.USERS = FEW_GROUPS
        self.users = list(many_groups.USERS)
        self.gids = many_groups.GIDS if variant == "many-groups" else [3000, 3001, 3002, 2002]
        self.context, self.done, self.refused = f"seed {seed}", dict.fromkeys(CHANGES, 0), 0
        # Only NFSv4.2 carries the umask.
        self.umasks = (0, 0o22, 0o77) if f"{tops[0]}/".startswith(self.mounts("vers=4.2")) else (0,)

    @staticmethod
    def mounts(option):
        return tuple(line.split()[1] + "/" for line in open("/proc/mounts") if option in line)

    def acl(self, is_open):
        chance = self.chance

        def rights():
            return 7 if is_open and chance.random() < 0.6 else chance.randrange(8)
        acl = {(OWNER, 0): 7 if is_open else rights(), (OWNING_GROUP, 0): rights(), (OTHER, 0): rights()}
        for tag, numbers in (USER, [*self.users, NOBODY]), (GROUP, self.gids):
            acl |= {(tag, number): rights() for number in chance.sample(numbers, chance.randrange(3))}
        return acl | ({(MASK, 0): rights()} if len(acl) > 3 or chance.random() < 0.2 else {})

    def draw(self, directories):
        chance = self.chance
        directory, other = chance.choice(directories), chance.choice(directories)
        path = f"{directory}/{chance.choice(NAMES)}"
        target = directory if chance.random() < 0.25 else path
        return {"path": path, "target": target, "file": f"{directory}/{chance.choice(NAMES[:4])}", "other": f"{other}/{chance.choice(NAMES[:4])}",
                "access": self.acl(target == directory), "default": self.acl(True) if chance.random() < 0.8 else {},
                "mode": chance.choice([0o666, 0o777, 0o775, 0o644, 0o600, 0o604, 0o750, chance.randrange(0o1000)]),
                "special": chance.choice([0, 0, 0o2000, 0o1000]), "umask": chance.choice(self.umasks), "exclusive": chance.choice([0, os.O_EXCL]),
                "uid": chance.choice(self.users), "gid": chance.choice(self.gids)}

    def compare(self, name, operation, uid, step):
        local_uid = NOBODY if uid == 0 and self.is_squashed else uid
        got = run_in(self.tops[0], uid, operation, step | {"on nfs": True})
        wanted = run_in(self.tops[1], local_uid, operation, step | {"on nfs": False})
        if name == "unlink" and {got, wanted} == {"EACCES", "EPERM"}:  # POSIX allows both in a sticky directory
            got = wanted
        # Of two reasons against a call, the client may see the other first.
        if got != wanted and not (name in ("rename", "link") and isinstance(got, str) and isinstance(wanted, str)):
            local = subprocess.run(["getfacl", "-Rn", step["path"].split("/")[0]], capture_output=True, text=True).stdout
            sys.exit(f"{local}{self.context}: {name} by {uid} with {step}\n  NFS:   {got}\n  tmpfs: {wanted}")
        return wanted

    def change(self, directories):
        step, uid = self.draw(directories), self.chance.choice([0, *self.users])
        name = self.chance.choices(list(CHANGES), WEIGHTS)[0]
        target = f"{self.tops[1]}/{step['target']}"
        if name in BY_OWNER and os.path.exists(target) and self.chance.random() < 0.8:
            uid = os.stat(target).st_uid
        result = self.compare(name, CHANGES[name], uid, step)
        self.refused += result in ("EACCES", "EPERM")
        self.done[name] += not isinstance(result, str)
        changed = step["other"] if name in ("rename", "link") else step["target"] if name in (*BY_OWNER, "chown") else step["path"]
        for uid in self.chance.sample([0, *self.users], 2):
            self.compare(f"a look after {name}", look, uid, step | {"path": changed})

    def run(self, count, seconds):
        os.umask(0)
        for number, directory in enumerate(DIRECTORIES):
            self.compare("mkdir", lambda step: os.mkdir(step["path"], 0o777), self.users[number % len(self.users)], {"path": directory})
        began, seed = time.monotonic(), self.context
        for number in range(count):
            self.context = f"{seed}, operation {number}"
            first = number * 18 // count * 2 % len(DIRECTORIES)
            self.change(DIRECTORIES[first:first + 2])
            self.compare("a look", look, self.chance.choice(self.users), self.draw(DIRECTORIES))
            if number % 1000 == 999:  # or the client would answer from its cache alone
                drop_caches()
            time.sleep(max(0, began + seconds * number / count - time.monotonic()))
        if not self.refused or not all(done or (name == "chown" and self.is_squashed) for name, done in self.done.items()):
            sys.exit(f"{self.refused} operations were refused and these succeeded, which proves too little: {self.done}")
        print(f"{count} operations, of which {self.refused} were refused and {self.done['set']} set an ACL")


def nfs4_command(chance, is_directory):
    def ace(inherits=""):
        who = chance.choice(["OWNER@", "GROUP@", "EVERYONE@", "2001", "2002", "2003", "g3000", "g3001", "g3002"])
        rights = chance.choice(["R", "RW", "RX", "RWX", "W", "X", "r", "rw", "rwa", "rwax", "wa", "x"])
        return f"{chance.choice('AAAD')}:{inherits}{'g' * who.startswith('g')}:{who.lstrip('g')}:{rights}"
    kind = chance.randrange(8)
    if kind < 4:
        return ["-a", ace(), str(chance.randrange(1, 4))]
    if kind < 6:
        return ["-x", str(chance.randrange(1, 4))]
    aces = [ace() for _ in range(chance.randrange(1, 6))]
    if is_directory:  # Linux before 6.6 gives no rights to the base entries that a default ACL lacks
        inherits = chance.choice(["fd", "fdi"])
        aces += [ace(inherits) for _ in range(3)] + [f"A:{inherits}:{who}@:{chance.choice(['RWX', 'RX', 't'])}" for who in ("OWNER", "GROUP", "EVERYONE")]
    return ["-s", ",".join(aces)]


def compare_with_knfsd(tops, seed, count):
    many_groups.USERS, chance, narrowed = FEW_GROUPS, random.Random(seed), 0

    def each(*command):
        return [subprocess.run(command, cwd=top, capture_output=True, text=True) for top in tops]

    def views(path):
        def view(_):  # without the mode: Linux's mask may have a right of which each entry has only a part
            return [look({"path": path})[1:], [opens(path, flags) for flags in (os.O_WRONLY, os.O_RDWR)]]
        return [[os.getxattr(f"{top}/{path}", "system.nfs4_acl"), *(run_in(top, uid, view, None) for uid in FEW_GROUPS)] for top in tops]

    def is_ignored_by_linux(path):
        """Its mask is empty, so Linux's server gives a denied user the rights of others."""
        mode = os.stat(f"{tops[1]}/{path}").st_mode
        return not mode & 0o70 and mode & 0o7 and b"\x00\x00\x00\x04" in os.getxattr(f"{tops[1]}/{path}", "system.nfs4_acl")
    each("sh", "-c", "mkdir d && touch f && chown 2001:3000 d f")
    os.umask(0o22)
    for number in range(count):
        path = chance.choice("df")
        words = nfs4_command(chance, path == "d")
        results = [done.returncode for done in each("nfs4_setfacl", *words, path)]
        paths = [path]
        if path == "d":
            paths += [f"d/f{number}", f"d/d{number}"]
            for top in tops:
                opened(f"{top}/{paths[1]}", os.O_CREAT, lambda _: None, 0o666)
                os.mkdir(f"{top}/{paths[2]}")
        for checked in paths:
            ours, theirs = views(checked)
            if results[0] == results[1] and ours == theirs:
                continue
            if not any(is_ignored_by_linux(each_path) for each_path in paths):
                shown = "\n".join(done.stdout for done in each("nfs4_getfacl", checked))
                sys.exit(f"seed {seed}, command {number}: nfs4_setfacl {' '.join(words)} {path} ends with {results}\n{shown}{ours[1:]}\n{theirs[1:]}")
            narrowed += 1
            each("nfs4_setfacl", "-s", "A::OWNER@:RWX,A::EVERYONE@:RX", path)
            break
    if narrowed > count / 10:
        sys.exit(f"{narrowed} of {count} commands could not be compared")
    print(f"{count} commands, apart from {narrowed} whose ACL Linux's server ignores")


if __name__ == "__main__":
    against, first_top, second_top, given_seed, how_many, *rest = sys.argv[1:]
    if against == "knfsd":
        compare_with_knfsd([first_top, second_top], int(given_seed), int(how_many))
    else:
        Program([first_top, second_top], int(given_seed), "".join(rest)).run(int(how_many), float(os.environ.get("ACLS_SECONDS", 0)))
