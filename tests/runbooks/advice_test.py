#!/usr/bin/env python3
"""Causes the conditions for which status gives advice, pastes that advice, and expects a healthy cluster with every file.
Where the advice only shows the cause, the test then removes the cause, as the hint says.

usage: advice_test.py BUILD_DIRECTORY OPENEFS_BINARY [CLASS...]     OPENEFS_TRANSCRIPT=1 prints all output.
"""

import contextlib
import json
import re
import socket

import kit
import receivers
from kit import lab, wait_for

INIT = "openefs cluster init --hosts 1 --az az-a --disk /mnt/disk1 --disk /mnt/disk2 --subnet az-a="


class AdviceCase(kit.Case):
    """Status runs on self.host."""

    @contextlib.contextmanager
    def advice(self, pattern, on=None, codes=(0,)):
        """Pastes the finding's line as status prints it, and yields the finding with the command's output."""
        kit.step(pattern)
        finding = self.await_finding(self.host, pattern)
        self.assertTrue(finding["command"], finding)
        for host in on or [self.host]:
            finding["said"] = self.paste(host, f"{finding['command']}  # {finding['hint']}", codes)
        yield finding
        self.await_healthy(self.host, without=pattern)
        self.files.check()

    def follow(self, *arguments, **options):
        with self.advice(*arguments, **options):
            pass

    def with_flag(self, finding, arguments):
        """For advice that needs a choice, and therefore names a help text."""
        for flag in re.findall(r"--[a-z-]+", arguments):
            self.assertIn(flag, finding["said"])
        return self.paste(self.host, finding["command"].replace("--help", arguments))

    def join(self, host, finding, options):
        self.paste(host, "echo %s | openefs cluster join %s" % (re.search(r"openefs1\.\S+", finding["said"])[0], options))

    def disk(self, host, path):
        return next(disk for disk in self.status(self.host)["disks"] if (disk["host"], disk["path"]) == (host.address, path))

    def leave_free(self, host, path, mib):
        self.paste(host, f"mount -o remount,size=$(( $(df -m --output=used {path} | tail -n 1) + {mib} ))m {path}")

    def one_host(self):
        self.host = self.boot("disk1", "disk2", "backup")
        self.paste(self.host, INIT + lab.NET + ".1.0/24")
        self.files = self.create(self.host, "web")
        self.files.check()
        return self.host


