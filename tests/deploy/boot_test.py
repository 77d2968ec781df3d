#!/usr/bin/env python3
"""A single host under systemd boots with a disk that is late, absent or old, and moves to another machine. Clients write meanwhile,
the operator runs only what status or the manual names, and no acknowledged write may be lost.

usage: boot_test.py OPENEFS_BINARY [LateDisks | AbsentDisks | OlderImages | Partitions | NewMachine]
"""

import os
import pathlib
import re
import subprocess
import sys
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/runbooks"), str(ROOT / "tests/damage")]
import hosts as lab
import kit
from block_disks import BlockDisk
from writers import Writers

OPENEFS = ""
DISKS = {"state": "/var/lib/openefs", "disk1": "/mnt/disk1", "disk2": "/mnt/disk2", "backup": "/mnt/backup"}
ANY_DISK = "It survives the loss of any one disk"

# In place of the device for which a mount waits.
DEVICE_UNIT = """[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'while [ -e /srv/late-%i ]; do sleep 0.2; done; [ ! -e /srv/absent-%i ]'
"""


class Machine(lab.Host):
    """The disks outlive it, and are mounted by its /etc/fstab."""

    def __init__(self, hosts, disks):
        super().__init__(hosts, len(hosts.hosts) + 1)
        self.disks = disks
        hosts.hosts.append(self)

    def boot(self, is_first):
        for name, path in self.disks.items() if is_first else ():
            lab.run("mount", "--bind", "-o", "X-mount.mkdir", path, f"{self.root}/srv/disks/{name}")
        super().boot(is_first)

    def write(self, path, text):
        self.run("sh", "-c", 'printf %s "$1" >"$0"', path, text)

    def set_up(self, names=DISKS):
        """With the files of the package, and disks as the manual mounts them."""
        self.write("/etc/systemd/system/disk@.service", DEVICE_UNIT)
        self.write("/etc/fstab", "".join(
            f"/srv/disks/{name} {DISKS[name]} none bind,nofail,x-systemd.requires=disk@{name}.service\n" for name in names))
        self.run("systemctl", "daemon-reload")
        self.run("systemctl", "start", *(DISKS[name] for name in names))
        self.copy(OPENEFS, "/usr/bin/openefs")
        for unit in ROOT.glob("deploy/systemd/openefs*"):
            self.copy(unit, "/usr/lib/sysusers.d/openefs.conf" if unit.suffix == ".sysusers" else "/usr/lib/systemd/system/" + unit.name)
        self.copy(ROOT / "deploy/package/after-install", "/run/after-install")
        self.run("sh", "-ec", "chmod 755 /usr/bin/openefs; sh /run/after-install")

    def mark(self, state, *names):
        for name in names:
            pathlib.Path(self.root, "srv", f"{state}-{name}").touch()

    def attach(self, *names):
        for name in names:
            self.run("rm", "-f", f"/srv/late-{name}", f"/srv/absent-{name}")

    def power_on(self):
        """multi-user.target would also start the services of the machine that runs the test."""
        self.boot(is_first=False)
        self.run("test", "-e", "/etc/systemd/system/multi-user.target.wants/openefs.target")
        self.run("systemctl", "start", "--no-block", "openefs.target")


