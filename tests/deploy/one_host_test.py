#!/usr/bin/env python3
"""One host with systemd serves a Linux client, grows to three while the client verifies what it writes, and then dies.

usage: one_host_test.py PACKAGE_DIRECTORY OPENEFS_BINARY
"""

import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import hosts as lab
import package_test
from package_test import GUEST, SKIPPED

GROWTH_SECONDS = 1800

# The client stays mounted from beginning to end. It talks to the test through files in $1; $2 is a Max I/O file system.
CLIENT = r"""
set -e
talk=$1
await() { until [ -e "$talk/$1" ]; do sleep 0.2; done; }
mkdir /mnt/wide load
mount.nfs4 "$2:/" /mnt/wide -o "$NFS_OPTIONS"
for i in $(seq 16); do mkdir /mnt/wide/$i; seq $i 100000 >/mnt/wide/$i/file; done
seq 1 900000 >old
seq 2 900000 >original
cp --reflink=always original clone
rm original
sync
touch "$talk/written"
await snapshot
rm old

"$talk/load" run /mnt/nfs/load /run/load 7200 2 1 data 100 &
load=$!
until [ -e "$talk/stop" ]; do
  kill -0 $load
  touch "$talk/acknowledged-$(cat /run/load.* 2>/dev/null | grep -c '^A')"
  sleep 1
done
touch /run/load.stop
wait $load

sync
echo 3 >/proc/sys/vm/drop_caches
"$talk/load" check /mnt/nfs/load /run/load 2
seq 1 900000 | cmp - .snapshot/before/old
seq 2 900000 | cmp - clone
for i in $(seq 16); do seq $i 100000 | cmp - /mnt/wide/$i/file; done
"""


class OneHostTest(package_test.HostsCase):
    def setUp(self):
        self.package = package_test.make_package()
        self.lab = lab.Hosts()
        self.addCleanup(self.lab.close)
        self.talk = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="openefs-client-")))

    def test_one_host_grows_to_three_and_dies(self):
        first = self.begin()
        self.start_client(self.create(first, "web"), self.create(first, "wide", "--max-io"))
        self.await_client(lambda: (self.talk / "written").exists())
        first.run("openefs", "snapshot", "create", "web", "before")
        (self.talk / "snapshot").touch()
        self.await_progress()
        self.check_operations(first)

        second = self.join(first)
        self.assertIn("until there are three zones", str(self.await_healthy(first, "at risk")["findings"]))
        third = self.join(first)
        self.assertIn("Spreading over three zones", self.status(first)["data_reason"])
        status = self.await_healthy(third, "safe")
        self.assertEqual(status["growth"], {"placement_groups_left": 0, "metadata_groups_left": 0})

        first.stop()
        self.await_progress()
        self.assertEqual(self.status(second)["data_safety"], "safe")
        (self.talk / "stop").touch()
        said = self.client.communicate(timeout=GROWTH_SECONDS)[0]
        self.assertEqual(self.client.returncode, 0, said + second.log())
        print("the client has verified %d operations" % self.acknowledged())

    def begin(self):
        first = self.lab.add(self.package)
        first.run("sh", "-ec", "for disk in /mnt/disk1 /mnt/disk2; do mkdir $disk; mount -t tmpfs tmpfs $disk; done")
        init = ["openefs", "cluster", "init", "--hosts", "1", "--az", first.zone, "--disk", "/mnt/disk1", "--disk", "/mnt/disk2",
                "--subnet", "%s=%s.1.0/24" % (first.zone, lab.NET)]
        said = self.tell(first.run(*init, check=False), first)
        self.assertIn("mount -t nfs4", said)
        self.assertEqual(self.tell(first.run(*init, check=False), first), said)
        lab.wait_for(lambda: "survives the loss of any one disk, but not of the host" in self.await_healthy(first, "at risk")["data_reason"],
                     "the mirror is complete")
        return first

    def create(self, host, *words):
        return json.loads(host.run("openefs", "fs", "create", *words, "--json").stdout)["MountTargets"][0]["IpAddress"]

    def check_operations(self, host):
        self.tell(host.run("openefs", "cluster", "restart", check=False), host)
        self.await_progress()
        refused = host.run("openefs", "cluster", "maintenance", "start", host.address, check=False)
        self.assertEqual(refused.returncode, 2)
        self.assertIn("--all", refused.stdout + refused.stderr)
        for step in "start", "end":
            host.run("openefs", "cluster", "maintenance", step, "--all", "--wait", "60")
        self.assertIn("only metadata replica", host.run("openefs", "cluster", "leave", check=False).stderr)

    def join(self, first):
        host = self.lab.add(self.package)
        token = first.run("openefs", "cluster", "token", "create").stdout.strip()
        self.tell(host.run("openefs", "cluster", "join", token, "--az", host.zone, check=False), host)
        return host

    def await_healthy(self, host, safety):
        def look():
            now = self.status(host)
            return now["whole"] and (now["verdict"], now["data_safety"]) == ("healthy", safety) and now
        return lab.wait_for(look, "healthy, and " + safety, limit_s=GROWTH_SECONDS)

    def start_client(self, address, max_io_address):
        lab.run("cc", "-O1", "-o", str(self.talk / "load"), os.path.join(os.path.dirname(GUEST), "tools", "load.c"))
        self.client = subprocess.Popen(
            [GUEST, "--net", self.lab.net, address + ":/", "bash", "-c", CLIENT, "client", self.talk, max_io_address],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            env={**os.environ, "GUEST_NETWORK": lab.NET + ".100", "GUEST_TIMEOUT_S": str(2 * GROWTH_SECONDS),
                 "NFS_OPTIONS": "vers=4.2,hard,timeo=600"})
        self.addCleanup(self.client.communicate)
        self.addCleanup(self.client.terminate)

    def await_client(self, holds):
        lab.wait_for(lambda: self.client.poll() is not None or holds(), "the client goes on")
        if self.client.returncode == SKIPPED:
            self.skipTest(self.client.stdout.read().strip())
        if self.client.returncode is not None:
            self.fail("the client has ended: " + self.client.stdout.read())

    def acknowledged(self):
        return max((int(path.name.split("-")[1]) for path in self.talk.glob("acknowledged-*")), default=0)

    def await_progress(self):
        wanted = self.acknowledged() + 100
        self.await_client(lambda: self.acknowledged() >= wanted)


if __name__ == "__main__":
    package_test.BUILD, package_test.OPENEFS = (os.path.realpath(path) for path in sys.argv[1:3])
    missing = lab.cannot_run()
    if missing:
        print("skipped: " + missing)
        sys.exit(SKIPPED)
    unittest.main(argv=sys.argv[:1], verbosity=2)