class FirstDay(AdviceCase):
    def test_mistakes_of_the_first_day(self):
        self.host = self.boot("disk1", "disk2", "backup")
        self.refusals_write_nothing()
        self.wrong_range()
        self.used_addresses()
        self.follow("root key has no backup")
        with self.advice("no backup store") as finding:
            self.assertIn("cannot see /root", self.paste(self.host, "openefs backup set-store /root/b --recovery-key key", codes=(1,)))
            self.assertIn("same disk", self.with_flag(finding, "/var/lib/openefs/backups --recovery-key key"))
        with self.advice("backups are on the same disk") as finding:
            self.with_flag(finding, "/mnt/backup --recovery-key key")
        self.host.run("systemctl", "stop", "openefs.target")
        self.follow("No metadata node answers")
        self.paste(self.host, f"ip address flush dev eth0; ip address add {lab.NET}.0.57/16 dev eth0; systemctl restart openefs.target")
        self.assertNotIn("recover", str(self.status(self.host)))
        self.follow("no longer has the address")

    def refusals_write_nothing(self):
        host, init = self.host, INIT + lab.NET + ".1.0/24"
        self.assertIn("Did you mean `openefs cluster status`?", self.paste(host, "openefs cluster stauts", codes=(1,)))
        self.assertIn("Did you mean `--hosts`?", self.paste(host, "openefs cluster init --host 1", codes=(1,)))
        self.paste(host, re.search("`(openefs cluster init.*)`", self.paste(host, "openefs cluster status", codes=(1,)))[1])
        for port in 2049, 2999, 7003:
            with kit.inside(host.net), socket.create_server(("0.0.0.0", port)):
                self.assertIn(f"port {port} is in use", self.paste(host, init, codes=(1,)))
        self.assertIn("not an address of this host", self.paste(host, f"{init} --address {lab.NET}.0.99", codes=(1,)))
        for options, cause in ("ro", "read-only"), ("rw,size=100m", "has only"):
            self.assertIn(cause, self.paste(host, f"mount -o remount,{options} /mnt/disk2; {init}", codes=(1,)))
        self.assertEqual(self.paste(host, "mount -o remount,size=2g /mnt/disk2; find /etc/openefs /mnt/disk? /var/lib/openefs -type f"), "")

    def wrong_range(self):
        self.assertIn("outside the hosts' network", self.paste(self.host, INIT + "10.0.1.128/25"))
        self.assertIn("outside the hosts' network", self.paste(self.host, "openefs fs create web"))
        self.files = kit.Files(self.address_of(self.host, "web"))
        with self.advice("outside the hosts' network") as finding:
            self.assertEqual(finding["verdict"], "degraded")
            lab.run("ip", "route", "add", "10.0.1.128/25", "via", self.host.address)
            self.with_flag(finding, "az-a=10.0.1.128/25 --routed")
        refused = self.paste(self.host, INIT + lab.NET + ".1.64/29", codes=(1,))
        self.paste(self.host, re.search("`(openefs cluster add-subnet .*)`", refused)[1])
        self.files.address = self.address_of(self.host, "web")
        self.files.check()
        self.paste(self.host, "openefs cluster restart")  # its configuration still has the old range

    def used_addresses(self):
        """The range has three addresses. Another machine has one of the two that are left."""
        used, free = {f"{lab.NET}.1.{last}" for last in (68, 69, 70)} - {self.files.address}
        lab.run("ip", "address", "add", used + "/32", "dev", "br0")
        self.paste(self.host, f"openefs fs create logs --allow {kit.NETWORK} --no-mount-targets; "
                              f"openefs mount-target create logs --zone az-a --address {used}")
        self.await_finding(self.host, "another machine has its address")
        self.assertNotIn(used, self.paste(self.host, "ip address"))
        self.follow("another machine has its address")
        self.assertEqual(self.address_of(self.host, "logs"), free)
        kit.Files(free).check()
        self.paste(self.host, "openefs fsck")


