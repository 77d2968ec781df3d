#!/usr/bin/env python3
"""As advice_test.py, for sick disks, limits, wrong clocks, and what shows only after days.

usage: rare_advice_test.py BUILD_DIRECTORY OPENEFS_BINARY [CLASS...]
"""

import contextlib
import random
import re
import socket
import struct
import subprocess

import kit
import nfs
from advice_test import AdviceCase
from classes_test import CLOCK_AHEAD
from large_store_test import IO_BYTES, Client42

SET_STORE = "openefs backup set-store /mnt/backup/store --recovery-key key"


def clock_ahead(host, days):
    """The environment of a program whose clock is so far ahead."""
    subprocess.run(host.command("cc", "-shared", "-fPIC", "-xc", "-", "-o", "/usr/lib/clock.so"), input=CLOCK_AHEAD, text=True, check=True)
    return f"LD_PRELOAD=/usr/lib/clock.so DAYS_AHEAD={days}"


def restart_on_day(host, day, *units):
    host.run("systemctl", "set-environment", *clock_ahead(host, day).split())
    host.run("systemctl", "restart", *units or ["openefs.target"])


class Resources(AdviceCase):
    def test_disks(self):
        host = self.one_host()
        for role, directory in ("Data", "/mnt/disk2/openefs"), ("Metadata", "/var/lib/openefs/metadata"):
            probe = kit.wait_for(lambda: self.paste(host, f"find {directory} -name disk_probe").strip(), "the probe's file")
            self.paste(host, f"ln -sfT . {probe}")
            with self.advice(role + " node .* has a sick disk"):
                self.paste(host, "rm " + probe)

        self.paste(host, "systemctl stop 'openefs-datanode@*'; cd /mnt/disk2; mv openefs away; install -d -o openefs openefs; "
                         "systemctl start openefs-datanode@disk2")
        with self.advice("has an empty or different disk") as finding:
            self.assertIn("/mnt/disk2", finding["said"])
            self.paste(host, "systemctl stop openefs-datanode@disk2; cd /mnt/disk2; rm -r openefs; mv away openefs; "
                             "systemctl start openefs.target")

    def test_limits(self):
        host = self.one_host()
        drop_in = "/etc/systemd/system/openefs-frontend.service.d/override.conf"
        limit = (f"printf '[Service]\\nLimitNOFILE=%d\\n' | install -D -m 644 /dev/stdin {drop_in}; "
                 "systemctl daemon-reload; systemctl restart openefs-frontend")
        self.paste(host, limit % 400)
        self.files.check()
        with contextlib.ExitStack() as connections:
            for _ in range(240):
                connections.enter_context(socket.create_connection((self.files.address, 2049)))
            with self.advice("Limit .* file descriptors") as finding:
                self.assertIn("LimitNOFILE=400", finding["said"])
                self.paste(host, limit % 4000)

        with nfs.Client(self.files.address, 2049) as client:
            client_id, sequence = struct.unpack(">8sI", client.client)
            leaked = [client.must(nfs.u32(43) + client_id + nfs.u32(sequence + number, 0) + 2 * nfs.CHANNEL + nfs.u32(1, 1, 0))[8:24]
                      for number in range(1, 60)]  # CREATE_SESSION
            with self.advice("Limit .* sessions") as finding:
                self.assertIn(re.search("client ([0-9a-f]+)", finding["text"])[1], self.with_flag(finding, "web"))
                for session in leaked:
                    client.must(nfs.u32(44) + session)  # DESTROY_SESSION

    def test_clones_that_would_not_fit_back(self):
        host = self.one_host()
        client = Client42((self.files.address, 2049))
        root = client.mount()
        original = client.put(root, "original", b"")
        for offset in range(0, 16 << 20, IO_BYTES):
            client.write(original, offset, random.Random(offset).randbytes(IO_BYTES))
        for number in range(80):
            client.clone(original, client.put(root, f"clone-{number}", b""))
        self.paste(host, SET_STORE + "; openefs backup create web")
        with self.advice("would not fit back") as finding:
            for disk in "/mnt/disk3", "/mnt/disk4":
                self.mount(host, disk)
            self.join(host, finding, "--az az-a --disk /mnt/disk3 --disk /mnt/disk4")


class DaysLater(AdviceCase):
    def test_a_held_deletion(self):
        host = self.one_host()
        stores = "/var/lib/openefs/metadata /mnt/disk?/openefs/metadata-mirror"
        self.paste(host, f"systemctl stop 'openefs-*'; tar -cPf image.tar {stores}; systemctl start openefs.target")
        self.await_healthy(host)
        scratch = self.create(host, "scratch")
        for number in range(80):
            kit.wait_for(lambda: scratch.attempt(lambda client: client.write(b"%d" % number, b"x" * (100 << 10))) == nfs.OK, "a write")
        self.paste(host, f"systemctl stop 'openefs-*'; rm -r {stores}; tar -xPf image.tar")
        restart_on_day(host, 1)
        self.follow("holds the deletion")

    def test_a_late_replica(self):
        host = self.one_host()
        self.paste(host, "openefs replication create web; systemctl stop 'openefs-*'")
        restart_on_day(host, 1, "openefs-metadata")
        with self.advice("more than 15 minutes behind"):
            host.run("systemctl", "start", "openefs.target")

    def test_backups(self):
        host = self.one_host()
        self.paste(host, SET_STORE)
        self.files = self.create(host, "daily", "--backup")
        self.files.check()
        self.paste(host, "openefs backup create daily; chmod 0 /mnt/backup/store")
        restart_on_day(host, 8)
        with self.advice("A good backup is overdue"), self.advice("A week has passed without verification"):
            self.paste(host, "chmod 700 /mnt/backup/store; openefs backup create daily")
            restart_on_day(host, 9)
        self.paste(host, "cp -a /mnt/backup/store .; find /mnt/backup/store/packs -type f -exec truncate -s 10 {} +")
        restart_on_day(host, 11)
        with self.advice("Verification found damage") as finding:
            self.assertIn("damaged", finding["said"].lower())
            self.paste(host, "cp -a store/packs /mnt/backup/store")
            restart_on_day(host, 13)


class Clocks(AdviceCase):
    def test_a_wrong_clock_and_an_expired_certificate(self):
        self.host, _, third = self.three_hosts()
        self.files = self.create(self.host, "web")
        self.files.check()
        self.await_healthy(self.host)
        third.run("systemctl", "start", "dbus")  # for timedatectl
        restart_on_day(third, -1, "openefs-metadata")
        with self.advice("has a clock that is .* behind", on=[third]):
            restart_on_day(third, 0, "openefs-metadata")

        role = "datanode --config /etc/openefs/datanode-disk1.yaml --root-key-file /etc/openefs/root-key"
        self.paste(self.host, f"{clock_ahead(self.host, -400)} openefs cluster certificates renew {role}")
        restart_on_day(self.host, -400, "openefs-datanode@disk1")
        with self.advice("has an expired certificate") as finding:
            self.with_flag(finding, role)
            restart_on_day(self.host, 0, "openefs-datanode@disk1")


if __name__ == "__main__":
    kit.main()
