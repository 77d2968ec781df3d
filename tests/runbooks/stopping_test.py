#!/usr/bin/env python3
"""Each command that stops the first host's metadata node, against each fault of the other two. None may take the quorum.
tests/control/health/maintenance/assessment_test.cc has the same table with sick, damaged and lagging replicas.

usage: stopping_test.py BUILD_DIRECTORY OPENEFS_BINARY
"""

import contextlib

import kit
from kit import lab

OTHER_ADDRESS = lab.NET + ".0.57"


class Stopping(kit.Case):
    @contextlib.contextmanager
    def between(self, host, begin, end):
        self.paste(host, begin)
        yield
        self.paste(host, end)

    def test_the_table(self):
        first, second, third = self.three_hosts()
        first.run("ip", "address", "add", OTHER_ADDRESS + "/16", "dev", "eth0")
        files = self.create(first, "web")
        revoke = "certificates revoke --yes " + first.address
        commands = {"maintenance check " + first.address: second, "maintenance start " + first.address: second, "restart --wait 1": first,
                    f"set-address {OTHER_ADDRESS} --wait 1": first, "leave": first, "remove-replica --node 1": second}
        unit, signal = "systemctl %s openefs-metadata", "systemctl kill --signal %s openefs-metadata"
        window = "openefs cluster maintenance %s " + third.address
        # The fault, the finding that shows it, and whether it forbids a revocation too.
        faults = ((self.between(third, unit % "stop", unit % "start"), "Metadata node 3 .* does not answer", True),
                  (self.between(third, signal % "STOP", signal % "CONT"), "Metadata node 3 .*(does not answer|cut off)", True),
                  (self.between(second, window % "start", window % "end"), "is in maintenance", False),
                  (self.link_broken(second, third), "node 2 has no connection to node 3", False))
        process = self.paste(first, "systemctl show --property MainPID openefs-metadata")
        for fault, finding, forbids_revocation in faults:
            self.await_healthy(first)
            self.paste(first, "openefs cluster transfer --to 1")
            with fault:
                kit.step(finding)
                self.await_finding(first, finding)
                for command, host in (commands | ({revoke: second} if forbids_revocation else {})).items():
                    self.assertRegex(self.paste(host, "openefs cluster " + command, codes=(1, 2)), "no quorum|no majority|is in maintenance")
                files.check()
                self.assertEqual(self.paste(first, "systemctl show --property MainPID openefs-metadata"), process)

        self.await_healthy(first)
        self.paste(first, f"openefs cluster maintenance check {first.address}; openefs cluster restart")
        self.await_healthy(first)
        self.paste(first, "openefs cluster transfer --to 1")
        with self.link_broken(second, third):
            self.await_finding(first, "node 2 has no connection to node 3")
            self.assertIn("warning: metadata group", self.paste(second, "openefs cluster " + revoke))
        files.check()


if __name__ == "__main__":
    kit.main()