class Boots(kit.Case):
    PROMISE = ANY_DISK

    def setUp(self):
        self.lab = lab.Hosts()
        self.addCleanup(self.lab.close)
        self.enterContext(kit.inside(self.lab.net))
        self.disks = {name: os.path.join(self.lab.directory, "disks", name) for name in DISKS}
        self.make_disks()
        self.host = Machine(self.lab, self.disks)
        self.host.start()
        self.host.set_up()
        self.paste(self.host, f"openefs cluster init --hosts 1 --az az-a --disk /mnt/disk1 --disk /mnt/disk2 --subnet az-a={lab.NET}.1.0/24")
        self.writers = Writers([(self.create(self.host, "web").address, 2049)]).start()
        self.addCleanup(self.writers.stop)
        self.await_promise()

    def make_disks(self):
        for path in self.disks.values():
            lab.run("mount", "-t", "tmpfs", "-o", "size=2g,mode=755,X-mount.mkdir", "tmpfs", path)

    def await_promise(self):
        self.await_status(self.host, self.PROMISE, lambda now: now["verdict"] == "healthy" and self.PROMISE in now["data_reason"])
        self.writers.await_progress()

    def mirror_disk(self):
        return re.search(r"disk\d", self.status(self.host)["metadata_nodes"][0]["mirror"]["directory"])[0]

    def other_disk(self):
        return {"disk1": "disk2", "disk2": "disk1"}[self.mirror_disk()]

    def reboot(self, state, *names):
        self.host.power_off()
        self.host.mark(state, *names)
        self.host.power_on()

    def empty(self, name):
        lab.run("find", self.disks[name], "-mindepth", "1", "-delete")

    def follow(self, command):
        """Runs it, and the commands that it prints."""
        for printed in re.findall(r"Run `([^`]+)`", self.paste(self.host, command)):
            self.paste(self.host, printed, codes=(0, 1, 2, 3))

    def serve_or_recover(self):
        status = self.await_status(self.host, "it serves, or names the way", lambda now: (
            now.get("serving") or "cluster recover" in now.get("next_command", "")) and now)
        if not status["serving"]:
            self.follow(status["next_command"])

    def assert_nothing_lost(self):
        self.writers.await_progress()
        self.writers.stop()
        self.host.run("systemctl", "restart", "openefs-frontend")  # so that its caches hide nothing
        self.assertEqual(self.writers.find_lost(), {}, f"of {len(self.writers.acknowledged)} files")
        self.assertEqual(self.writers.errors, [])
        self.writers.start()

    def assert_survives_metadata_disk(self):
        self.await_promise()
        self.host.power_off()
        self.empty("state")
        self.host.power_on()
        self.serve_or_recover()
        self.assert_nothing_lost()


class LateDisks(Boots):
    """No command is needed."""

    def test_each_data_disk(self):
        for choose in self.mirror_disk, self.other_disk:
            name = choose()
            self.reboot("late", name)
            self.assert_nothing_lost()
            self.assertNotIn(ANY_DISK, str(self.status(self.host)))
            self.host.attach(name)
            self.await_promise()
        self.assert_survives_metadata_disk()

    def test_the_metadata_disk_and_then_both_data_disks(self):
        for names in ["state"], ["disk1", "disk2"]:
            self.reboot("late", *names)
            status = self.await_status(self.host, "an outage", lambda now: now["verdict"] == "unavailable" and now)
            self.assertNotIn(ANY_DISK, str(status))
            self.host.attach(*names)
            self.await_promise()
        self.assert_survives_metadata_disk()


class AbsentDisks(Boots):
    """The mount fails. Later the operator mounts the disk, and asks status."""

    def mount_again(self, name):
        self.host.attach(name)
        self.paste(self.host, "mount " + DISKS[name])
        self.follow(self.await_status(self.host, "a command", lambda now: now.get("next_command", "").startswith("systemctl start") and now)["next_command"])
        self.await_promise()

    def test_each_data_disk(self):
        for choose in self.mirror_disk, self.other_disk:
            name = choose()
            self.reboot("absent", name)
            self.assert_nothing_lost()
            self.assertNotIn(ANY_DISK, str(self.status(self.host)))
            self.assertEqual(self.host.run("ls", "-A", DISKS[name]).stdout, "", "nothing is written beneath the mount point")
            self.mount_again(name)
        self.assert_survives_metadata_disk()

    def test_the_metadata_disk(self):
        self.reboot("absent", "state")
        self.await_status(self.host, "the disk is named", lambda now: "waits for its disk" in now.get("next_hint", ""))
        self.assertEqual(self.host.run("ls", "-A", DISKS["state"]).stdout, "")
        self.mount_again("state")
        self.assert_nothing_lost()


