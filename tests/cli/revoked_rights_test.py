#!/usr/bin/env python3
"""What a client's stateids, delegations and cached answers are worth after its user has lost a right.

usage: revoked_rights_test.py OPENEFS_BINARY
"""

import contextlib
import json

import launcher
from home_directories_test import ANN, BOB, PROJECT, SENT, Case, User, groups
from nfs_client import ACCESS, OK, Reader, mode_attribute, putfh, status_of, text, u32
from waiting import wait_for

CHANGE = 3
READ, WANT_READ_DELEGATION = 1, 0x100
NO_MOUNT = json.dumps({"Statement": {"Effect": "Deny", "Principal": "*", "Action": "elasticfilesystem:Client*"}})


class Holder(User):
    """Answers callbacks, and notes the stateids that are recalled."""

    session_flags = 2  # CREATE_SESSION4_FLAG_CONN_BACK_CHAN
    recalled = frozenset()

    def receive_record(self):
        while (record := super().receive_record())[4:8] == u32(0):
            self.answer(Reader(record))
        return record

    def answer(self, call):
        xid, *_, procedure, _ = call.take("7I")
        results = b""
        if procedure:
            call.opaque(), call.take("I"), call.opaque(), call.opaque(), call.take("4I")
            turn = call.read(28)
            assert call.take("3I")[-1] == 4  # CB_RECALL
            self.recalled |= {call.read(16)}
            results = u32(OK, 0, 2, 11, OK) + turn + turn[-4:] + u32(4, OK)
        self.send_record(u32(xid, 1, 0, 0, 0, 0) + results)

    def await_recalls(self, *delegations):
        """It sends no request meanwhile, as a client that reads from its cache."""
        while not self.recalled >= set(delegations):
            self.answer(Reader(super().receive_record()))

    def asking(self):
        """An OPEN of the current file that asks for a delegation."""
        return u32(18, 0, READ | WANT_READ_DELEGATION, 0) + self.owner + u32(0, 4)

    def delegation(self, file):
        def ask():
            opened = self.call(putfh(file), self.asking())
            self.close(file, opened.read(16))
            opened.read(24)
            opened.read(4 * opened.take("I"))
            return opened.take("I") == 1 and opened.read(16)
        return wait_for(ask, "a delegation is granted")

    def claim(self, file, delegation):
        return self.call(putfh(file), u32(18, 0, READ, 0) + self.owner + u32(0, 5) + delegation).read(16)


