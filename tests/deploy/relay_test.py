#!/usr/bin/env python3
"""On a host with the package and systemd, mount(8) finds the helper, which starts the relay as a unit.

The mounts are fake, since the host's kernel may have no NFS client. tests/guest/faults/tunnel.sh makes real ones.

usage: relay_test.py PACKAGE_DIRECTORY OPENEFS_BINARY
"""

import os
import sys
import unittest

import hosts as lab
import package_test

UNIT = "openefs-relay@etc-openefs-mount.yaml"


class RelayTest(package_test.HostsCase):
    def test_the_first_mount_starts_a_relay_that_systemd_restarts(self):
        self.lab = lab.Hosts()
        self.addCleanup(self.lab.close)
        host = self.lab.add(package_test.make_package())
        self.tell(host.run("openefs", "cluster", "init", "--hosts", "1", "--az", host.zone, "--tunnel-port", "2050", check=False), host)
        file_system, = lab.wait_for(lambda: self.status(host).get("file_systems"), "there is a file system")
        host.run("sh", "-ec", f"""cd /etc/openefs
            openefs fs ca >mount-ca.pem
            openefs access create hosts >mount.key
            echo '{{front_ends: [{host.address}], ca: mount-ca.pem, credentials: mount.key}}' >mount.yaml""")

        def mount(options):
            return self.tell(host.run("mount", "--fake", "-v", "-t", "openefs", "-o", options, file_system + ":/", "/mnt", check=False), host)

        def relay():
            return host.run("systemctl", "show", "-P", "MainPID", UNIT).stdout.strip()

        first, pid = mount("retry=1"), relay()
        self.assertIn(",port=299", first)
        self.assertNotEqual(pid, "0")
        host.run("systemctl", "kill", "--signal=KILL", UNIT)
        lab.wait_for(lambda: relay() not in ("0", pid), "systemd has restarted the relay")
        self.assertEqual(mount("_netdev,nofail"), first)
        host.run("systemctl", "stop", "openefs.target")
        self.assertNotEqual(relay(), "0")


if __name__ == "__main__":
    package_test.BUILD, package_test.OPENEFS = (os.path.realpath(path) for path in sys.argv[1:3])
    missing = lab.cannot_run()
    if missing:
        print("skipped: " + missing)
        sys.exit(package_test.SKIPPED)
    unittest.main(argv=sys.argv[:1], verbosity=2)