class OlderImages(Boots):
    def boot_older_system(self, choose_late):
        image = os.path.join(self.lab.directory, "image")
        self.host.power_off()
        lab.run("cp", "-a", self.disks["state"], image)
        self.host.power_on()
        self.await_promise()
        late = choose_late()
        self.host.power_off()
        self.empty("state")
        lab.run("cp", "-a", image + "/.", self.disks["state"])
        self.host.mark("late", *late)
        acknowledged = dict(self.writers.progress)
        self.host.power_on()
        self.await_status(self.host, "the metadata node has tried", lambda now: now["verdict"] and self.host.run(
            "journalctl", "--quiet", "--boot", "--unit", "openefs-metadata", "_COMM=openefs").stdout)
        for _ in range(5):
            self.assertFalse(self.status(self.host).get("serving"), "the old state is served")
        self.assertEqual(self.writers.progress, acknowledged)
        self.host.attach(*late)
        lab.wait_for(lambda: all(self.host.run("mountpoint", DISKS[name], check=False).returncode == 0 for name in late), "the mounts")
        self.serve_or_recover()
        self.assert_nothing_lost()
        self.follow(self.await_finding(self.host, "has replaced a store")["command"])
        self.await_promise()

    def test_the_system_disk_while_that_of_the_mirror_is_late(self):
        self.boot_older_system(lambda: [self.mirror_disk()])

    def test_the_system_disk_while_both_data_disks_are_late(self):
        self.boot_older_system(lambda: ["disk1", "disk2"])


class Partitions(Boots):
    PROMISE = "It does not survive the loss of that host or of a disk"

    def make_disks(self):
        self.addCleanup(BlockDisk(os.path.join(self.lab.directory, "image"), *self.disks.values()).remove)

    def test_the_units_find_the_disk_from_their_sandboxes(self):
        self.await_status(self.host, "the mirror follows", lambda now: now["metadata_nodes"][0]["mirror"]["state"] == "following")
        self.await_promise()
        self.await_finding(self.host, "so they count as one")
        self.paste(self.host, "openefs backup set-store /mnt/backup/openefs --recovery-key /run/recovery-key")
        self.await_finding(self.host, "The backups are on the same disk")


class NewMachine(Boots):
    """The user openefs has other ids there, and the interface another name."""

    def move(self, *names):
        old = self.host
        self.paste(old, "openefs backup set-store /mnt/backup/openefs --recovery-key /run/recovery-key; openefs backup create web")
        self.paste(old, "systemctl disable openefs.target && systemctl stop 'openefs-*'")
        self.old_uid = old.run("id", "-u", "openefs").stdout.strip()
        self.host = new = Machine(self.lab, self.disks)
        new.start()
        new.run("sh", "-ec", "ip link set eth0 down; ip link set eth0 name enp1s0; ip link set enp1s0 up; groupadd -r -g 701 openefs;"
                "useradd -r -u 702 -g openefs openefs")
        new.set_up(names)
        self.assertNotEqual(new.run("id", "-u", "openefs").stdout.strip(), self.old_uid)
        with subprocess.Popen(old.command("tar", "-C", "/etc", "--numeric-owner", "-c", "openefs"), stdout=subprocess.PIPE) as pack:
            subprocess.run(new.command("tar", "-C", "/etc", "--numeric-owner", "-xp"), stdin=pack.stdout, check=True)
        old.power_off()
        lab.run("ip", "-n", old.net, "link", "set", "eth0", "down")
        return old

    def assert_is_at_home(self):
        self.assert_nothing_lost()
        self.paste(self.host, "openefs backup create web")
        self.reboot("late")
        self.await_promise()
        self.paste(self.host, "openefs backup create web")
        self.assertEqual(self.paste(self.host, f"find /etc/openefs /mnt /var/lib/openefs -uid {self.old_uid} 2>/dev/null || true"), "")

    def test_the_disks_and_the_configuration_move(self):
        self.move(*DISKS)
        command = self.await_status(self.host, "the new address", lambda now: now.get("next_command"))
        self.assertEqual(command, "openefs cluster set-address " + self.host.address)
        self.assertIn("serves in az-a", self.paste(self.host, command))
        self.assert_is_at_home()

    def test_the_address_moves_too_but_not_the_metadata(self):
        old = self.move("disk1", "disk2", "backup")
        self.paste(self.host, f"ip addr del {self.host.address}/16 dev enp1s0; ip addr add {old.address}/16 dev enp1s0")
        command = "openefs cluster set-address " + old.address
        self.paste(self.host, re.search("If it is lost, run `(.*?)`", self.paste(self.host, command, codes=(1,)))[1])
        self.paste(self.host, command)
        self.assert_is_at_home()


if __name__ == "__main__":
    OPENEFS = os.path.realpath(sys.argv.pop(1))
    if missing := lab.cannot_run():
        print("skipped: " + missing)
        sys.exit(kit.package_test.SKIPPED)
    unittest.main(verbosity=2)
