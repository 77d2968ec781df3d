#!/usr/bin/env python3
"""Which file systems offer ACLs, and that restores and replicas made by AWS's APIs show and enforce those of their source.

usage: acls_test.py OPENEFS_BINARY
"""

import os
import time
import unittest

import launcher
import nfs_client
from source_ports_test import PortsCluster
from waiting import wait_for

ACL = 12
ADMITTED, REFUSED = 3001, 3002


class Acls(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ["no_proxy"] = "127.0.0.1"
        cls.site = PortsCluster("eu-east-1")
        cls.addClassCleanup(cls.site.stop)

    def client(self, fs):
        self.site.admitted(fs)  # waits for its address
        return nfs_client.Client((self.site.address_of(fs), self.site.nfs_port))

    def shown(self, fs, path="/"):
        with self.client(fs) as client:
            return client.attributes(client.mount(path), ACL).read()

    def make_project(self, fs):
        with self.client(fs) as client:
            project = client.mkdir(client.mount(), "project")
            client.share(project, [ADMITTED])
            client.put(project, "plan", b"text", 0o666)

    def readers(self, fs):
        with self.client(fs) as client:
            file = client.mount("/project/plan")

            def reads(gid):
                client.become(2001, 2001, [0, gid])  # group 0 is the file's
                return nfs_client.status_of(client.read, file) == nfs_client.OK
            return [gid for gid in (ADMITTED, REFUSED) if reads(gid)]

    def test_a_file_system_of_the_efs_api_offers_them_once_it_is_told_to(self):
        site = self.site
        fs = site.made_as_in_efs()
        self.assertEqual(self.shown(fs), b"")
        self.assertIn("acls    off", site.command("fs", "describe", fs))
        site.command("fs", "update", fs, "--acls", "on")
        wait_for(lambda: self.shown(fs), "the ACL is offered", 30)
        site.command("fs", "update", fs, "--acls", "off")
        wait_for(lambda: not self.shown(fs), "the ACL is hidden", 30)

    def test_copies_keep_them_and_turning_them_off_opens_nothing(self):
        site = self.site
        source = site.json("fs", "create")["FileSystemId"]
        site.command("fs", "audit", source, "--enable")
        time.sleep(2)  # until the front-end knows
        self.make_project(source)
        wanted = self.shown(source, "/project/plan")
        self.assertIn(str(ADMITTED).encode(), wanted)
        self.assertIn("default:group:3001:rwx", site.command("fs", "audit", source, "--event", "permissions"))
        point = site.back_up(source)
        self.assertRegex(site.command("backup", "ls", point, "/project"), r"-rw-rw----\+")
        for copy in site.restore_as_in_aws(point), site.replicate(source):
            self.assertEqual((self.shown(copy, "/project/plan"), self.readers(copy)), (wanted, [ADMITTED]))
        site.command("fs", "update", source, "--acls", "off")
        wait_for(lambda: not self.shown(source), "the ACL is hidden", 30)
        self.assertEqual(self.readers(source), [ADMITTED])


if __name__ == "__main__":
    launcher.run_tests()
