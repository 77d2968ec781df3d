#!/usr/bin/env python3
"""Uploaded user groups and default quotas: commands, what clients get, and what copies carry.

usage: home_directories_test.py OPENEFS_BINARY
"""

import json
import os
import pathlib
import re
import subprocess
import unittest

import launcher
from nfs_client import ACCESS, ANONYMOUS, DQUOT, OK, Client, opaque, putfh, status_of, text, u32
from waiting import wait_for

ANN, BOB = 1001, 1002
SENT = range(2000, 2016)  # the 16 groups that a request carries
PROJECT, SECRET = 2016, 2017
MAX_IO = ("--max-io", "--shards", "4")
OTHER_ACCOUNT = ("--account", "111122223333")
PASSWD = f"root:x:0:0::/root:/bin/sh\nann:x:{ANN}:2000:Ann,,,:/home/ann:/bin/sh\nbob:x:{BOB}:2000::/home/bob:/bin/sh\n"


def groups(gids, members="ann,bob,root"):
    return "".join(f"g{gid}:x:{gid}:{members}\n" for gid in gids)


class User(Client):
    def become(self, uid, gids=SENT):
        return super().become(uid, uid, gids)

    def chown(self, file, uid, gid):
        self.call(putfh(file), u32(34) + ANONYMOUS + u32(2, 0, 3 << 4) + opaque(text(str(uid)) + text(str(gid))))


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = launcher.Dev()
        cls.addClassCleanup(cls.dev.stop)

    def command(self, *words):
        done = self.dev.run(*words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def assert_refused(self, why, *words):
        done = self.dev.run(*words)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertRegex(done.stderr, why)

    def create(self, *options):
        return re.search(r"fs-\w+", self.command("fs", "create", "--no-mount-targets", *options))[0]

    def mount(self, fs, *options):
        address = re.search(r"(\S+):/ ", self.command("mount-target", "create", fs, *options))[1]
        return self.enterContext(User((address, self.dev.nfs_port)))

    def upload(self, group, *options, passwd=PASSWD):
        """The words of the command."""
        words = ["user-groups", "set", *options]
        for name, content in ("passwd", passwd), ("group", group):
            path = pathlib.Path(self.dev.directory, name)
            path.write_bytes(content if isinstance(content, bytes) else content.encode())
            words += ["--" + name, str(path)]
        return words


class UserGroups(Case):
    def setUp(self):
        self.command(*self.upload(groups([0, *SENT, PROJECT]), "--force"))

    def table(self, *options):
        return {user["Uid"]: user["Gids"] for user in json.loads(self.command("user-groups", "list", "--json", *options))}

    def share(self, client):
        """For each of three groups, a file that only its members may read."""
        files = {gid: client.put(client.mount(), str(gid), b"x", 0o040) for gid in (0, PROJECT, SECRET)}
        for gid, file in files.items():
            client.chown(file, 9, gid)
        return files

    def await_read(self, client, file, status):
        wait_for(lambda: status_of(client.read, file) == status, f"reading gives {status}")

    def test_who_gets_which_groups(self):
        fs = self.create()
        client = self.mount(fs)
        files = self.share(client)
        self.assertEqual(status_of(client.become(ANN).read, files[PROJECT]), ACCESS)
        self.command("fs", "update", fs, "--user-groups", "on")
        self.await_read(client, files[PROJECT], OK)
        self.assertRegex(self.command("fs", "describe", fs), r"groups  on; 2 users, uploaded 20")
        self.assertEqual(status_of(client.read, files[0]), ACCESS)
        self.assertEqual(status_of(client.become(ANN, SENT[:15]).read, files[PROJECT]), ACCESS, "it has dropped groups")
        self.assertEqual(status_of(client.become(1003).read, files[PROJECT]), ACCESS)
        self.assertEqual(status_of(client.become(ANN, [*SENT[:15], SECRET]).read, files[SECRET]), OK, "claimed groups stay")

        # Front-ends follow the records in order, so the removal shows that they have the other account's table too.
        self.command(*self.upload(groups([*SENT, PROJECT, SECRET]), *OTHER_ACCOUNT))
        self.assertEqual(self.command(*self.upload(groups(SENT) + groups([PROJECT], "bob"))),
                         "1 user in more than 16 groups: 0 added, 0 changed, 1 removed\n")
        self.await_read(client.become(ANN), files[PROJECT], ACCESS)
        self.assertEqual([status_of(client.become(BOB).read, files[gid]) for gid in (PROJECT, SECRET)], [OK, ACCESS])

        self.dev.restart(lambda: None)
        address = json.loads(self.command("mount-target", "list", fs, "--json"))[0]["IpAddress"]
        client = self.enterContext(User((address, self.dev.nfs_port))).become(BOB)
        self.assertEqual(status_of(client.read, files[PROJECT]), OK, "the first request after a start")
        self.command("fs", "update", fs, "--user-groups", "off")
        self.await_read(client, files[PROJECT], ACCESS)

    def test_squashed_root_and_fixed_user_get_nothing(self):
        nobody = "nobody:x:65534:65534::/:/bin/false\n"
        self.command(*self.upload(groups([*SENT, PROJECT], "ann,bob,root,nobody"), passwd=PASSWD + nobody))
        fs = self.create("--user-groups", "on")
        client = self.mount(fs)
        file = self.share(client)[PROJECT]
        point = self.command("access-point", "create", fs, "--user", ",".join(map(str, [ANN, ANN, *SENT]))).strip()
        fixed = self.mount(fs, "--access-point", point).become(ANN)
        self.await_read(client.become(65534), file, OK)
        self.assertEqual(status_of(fixed.read, fixed.mount(str(PROJECT))), ACCESS)
        self.command("fs", "update", fs, "--root-squash")
        self.await_read(client.become(0), file, ACCESS)
        self.assertEqual(status_of(client.become(ANN).read, file), OK)

    def test_ordinary_files_work(self):
        passwd = "\ufeff# people\r\n" + PASSWD.replace("\n", "\r\n") + "ann:x:1001:2000::/:\n\nalias:x:1002:3000::/:\nDOM\\é x:*:5:5::/:\n+::::::"
        group = groups(SENT, "ann, bob,,DOM\\é x,stranger") + "empty:x:9:\nlatin-1:x:2016:ann\nagain:x:2016:ann,alias"
        done = self.dev.run(*self.upload(group.encode().replace(b"latin", b"\xe4"), passwd=passwd))
        self.assertRegex(done.stdout, r"\Auploaded the names of .*\n3 users in more than 16 groups: 1 added, 1 changed, 0 removed\n\Z", done.stderr)
        self.assertIn("lacks 1 user with many groups, such as stranger", done.stderr)
        self.assertEqual(self.table(), {5: [5, *SENT], ANN: [*SENT, PROJECT], BOB: [*SENT, PROJECT, 3000]})
        self.assertEqual(self.table("--user", "5"), {5: [5, *SENT]})

    def test_many_users_take_several_pages(self):
        names = [f"u{number}" for number in range(250)]
        passwd = PASSWD + "".join(f"{name}:x:{5000 + number}:7::/:\n" for number, name in enumerate(names))
        words = self.upload(groups([*SENT, PROJECT], ",".join(["ann", "bob", *names])), "--json", passwd=passwd)
        self.assertEqual(json.loads(self.command(*words)), {"NumberOfUsers": 252, "Added": 250, "Changed": 0, "Removed": 0})
        self.assertEqual(json.loads(self.command(*words)), {"NumberOfUsers": 252, "Added": 0, "Changed": 0, "Removed": 0})
        self.assertEqual(list(self.table()), [ANN, BOB, *range(5000, 5250)])
        self.command("fsck")

    def test_bad_lists_change_nothing(self):
        before, good = self.table(), groups([*SENT, SECRET])
        for why, group, passwd in (("passwd, line 1: expected name:password:uid", PASSWD, good),
                                   ("group, line 1: expected name:password:gid:members", PASSWD, PASSWD),
                                   ("group has no entries", "", PASSWD)):
            self.assert_refused(why, *self.upload(group, passwd=passwd))
        self.assert_refused("--passwd: no file /dev/fd/63; sudo", "user-groups", "set", "--passwd", "/dev/fd/63", "--group", "/etc/group")
        self.assertEqual(self.table(), before)

    def test_an_odd_line_keeps_no_membership_in_force(self):
        without_ann = groups(SENT) + groups([PROJECT], "bob")
        for gap, group, passwd in (
                ("group, line 18: expected name:password:gid:members", "cut:x", ""),
                ("group, line 18: expected name:password:gid:members", f"a:b:{SECRET}:{SECRET}:ann", ""),
                ("group, line 18: 'staff' is not a numeric gid", "g:x:staff:", ""),
                ("group, line 18: '' is not a numeric gid", "-ops:*::ann", ""),
                ("passwd, line 4: '4294967296' is not a numeric uid", "", "big:x:4294967296:1::/:"),
                ("passwd, line 4: '-2' is not a numeric uid", "", "nobody:*:-2:-2::/:"),
                (None, "tty:x:5\n:x:6:", "cy:x:7:7:Cy: room 3:/:")):
            with self.subTest(group + passwd):
                self.setUp()
                done = self.dev.run(*self.upload(without_ann + group, passwd=PASSWD + passwd))
                self.assertEqual(self.table(), {BOB: [*SENT, PROJECT]})
                self.assertEqual(done.returncode, 1 if gap else 0)
                self.assertRegex(done.stderr, f"^incomplete: .*{gap}; the line does not count" if gap else "^$")

    def test_one_user_with_too_many_groups_or_a_bad_line_stops_nothing(self):
        others = "".join(f"u{uid}:x:{uid}:2000::/:\n" for uid in range(1, 5))
        group = groups([*SENT, PROJECT], "u1,u2,u3,u4") + groups(range(2000, 3030), "bob")
        done = self.dev.run(*self.upload(group, "--json", passwd=PASSWD + others))
        self.assertEqual(json.loads(done.stdout)["Gaps"], [f"user {BOB} is in 1030 groups, and gets only the 1024 with the lowest gids"])
        self.assertEqual(self.table(), {**{uid: [*SENT, PROJECT] for uid in range(1, 5)}, BOB: list(range(2000, 3024))})
        self.assert_refused("passwd, line 3: ", *self.upload(group.replace(",u4", "", 1), passwd=PASSWD.replace(str(BOB), "?") + others))
        self.assertEqual(list(self.table()), [1, 2, 3, 4])

    def test_a_namesake_gets_no_groups(self):
        words = self.upload(groups([*SENT, PROJECT]), passwd="ann:x:7:7::/:\n" + PASSWD)
        self.assert_refused(rf"the name 'ann' has several uids \(7, {ANN}\)", *words)
        self.assertEqual(list(self.table()), [BOB])

    def test_a_member_in_another_case_is_named(self):
        done = self.dev.run(*self.upload(groups([*SENT, PROJECT]) + groups([SECRET], "Bob,gone")))
        self.assertEqual((done.returncode, done.stderr), (0, "warning: the member 'Bob' does not count as user 'bob'\n"))

    def test_lists_without_a_directorys_users_or_members_are_no_success(self):
        self.command(*self.upload(groups(SENT[:5])))
        self.assert_refused("the lists have no user in more than 16", *self.upload(groups([*SENT, PROJECT], "")))
        self.assert_refused("the lists have no user in more than 16", *self.upload("root:x:0:", passwd="root:x:0:0::/:"))

    def on_host(self, group, *options, services="files", passwd=PASSWD):
        """Uploads from a host that has these users and groups."""
        files = {"passwd": passwd, "group": group, "nsswitch.conf": f"passwd: {services}\ngroup: {services}\n"}
        for name, content in files.items():
            pathlib.Path(self.dev.directory, name).write_text(content)
        script = "".join(f"mount --bind {name} /etc/{name} && " for name in files) + 'exec "$@"'
        return subprocess.run(["unshare", "-m" if os.geteuid() == 0 else "-Urm", "sh", "-c", script, "sh", self.dev.program, "user-groups",
                               "set", "--data-dir", "data", *options], cwd=self.dev.directory, capture_output=True, text=True, timeout=60)

    def test_the_shortest_command_looks_users_up(self):
        done = self.on_host(groups(SENT) + groups([SECRET], "bob") + "cut:x\n")
        self.assertEqual((done.returncode, done.stderr, self.table()), (0, "", {BOB: [*SENT, SECRET]}))
        done = self.on_host(groups(SENT), services="files [NOTFOUND=return] ldap")
        self.assertRegex(done.stderr, r"^incomplete: the directory service \(ldap\) lists no users")
        self.assertEqual((done.returncode, self.table()), (1, {}))

    def test_named_users(self):
        pathlib.Path(self.dev.directory, "users").write_bytes(b"\xef\xbb\xbf# staff\r\n\r\n ann \r\n")
        group = groups([*SENT, PROJECT]) + "staff:x:0:ann\nnone:x:9:\n"
        for options in "--users ann", f"--users {ANN}", f"--users 5-{ANN}", "--users @staff", "--users-from users":
            with self.subTest(options):
                self.command(*self.upload(groups(SENT), "--force"))
                done = self.on_host(group, *options.split())
                self.assertEqual((done.returncode, done.stderr, self.table()), (0, "", {ANN: [*SENT, PROJECT]}))
        done = self.on_host(groups(SENT) + groups([PROJECT], "bob") + "none:x:9:\n", "--users", "bob,cy,7-9,@none,@gone")
        self.assertRegex(done.stderr, "no user 'cy'\n.*no user from 7 to 9\n.*'none' lists no members.*\n.*'gone': not found\n")
        self.assertEqual((done.returncode, list(self.table())), (1, [BOB]), "ann was not named, but is looked up")
        self.assertIn("a range must ascend", self.on_host(group, "--users", "9-7").stderr)

    def test_a_large_loss_needs_force_unless_the_table_is_small(self):
        self.command(*self.upload(groups(SENT[:5])))
        self.assertEqual(self.table(), {})
        passwd, members = "".join(f"u{uid}:x:{uid}:2000::/:\n" for uid in range(1, 6)), "u1,u2,u3,u4,u5"
        whole = groups([*SENT, PROJECT], members)
        self.command(*self.upload(whole, passwd=passwd))
        self.assert_refused("would remove 60 of 85 memberships.*--force", *self.upload(groups(SENT[:5], members), passwd=passwd))
        self.assert_refused("would remove 85 of 85 memberships.*--force", *self.upload(whole))
        self.assertEqual(len(self.table()), 5)
        self.command(*self.upload(groups(SENT[:5]), "--force"))
        self.assertEqual(self.table(), {})

    def test_names_that_look_like_comments_or_nis_entries(self):
        done = self.dev.run(*self.upload(groups(SENT) + "#Sales:*:2030:ann\n-ops:*:2031:ann\n+nis:::\n# a: b: c: d\n"))
        self.assertRegex(done.stderr, "group, line 17: an entry that begins with # is a comment")
        self.assertEqual(self.table(), {ANN: [*SENT, 2031]})
        self.command(*self.upload(groups(SENT) + "Sales:*:2030:ann\n-ops:*:2031:ann\n"))  # as the manual advises
        self.assertEqual(self.table(), {ANN: [*SENT, 2030, 2031]})


class DefaultQuotas(Case):
    def quota(self, verb, fs, *words):
        return self.command("quota", verb, fs, *words)

    def await_limits(self, fs, wanted):
        """`wanted` has the limit on files of each directory or user."""
        found = {}

        def look():
            found.clear()
            found.update({each.get("Directory", each["QuotaId"]): each["State"] == "ACTIVE" and each.get("MaxFiles")
                          for each in json.loads(self.quota("list", fs, "--json"))})
            return found == wanted
        try:
            wait_for(look, "the limits are there", launcher.PATIENCE_S)
        finally:
            self.assertEqual(found, wanted)

    def homes(self, *options):
        fs = self.create(*options)
        client = self.mount(fs)
        users = client.mkdir(client.mount(), "users")
        client.put(users, "not-a-home", b"")
        client.put(client.mkdir(users, "ann"), "old", b"x")
        return fs, client, users

    def test_defaults_and_exceptions(self):
        for options in (), MAX_IO:
            with self.subTest(options):
                fs, client, users = self.homes(*options)
                self.assertRegex(self.quota("set", fs, "--each-in", "users/", "--files", "2"), r"each in /users +- +none +- +2 +default")
                bob = client.mkdir(users, "bob")
                self.await_limits(fs, {"/users/ann": 2, "/users/bob": 2})
                self.assertEqual(status_of(client.mkdir, client.lookup(users, "ann"), "more"), DQUOT)
                self.assertRegex(self.quota("list", fs, "--fullest", "1"), r"SET BY\n/users/ann .* default of /users\n$")
                self.assert_refused("default quota of '/users' defines", "quota", "delete", fs, "--path", "/users/bob")

                self.quota("set", fs, "--path", "/users/bob", "--files", "none")
                for name in "abc":
                    client.put(bob, name, b"x")
                self.quota("set", fs, "--each-in", "/users", "--files", "3")
                self.await_limits(fs, {"/users/ann": 3, "/users/bob": None})
                self.quota("delete", fs, "--path", "/users/bob")
                self.assertRegex(self.quota("list", fs, "--fullest", "1"), r"/users/bob .* 4 +3 ")

                client.rename(users, "ann", client.mount(), "left")
                client.mkdir(users, "cy")
                self.await_limits(fs, {"/users/bob": 3, "/users/cy": 3})
                self.quota("set", fs, "--path", "/users/cy", "--files", "7")
                self.quota("delete", fs, "--each-in", "/users")
                self.await_limits(fs, {"/users/cy": 7})
        self.command("fsck")

    def test_the_file_systems_limit_is_a_total_over_homes(self):
        fs, client, users = self.homes()
        bob = client.mkdir(users, "bob")
        self.quota("set", fs, "--each-in", "/users", "--files", "100")
        self.await_limits(fs, {"/users/ann": 100, "/users/bob": 100})
        self.quota("set", fs, "--files", "10")
        ann = client.lookup(users, "ann")
        self.assertIn(DQUOT, [status_of(client.mkdir, ann, str(number)) for number in range(10)])
        self.assertEqual(status_of(client.mkdir, bob, "first"), DQUOT)
        client.remove(ann, "0")
        self.assertEqual(status_of(client.mkdir, bob, "first"), OK)

    def test_by_owner(self):
        fs, client, users = self.homes()
        self.quota("set", fs, "--each-in", "/users", "--files", "2")
        self.await_limits(fs, {"/users/ann": 2})
        self.quota("set", fs, "--each-in", "/users", "--by-owner")
        self.await_limits(fs, {})
        client.chown(client.lookup(users, "ann"), ANN, ANN)  # which does not change /users
        self.await_limits(fs, {f"user-{ANN}": 2})
        self.quota("set", fs, "--user", str(ANN), "--files", "none")
        self.await_limits(fs, {f"user-{ANN}": None})
        self.quota("delete", fs, "--user", str(ANN))
        self.await_limits(fs, {f"user-{ANN}": 2})

    def test_a_renamed_parent_lifts_no_limit_and_status_says_so(self):
        fs, client, _ = self.homes()
        self.quota("set", fs, "--each-in", "/users", "--files", "2")
        self.await_limits(fs, {"/users/ann": 2})
        client.rename(client.mount(), "users", client.mount(), "former")
        advice = f"{fs} has a default quota for /users, but no such directory."
        wait_for(lambda: advice in self.dev.run("cluster", "status", "--json").stdout, advice)
        self.await_limits(fs, {"/former/ann": 2})
        self.assertEqual(json.loads(self.quota("list", fs, "--defaults", "--json")), [{"Directory": "/users", "ByOwner": False, "MaxFiles": 2}])
        self.quota("delete", fs, "--each-in", "/users")
        self.await_limits(fs, {})
        self.assertNotIn(advice, self.dev.run("cluster", "status", "--json").stdout)

    def test_refusals(self):
        fs, client, users = self.homes()
        for why, words in (("no directory '/missing'", "set --each-in /missing --bytes 1G"), ("needs a limit", "set --each-in / --bytes none"),
                           ("no directory", "set --each-in /users/not-a-home --bytes 1G"), ("requires --each-in", "set --by-owner --bytes 1G"),
                           ("at most 255 bytes", f"set --each-in /{'a' * 255} --bytes 1G"), ("no default quota", "delete --each-in /users")):
            self.assert_refused(why, "quota", *words.split(), fs)
        for number in range(8):
            client.mkdir(users, str(number))
            self.quota("set", fs, "--each-in", f"/users/{number}", "--files", "1")
        self.assert_refused("at most 8 default quotas", "quota", "set", fs, "--each-in", "/users", "--files", "1")

    def test_restores_copies_and_replicas(self):
        fs, client, users = self.homes("--user-groups", "on")
        self.command("snapshot", "create", fs, "unlimited")
        self.quota("set", fs, "--each-in", "/users", "--files", "2")
        self.await_limits(fs, {"/users/ann": 2})
        point = json.loads(self.command("backup", "create", fs, "--json"))["RecoveryPointArn"]
        restored = json.loads(self.command("backup", "restore", point, "--json"))["CreatedResourceArn"].split("/")[-1]
        clone = self.create("--from", fs)
        replica = json.loads(self.command("replication", "create", fs, "--json"))["Destinations"][0]["FileSystemId"]
        self.command("replication", "sync", fs)
        self.assert_refused("follows its source", "quota", "delete", replica, "--each-in", "/users")
        self.assert_refused("follows its source", "fs", "update", replica, "--user-groups", "off")
        self.command("replication", "delete", fs)
        for copy in restored, clone, replica:
            self.assertIn("groups  on, but none were uploaded to this cluster", self.command("fs", "describe", copy))
            other = self.mount(copy)
            other.mkdir(other.mount("users"), "bob")
        for copy in restored, clone, replica:
            self.await_limits(copy, {"/users/ann": 2, "/users/bob": 2})

        client.remove(client.lookup(users, "ann"), "old")
        client.remove(users, "ann")
        self.await_limits(fs, {})
        self.command("snapshot", "restore", fs, "unlimited")
        self.await_limits(fs, {"/users/ann": 2})

    def test_a_restored_home_is_still_exempt(self):
        fs, client, users = self.homes()
        client.mkdir(users, "bob")
        self.quota("set", fs, "--each-in", "/users", "--files", "2")
        self.quota("set", fs, "--path", "/users/bob", "--files", "none")
        self.await_limits(fs, {"/users/ann": 2, "/users/bob": None})
        self.command("snapshot", "create", fs, "whole")
        client.remove(users, "bob")
        self.await_limits(fs, {"/users/ann": 2})
        self.command("snapshot", "restore", fs, "whole")
        client.mkdir(users, "cy")
        self.await_limits(fs, {"/users/ann": 2, "/users/bob": None, "/users/cy": 2})


if __name__ == "__main__":
    launcher.run_tests()
