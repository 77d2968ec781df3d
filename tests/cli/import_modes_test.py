#!/usr/bin/env python3
"""The manual's import between two local directories. The kernel says who may do what on either side.

usage: import_modes_test.py OPENEFS_BINARY
"""

import itertools
import os
import pathlib
import random
import re
import shlex
import stat
import struct
import subprocess
import sys
import tempfile
import unittest

import launcher

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/users/importing-data.md"
OWNER, GROUP = 2001, 3000
UIDS, GIDS = (OWNER, 2002, 2003), (GROUP, 3001, 3002)
# Every user who is not the owner, also one whom no entry names, in every set of groups.
USERS = [(uid, gids) for uid in (2002, 2003, 2004) for count in range(4) for gids in itertools.combinations(GIDS, count)]


def set_acl(path, group, mask, other, users={}, groups={}, kind="access"):
    entries = [(1, 7, 0), *((2, bits, uid) for uid, bits in sorted(users.items())), (4, group, 0),
               *((8, bits, gid) for gid, bits in sorted(groups.items())), (0x10, mask, 0), (0x20, other, 0)]
    os.setxattr(path, "system.posix_acl_" + kind, struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *entry) for entry in entries))


def rights(paths):
    """Each (user, index of a path, combination of rights) that the kernel allows."""
    allowed, own_groups = set(), os.getgroups()
    for uid, gids in USERS:
        os.setgroups(gids)
        os.setresuid(uid, uid, 0)
        try:
            allowed |= {((uid, gids), index, bits) for index, path in enumerate(paths) for bits in range(1, 8) if os.access(path, bits)}
        finally:
            os.setresuid(0, 0, 0)
            os.setgroups(own_groups)
    return allowed


def mode_of(path):
    return stat.S_IMODE(os.lstat(path).st_mode)


class Import(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.old, self.new = self.top / "old", self.top / "new"
        for directory in self.top, self.old, self.new:
            directory.mkdir(exist_ok=True)
            directory.chmod(0o755)
        section = PAGE.read_text().split("## From another server")[1].split("\n## ")[0].replace("/mnt", str(self.top))
        self.first, self.second, self.set_modes, self.compare, self.check_modes = re.findall(r"^ +((?:rsync -|openefs ).*)", section, re.M)

    def paste(self, command, status=0):
        done = subprocess.run(re.sub(r"\bopenefs ", shlex.quote(launcher.OPENEFS) + " ", command), shell=True, capture_output=True,
                              text=True, errors="replace", timeout=60)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def make(self, name, mode=0o644, is_directory=False):
        path = self.old / name
        path.mkdir() if is_directory else path.write_text("text")
        os.chown(path, OWNER, GROUP)
        path.chmod(mode)
        return path

    def test_random_acls_are_never_widened(self):
        chance = random.Random(1)

        def bits():
            return chance.randrange(8) | chance.randrange(8)
        names = [str(number) for number in range(300)]
        for name in names:
            named = ({each: bits() for each in chance.sample(ids, chance.randrange(3))} for ids in (UIDS, GIDS))
            set_acl(self.make(name, is_directory=chance.random() < 0.3), bits(), bits() or 4, bits(), *named)
        old, new = ([root / name for name in names] for root in (self.old, self.new))
        allowed = rights(old)
        for copy in self.first, self.second:
            self.paste(copy)
            self.assertEqual(rights(new), set(), "open between the copy and its modes")
            self.paste(self.set_modes)
            self.assertEqual(rights(new) - allowed, set())
            self.assertEqual(self.paste(self.compare) + self.paste(self.check_modes), "")
        self.assertGreater(len(rights(new)), len(allowed) / 3)

    def test_the_manuals_example(self):
        set_acl(self.make("reviews"), 0, 6, 0, users={2002: 6})
        set_acl(self.make("not-for-bob"), 4, 4, 4, users={2002: 0})
        set_acl(self.make("bob-edits"), 4, 6, 4, users={2002: 6})
        set_acl(self.make("inbox", 0o755, is_directory=True), 0, 0, 0, kind="default")
        plain = {"program": 0o4755, "shared": 0o2660, "odd": 0o604}
        for name, mode in plain.items():
            self.make(name, mode)
        for path in self.old / "reviews", self.old / "not-for-bob", self.old / "bob-edits":
            path.chmod(mode_of(path) & 0o666)
        self.paste(self.second)
        shown = re.search("## Files with ACLs.*?```text\n(.*?)```", PAGE.read_text(), re.S)[1]
        self.assertCountEqual(self.paste(self.set_modes).splitlines(), shown.splitlines())
        self.assertEqual({name: mode_of(self.new / name) for name in plain}, plain)

    def test_the_check_names_what_a_plain_copy_has_opened(self):
        set_acl(self.make(os.fsdecode(b"-new\nline \xff")), 0, 6, 0, users={2002: 6})
        self.paste(f"rsync -a {self.old}/ {self.new}/")
        self.assertEqual(self.paste(self.check_modes, 1).splitlines()[0], r"-new\nline \xff: its mode is 0760, and should be 0700")

    def test_files_that_differ_stay_private(self):
        outside = self.top / "outside"
        outside.mkdir(0o700)
        for name in "rewritten", "regrouped", "replaced", "same":
            self.make(name)
        self.make("folder", 0o755, is_directory=True)
        self.make("folder/file")
        self.paste(self.second + f"; cp -a {self.new}/folder/file {outside}")
        (self.old / "rewritten").write_text("no secret any more")
        os.chown(self.old / "regrouped", OWNER, 3001)
        self.make("later")
        self.make(".snapshot", is_directory=True)
        self.paste(f"cd {self.new} && rm -r folder replaced && ln -s {outside} folder && ln -s {outside}/file replaced")
        said = self.paste(self.set_modes, 1)
        self.assertCountEqual(re.findall(r"^(\w+): (?:in )?the copy", said, re.M), ["rewritten", "regrouped", "replaced", "folder", "later"])
        paths = self.new / "rewritten", self.new / "regrouped", outside, outside / "file", self.new / "same"
        self.assertEqual([mode_of(path) for path in paths], [0o600, 0o600, 0o700, 0o600, 0o644])

    def test_swapped_directories_change_nothing(self):
        file = self.make("file")
        self.paste(self.second)
        self.assertIn("name the source first", self.paste(f"openefs import set-modes {self.new} {self.old}", 1))
        self.assertIn("the same directory", self.paste(f"openefs import set-modes {self.old} {self.old}/.", 1))
        self.assertEqual(mode_of(file), 0o644)

    def test_a_source_that_shows_no_acls_needs_the_flag(self):
        def from_ramfs(command):
            script = f"mount -t ramfs ramfs {self.old} && {self.second} && {command}"
            return "unshare -m sh -c " + shlex.quote(script)
        self.assertIn("shows no ACLs", self.paste(from_ramfs(self.set_modes), 1))
        self.assertEqual(mode_of(self.new), 0o700)
        self.paste(from_ramfs(self.set_modes + " --assume-no-acls"))
        self.assertEqual(mode_of(self.new), 0o755)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("skipped: only root can act as other users")
        sys.exit(77)
    launcher.run_tests()