class OneHost(AdviceCase):
    def test_disks(self):
        host = self.one_host()
        host.run("systemctl", "stop", "openefs-datanode@disk2")
        self.await_finding(host, "is down.* /mnt/disk2")
        self.assertIn("replace-disk --node 2", self.disk(host, "/mnt/disk2")["hint"])
        self.follow("is down.* /mnt/disk2")

        for free_mib, pattern in (400, r"Disk .*/metadata is \d+% full"), (150, "Metadata node .* has a full disk"):
            self.paste(host, "fallocate -l 1400M /var/lib/openefs/other")
            self.leave_free(host, "/var/lib/openefs", free_mib)
            with self.advice(pattern):
                self.paste(host, "rm /var/lib/openefs/other")

        self.paste(host, "fallocate -l 1400M /mnt/disk2/other")
        with self.advice("has a full disk.* /mnt/disk2") as finding:
            space, = self.status(host)["usable_space"]
            self.assertEqual((space["available_bytes"], space["fills_first"]), (0, host.address + ":/mnt/disk2"))
            for disk in "/mnt/disk3", "/mnt/disk4":
                self.mount(host, disk)
            self.join(host, finding, "--az az-a --disk /mnt/disk3 --disk /mnt/disk4")
            self.files.check()
            self.paste(host, "rm /mnt/disk2/other")

        # The node replaces a damaged store from its mirror.
        self.paste(host, "systemctl stop openefs-metadata; rm /var/lib/openefs/metadata/group-1/*/*.sst; systemctl start openefs-metadata")
        self.follow("has replaced a store")

    def replace_the_disk_of_the_mirror(self, host):
        self.await_finding(host, "survives the loss of any one disk")
        host.run("systemctl", "stop", "openefs-datanode@disk1")
        self.swap_disk(host, "/mnt/disk1")

    def start_the_new_disk(self, host):
        self.paste(host, "install -d -o openefs -g openefs /mnt/disk1/openefs; systemctl start openefs-datanode@disk1")

    def test_the_mirror_leaves_a_disk_that_is_replaced(self):
        host = self.one_host()
        self.replace_the_disk_of_the_mirror(host)
        self.await_finding(host, "has moved to /mnt/disk2")
        self.start_the_new_disk(host)
        self.await_healthy(host)
        self.files.check()
        self.paste(host, "ls /mnt/disk2/openefs/metadata-mirror/*/COMPLETE")

    def test_a_unit_of_release_0_3_0_keeps_the_old_disk_of_the_mirror(self):
        host = self.one_host()
        drop_in = "/etc/systemd/system/openefs-metadata.service.d"
        self.paste(host, f"mkdir -p {drop_in}; printf '[Service]\\nReadWritePaths=-/mnt/disk1/openefs\\n' >{drop_in}/disk.conf; "
                         "systemctl daemon-reload; systemctl restart openefs-metadata")
        self.replace_the_disk_of_the_mirror(host)
        self.start_the_new_disk(host)
        self.follow("on a disk that is no longer mounted")
        self.paste(host, "ls /mnt/disk1/openefs/metadata-mirror/*/COMPLETE")

    def test_new_units_may_write_backups(self):
        host = self.one_host()
        self.paste(host, "openefs backup set-store /mnt/backup/openefs --recovery-key recovery-key; cp /etc/openefs/root-key saved")
        host.copy(kit.package(), "/root/openefs.deb")
        self.paste(host, "dpkg --purge openefs; rm -rf /etc/openefs; dpkg -i openefs.deb; install -m 600 saved /etc/openefs/root-key")
        self.paste(host, INIT + lab.NET + ".1.0/24 --keep-root-key")
        self.paste(host, "openefs backup create web")
        self.files.check()

        second = self.boot("disk1", "backup")
        self.join(second, {"said": self.paste(host, "openefs cluster token create")}, "--az az-b --disk /mnt/disk1")
        self.assertIn("/mnt/backup", self.paste(second, "systemctl show --property ReadWritePaths openefs-control"))

    def test_backups_and_notices(self):
        host = self.one_host()
        self.paste(host, "openefs backup set-store /mnt/backup/store --recovery-key key; openefs backup create web; "
                         "openefs notices set --smtp localhost --to ops@example.com")
        self.paste(host, "cp -a /mnt/backup/store .; umount /mnt/backup")
        with self.advice("cannot use the backup store"):
            self.await_finding(host, "A notice could not be sent")
            self.mount(host, "/mnt/backup")
            self.paste(host, "cp -a store /mnt/backup")
        self.paste(host, "openefs backup create web")
        before, after = (set(self.paste(host, f"cd {store}/points; ls -d fs-*/*").split()) for store in ("store", "/mnt/backup/store"))
        self.assertLess(set(), before)
        self.assertLess(before, after)
        with kit.inside(host.net):
            mail = self.enterContext(receivers.MailServer(25))
        self.follow("A notice could not be sent")

        self.leave_free(host, "/mnt/backup", 1)
        self.paste(host, "cat /dev/zero >/mnt/backup/other || openefs backup create web", codes=(1,))
        with self.advice("The last backup failed") as finding:
            self.assertIn("No space left", finding["said"])
            wait_for(lambda: any("The last backup failed" in each.get_content() for each in mail.received), "a notice")
            self.paste(host, "mount -o remount,size=2g /mnt/backup; openefs backup create web")
        wait_for(lambda: any("Resolved: The last backup failed" in each.get_content() for each in mail.received), "its end")
        self.assertEqual(sum("The last backup failed" in each.get_content() for each in mail.received), 2)

        # The host starts from an older image of its metadata and mirror.
        stores = "/var/lib/openefs/metadata /mnt/disk?/openefs/metadata-mirror"
        self.paste(host, f"systemctl stop 'openefs-*'; tar -cPf image.tar {stores}; systemctl start openefs.target")
        self.await_healthy(host)
        self.paste(host, f"openefs backup create web; systemctl stop 'openefs-*'; rm -r {stores}; tar -xPf image.tar; "
                         "systemctl start openefs.target")
        self.await_healthy(host)
        self.paste(host, "openefs backup create web")
        self.follow("has another writer")