class RevokedRights(Case):
    def setUp(self):
        self.command(*self.upload(groups([*SENT, PROJECT]), "--force"))
        self.fs = self.create("--user-groups", "on")
        self.other = self.mount(self.fs)
        self.root = self.other.mount()
        self.client = self.enterContext(Holder(self.other.server))
        self.file = self.put("project", 0o660)
        self.await_status(ANN, OK)

    def put(self, name, mode, gid=PROJECT):
        file = self.other.become(0).put(self.root, name, b"x", mode)
        self.other.chown(file, 9, gid)
        return file

    def await_status(self, uid, status):
        wait_for(lambda: status_of(self.other.become(uid).read, self.file) == status, f"reading gives {status}")

    def remove_ann(self):
        self.command(*self.upload(groups(SENT) + groups([PROJECT], "bob")))
        self.await_status(ANN, ACCESS)

    def turn_groups_off(self):
        self.command("fs", "update", self.fs, "--user-groups", "off")
        self.await_status(ANN, ACCESS)

    def squash_root(self):
        self.command("fs", "update", self.fs, "--root-squash")
        self.await_status(0, ACCESS)

    def check_revocation(self, uid, revoke):
        client = self.client.become(uid)
        delegated, public = self.put("delegated", 0o640), self.put("public", 0o644)
        kept, delegation = client.delegation(public), client.delegation(delegated)
        _, opened = client.open(self.root, "project")
        client.write(self.file, 0, b"y", opened)
        self.assertEqual(client.read(delegated, delegation), b"x")
        change = client.attributes(delegated, CHANGE).take("Q")
        revoke()
        client.await_recalls(delegation)
        self.assertEqual(status_of(client.read, self.file, opened), ACCESS)
        self.assertEqual(status_of(client.write, self.file, 0, b"z", opened), ACCESS)
        self.assertEqual(status_of(client.read, delegated, delegation), ACCESS)
        self.assertEqual(status_of(client.read, delegated, client.claim(delegated, delegation)), ACCESS)
        self.assertNotEqual(client.attributes(delegated, CHANGE).take("Q"), change)
        self.assertEqual(client.read(public, kept), b"x")
        self.assertNotIn(kept, client.recalled)

    def test_a_removed_membership(self):
        self.check_revocation(ANN, self.remove_ann)

    def test_groups_that_are_turned_off(self):
        self.check_revocation(ANN, self.turn_groups_off)

    def test_root_that_is_squashed(self):
        self.check_revocation(0, self.squash_root)

    def test_a_client_that_may_not_mount_loses_all_delegations(self):
        delegation = self.client.delegation(self.put("public", 0o644))
        with contextlib.closing(self.dev.client("efs")) as efs:
            efs.put_file_system_policy(FileSystemId=self.fs, Policy=NO_MOUNT)
        self.client.await_recalls(delegation)

    def test_a_change_that_the_front_end_has_not_seen_happen(self):
        client = self.client.become(ANN)
        delegation = client.delegation(self.file)
        client.disconnect()
        self.dev.end()
        self.dev.start(self.dev.nfs_port)
        self.remove_ann()
        client.must(u32(41) + client.session + u32(3, 0))  # BIND_CONN_TO_SESSION
        client.mount()
        client.await_recalls(delegation)

    def test_another_users_loss_and_a_chmod_leave_an_open_usable(self):
        _, opened = self.client.become(BOB).open(self.root, "project")
        unrelated = self.put("unrelated", 0o660, gid=7)
        change = self.client.attributes(unrelated, CHANGE).take("Q")
        self.remove_ann()
        self.other.become(0).chmod(self.file, 0)
        self.client.write(self.file, 0, b"y", opened)
        self.assertEqual(self.client.read(self.file, opened), b"y")
        self.assertEqual(self.client.attributes(unrelated, CHANGE).take("Q"), change)

    def test_a_descriptor_that_is_passed_on_stays_usable(self):
        """Linux sends COPY, ALLOCATE and SEEK as the user who has the descriptor now."""
        for opener in 0, BOB:
            _, opened = self.client.become(opener).open(self.root, "project")
            self.client.become(4242).write(self.file, 0, b"y", opened)
            self.client.close(self.file, opened)

    def test_a_later_delegation_comes_with_a_change_attribute_that_the_client_has_not_seen(self):
        def moves_with_grant(file):
            before = self.client.attributes(file, CHANGE).read()
            results = self.client.repeat(self.client.request, putfh(file), self.client.asking(), u32(9, 1, 1 << CHANGE))
            return results[-8:] != before
        public, early = self.put("public", 0o664), self.put("early", 0o660)
        self.client.become(BOB).delegation(self.put("first", 0o644))
        self.assertFalse(moves_with_grant(early))
        self.remove_ann()
        self.assertEqual([moves_with_grant(file) for file in (self.file, public)], [True, False])

    def test_a_directorys_change_info_agrees_with_its_attribute(self):
        directory = self.other.become(0).mkdir(self.root, "directory")
        self.other.chown(directory, 9, PROJECT)
        self.other.chmod(directory, 0o770)
        self.squash_root()
        client = self.client.become(ANN)
        before = client.attributes(directory, CHANGE).take("Q")
        info = client.call(putfh(directory), u32(6, 2) + text("new") + mode_attribute(0o770)).take("IQQ")
        self.assertEqual(info, (1, before, client.attributes(directory, CHANGE).take("Q")))


if __name__ == "__main__":
    launcher.run_tests()
