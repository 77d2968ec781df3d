#!/usr/bin/env python3
"""Uploads of user groups from a host whose SSSD asks a real LDAP server.

usage: sssd_test.py OPENEFS_BINARY
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import launcher
import own_network
from home_directories_test import Case
from waiting import wait_for

ANN, BOB, TWIN, LOCAL_TWIN = 50001, 50002, 50003, 1500
RESEARCH, SECRET = 50000, 62000
PROJECTS = range(60001, 60021)
SLAPD = """modulepath /usr/lib/ldap
moduleload back_mdb
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
database mdb
suffix dc=test
directory /run/ldap
"""
SSSD = """[sssd]
services = nss
domains = test
[domain/test]
id_provider = ldap
ldap_uri = ldap://127.0.0.1
ldap_search_base = dc=test
"""


def entries(secret_members):
    """One group's name has a colon, and one member's a comma. `getent` cannot print either group."""
    users = {"ann": ANN, "bob": BOB, "twin": TWIN}
    groups = {gid: (f"project {gid}", list(users)) for gid in PROJECTS}
    groups |= {RESEARCH: ("research", list(users)), SECRET: ("top:secret", secret_members), PROJECTS[0]: ("#sales", [*users, "Doe, J"])}
    return "\n".join([
        "dn: dc=test\nobjectClass: domain\n",
        *(f"dn: uid={name},dc=test\nobjectClass: account\nobjectClass: posixAccount\ncn: {name}\nuidNumber: {uid}\n"
          f"gidNumber: {RESEARCH}\nhomeDirectory: /\n" for name, uid in users.items()),
        *(f"dn: gidNumber={gid},dc=test\nobjectClass: posixGroup\ncn: {name}\n" + "".join(f"memberUid: {each}\n" for each in members)
          for gid, (name, members) in groups.items())])


def install():
    """Lays SSSD's and OpenLDAP's files over the host's, in this mount namespace alone."""
    tool = subprocess.check_output([pathlib.Path(__file__).resolve().parents[1] / "tools/get", "sssd"], text=True).strip()
    own_network.enter()
    subprocess.run(["sh", "-ec", """
        for name in usr etc; do
          mkdir -p /run/upper/$name /run/work/$name $0/$name && cp -a $0/$name /run/upper
          [ $name = etc ] || [ ! -d $0/lib ] || cp -a $0/lib /run/upper/usr
          mount -t overlay overlay -o lowerdir=/$name,upperdir=/run/upper/$name,workdir=/run/work/$name /$name
        done
        mount -t tmpfs tmpfs /var/lib; mount -t tmpfs tmpfs /var/log; ldconfig -C /etc/ld.so.cache -i
        printf 'passwd: files sss\\ngroup: files sss\\n' >/etc/nsswitch.conf""", tool], check=True)


class WithSssd(Case):
    daemons = ()

    def stop_directory(self):
        for daemon in self.daemons:
            daemon.terminate()
            daemon.wait()
        self.daemons = ()
        for path in "/run/ldap", "/var/lib/sss/db", "/var/lib/sss/mc":
            shutil.rmtree(path, ignore_errors=True)

    def start_directory(self, settings="", secret_members=("ann", "bob")):
        self.stop_directory()
        for path in "/run/ldap", "/var/log/sssd", *(f"/var/lib/sss/{name}" for name in ("db", "mc", "pipes/private", "pubconf")):
            os.makedirs(path, exist_ok=True)
        pathlib.Path("/run/slapd.conf").write_text(SLAPD)
        pathlib.Path("/etc/sssd/sssd.conf").write_text(SSSD + settings)
        os.chmod("/etc/sssd/sssd.conf", 0o600)
        subprocess.run(["slapadd", "-f", "/run/slapd.conf"], input=entries(secret_members), text=True, check=True)
        self.daemons = [subprocess.Popen(["slapd", "-d", "0", "-f", "/run/slapd.conf", "-h", "ldap://127.0.0.1"])]
        wait_for(lambda: not launcher.is_free("127.0.0.1", 389), "the LDAP server listens")
        self.daemons.append(subprocess.Popen(["sssd", "--interactive", "--logger=files"]))
        wait_for(lambda: subprocess.run(["getent", "passwd", "bob"], capture_output=True).stdout, "SSSD answers")

    def setUp(self):
        self.addCleanup(self.stop_directory)
        self.addCleanup(pathlib.Path("/etc/passwd").write_text, pathlib.Path("/etc/passwd").read_text())
        self.command(*self.upload("root:x:0:", "--force"))

    def table(self):
        return {user["Uid"]: user["Gids"] for user in json.loads(self.command("user-groups", "list", "--json"))}

    def test_defaults(self):
        self.start_directory()
        self.assert_refused(r"\(sss\) lists no users.* --users 50000-59999", "user-groups", "set")
        with tempfile.NamedTemporaryFile() as passwd:
            subprocess.run(["getent", "passwd"], stdout=passwd, check=True)
            self.assert_refused("no user of this host's directory", "user-groups", "set", "--passwd", passwd.name, "--group", "/etc/group")
        self.command("user-groups", "set", "--users", "@research")
        self.assertEqual(self.table(), {ANN: [RESEARCH, *PROJECTS, SECRET], BOB: [RESEARCH, *PROJECTS, SECRET], TWIN: [RESEARCH, *PROJECTS]})

        self.start_directory(secret_members=["bob"])
        self.assert_refused("lists no users", "user-groups", "set")
        before = self.table()
        self.assertEqual([SECRET in before[uid] for uid in (ANN, BOB)], [False, True])
        self.stop_directory()
        self.assert_refused(f"user {ANN}: the lookup failed", "user-groups", "set", "--users", "ann")
        self.assertEqual(self.table(), before)

    def test_groups_without_members(self):
        self.start_directory("ignore_group_members = true\n")
        self.assert_refused("'research' lists no members", "user-groups", "set", "--users", "@research")
        self.command("user-groups", "set", "--users", "50000-50999")
        self.assertEqual(list(self.table()), [ANN, BOB, TWIN])

    def test_a_local_namesake(self):
        with open("/etc/passwd", "a") as passwd:
            passwd.write(f"twin:x:{LOCAL_TWIN}:{LOCAL_TWIN}::/:\n")
        self.start_directory()
        self.assert_refused(f"user {TWIN} is left out.* means uid {LOCAL_TWIN}", "user-groups", "set", "--users", "50000-50009")
        for options in (), ("--users", "@research"):
            self.assert_refused(f"user {LOCAL_TWIN} is left out.* add --users {LOCAL_TWIN}", "user-groups", "set", *options)
        self.assertEqual(list(self.table()), [ANN, BOB])
        self.command("user-groups", "set", "--users", str(LOCAL_TWIN))
        self.assertEqual(list(self.table()), [LOCAL_TWIN, ANN, BOB])


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("skipped: only root can run SSSD")
        sys.exit(77)
    install()
    launcher.run_tests()