class ThreeHosts(AdviceCase):
    def setUp(self):
        super().setUp()
        self.hosts = self.three_hosts()
        self.host = self.hosts[0]
        self.files = self.create(self.host, "web")
        self.files.check()
        self.await_healthy(self.host)

    def test_roles_that_are_down(self):
        _, second, third = everyone = self.hosts
        for unit, hosts, pattern in (("openefs-frontend", [third], "Zone az-c has no front-end"),
                                     ("openefs-frontend", everyone, "No front-end is running"),
                                     ("openefs-metadata", [third], "Metadata node .* does not answer"),
                                     ("openefs-metadata", [second, third], "There is no leader"),
                                     ("openefs-control", everyone, "No control node is running"),
                                     ("openefs-datanode@disk1", everyone, "cannot be read until data nodes return"),
                                     ("openefs.target", [third], "is reachable, but its roles are down")):
            for host in hosts:
                host.run("systemctl", "stop", unit)
            self.follow(pattern, on=hosts)

        third.run("systemctl", "kill", "--signal", "STOP", "openefs-datanode@disk1")
        with self.advice("runs, but does not answer", on=[third]):
            third.run("systemctl", "kill", "--signal", "CONT", "openefs-datanode@disk1")
        with contextlib.ExitStack() as fault:
            fault.enter_context(self.link_broken(second, third))
            with self.advice("Broken link: metadata node", on=[second, third]) as finding:
                self.assertIn("blackhole", finding["said"])
                fault.close()
        third.run("nft", "add table ip fault; add chain ip fault in { type filter hook input priority 0; }; "
                         "add rule ip fault in iif eth0 tcp dport 7002 drop")
        with self.advice("is cut off from", on=[third]) as finding:
            self.assertIn("7002", finding["said"])
            third.run("nft", "delete table ip fault")

        self.paste(self.host, "openefs cluster maintenance start " + third.address)
        self.follow("is in maintenance")
        self.paste(third, "chmod 0 /etc/openefs/frontend.yaml; openefs cluster restart --wait 15", codes=(1,))
        self.paste(third, "chmod 640 /etc/openefs/frontend.yaml")
        self.follow("A rolling restart has halted", on=[third])

    def test_hosts_that_come_and_go(self):
        _, second, third = self.hosts
        self.paste(self.host, "openefs cluster set --rebuild-after 10s")
        third.stop()
        self.await_status(self.host, "it is given up", lambda status: "replace-host" in status["next_command"])
        with self.advice("Host .* is down"):
            self.await_finding(self.host, "needs 1 more data node")
            with self.advice("too few voters") as finding:
                self.join(third := self.boot("disk1"), finding, "--az az-c --disk /mnt/disk1")
        self.paste(self.host, "openefs cluster set --rebuild-after 15m")

        def while_stopped(line, *hosts):
            for words in "systemctl stop openefs-metadata; cd /var/lib/openefs; " + line, "systemctl start openefs-metadata":
                for host in hosts:
                    self.paste(host, words)
        while_stopped("mv metadata away", third)
        with self.advice("Metadata node .* does not answer", on=[third]) as finding:
            wait_for(lambda: "lost its data" in self.paste(third, re.search("`(.*)`", finding["hint"])[1]), "the cause")
            while_stopped("rm -r metadata; mv away metadata", third)

        while_stopped("cp -a metadata image", second, third)
        self.await_healthy(self.host)
        self.files.check()
        while_stopped("rm -r metadata; mv image metadata", second, third)
        self.await_status(self.host, "recovery", lambda status: "--dry-run" in status.get("next_command", ""))
        with self.advice("There is no leader") as finding:
            self.paste(self.host, finding["command"].replace(" --dry-run", ""))

        for zone in "abc":
            self.join(self.boot("disk1"), {"said": self.paste(self.host, "openefs cluster token create")},
                      f"--az az-{zone} --roles datanode --disk /mnt/disk1")
        self.follow("would use less space")
        self.assertIn("RS_3_3", json.dumps(self.status(self.host)["placement_groups"]))


if __name__ == "__main__":
    kit.main()
