#!/usr/bin/env python3
"""Status as a promise. For each sentence about what the data survives, a trial waits until status prints it, and injects that fault
while clients write. The operator mounts new disks and runs printed commands, and nothing else. No acknowledged write may be lost.

usage: promises_test.py OPENEFS_BINARY [Sentences | Quick | OneHost | OlderImages | PartsOfDisks | SeveralHosts | CodedHost | CodedHosts | CodedGrowth]

All but the first two need root. tests/deploy/boot_test.py has the trials that need systemd.
OPENEFS_PAIRS    how many pairs of faults a trial of all pairs takes. Default: all
OPENEFS_SEED     chooses them. Default: 1
"""

import collections
import functools
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import unittest
import unittest.mock

import single_host  # first: it finds the other modules

import join_test
import nfs
from block_disks import BlockDisk, run
from waiting import wait_for
from writers import Writers

ROOT = pathlib.Path(__file__).resolve().parents[2]

ANY_DISK = "It survives the loss of any one disk, but not of the host."
TWO_DISKS = "It survives the loss of any one disk or any two data disks, but not of the host."
DATA_DISK = "It survives the loss of a data disk, but not of the metadata disk or the host."
METADATA_DISK = "It survives the loss of the metadata disk, but not of a data disk or the host."
NO_DISK = "It does not survive the loss of that host or of a disk."
NEEDS_KEY = "Until the root key has a backup, it also needs the disk with that key."
SPREADING = "Until then, the cluster does not survive the loss of its first host."
NARROW_POOL = "does not survive the loss of a host: fewer than three"
FULL = "File data has full redundancy."
REDUCED = "Redundancy is reduced, but another host can fail without loss."
HOST = "It survives the loss of a host."
HOST_AND_DISK = "It survives the loss of a host and one more data disk."
ONLY_DISK = "Redundancy is reduced. Another disk can fail without loss, but not another host."
MORE_FAILURES = "would survive more failures with"
NO_SPARE = "Writes go on without a spare fragment."
WRITES_WAIT = "Large writes wait while a host and a disk of another host are both down."
WRITES_NEED_HOSTS = "Large writes wait if another host goes down now."
WRITES_NEED_DISKS = "Large writes wait if one more disk goes down now."
ONE_ZONE = "does not survive the loss of its zone."

# A string of the status code with one of these words needs a trial, or a line in one of the next two tables.
PROMISING = re.compile(r"surviv|withstand|outlast|tolerat|redundan|without loss|can (fail|lose)|root key has a backup|spare fragment|large writes wait", re.I)
WARNINGS = ("has no redundancy left.", "Some blobs have no redundancy until repaired.",  # they promise nothing
            "Writes of the last minute may survive only the host.")
ELSEWHERE = {"so clients survive the loss of a node": ("tests/kubernetes/three_nodes_test.py", "survives its first node")}

TRIALS = collections.defaultdict(list)


def trial(*sentences):
    """The test fails unless status has printed them to it."""
    def decorate(test):
        for sentence in sentences:
            TRIALS[sentence].append(test.__name__)

        @functools.wraps(test)
        def checked(self):
            try:
                test(self)
            except Exception as error:
                raise AssertionError("\n".join([repr(error), *self.evidence()])) from error
            self.assertLessEqual(set(sentences), self.promised)
        return checked
    return decorate


def strings_of(source):
    """The string literals of C++. Adjacent ones are joined."""
    literal = r'"(?:[^"\\\n]|\\.)*"'
    tokens = re.findall(rf"//.*|#include.*|'(?:[^'\\]|\\.)'|((?:{literal}\s*)+)", source)
    return ["".join(part[1:-1] for part in re.findall(literal, token)) for token in tokens if token]


class Sentences(unittest.TestCase):
    def setUp(self):
        sources = [*ROOT.glob("control/health/status/*"), *ROOT.glob("cli/cluster/*status*")]
        self.promises = [text for source in sources for text in strings_of(source.read_text()) if PROMISING.search(text)]
        self.known = [*TRIALS, *WARNINGS, *ELSEWHERE]

    def test_each_sentence_has_a_trial(self):
        def rest(text):
            for sentence in self.known:
                text = text.replace(sentence, "")
            return text
        self.assertEqual([text for text in self.promises if PROMISING.search(rest(text))], [])

    def test_each_trial_has_a_sentence(self):
        self.assertEqual([sentence for sentence in self.known if not any(sentence in text for text in self.promises)], [])
        for path, mark in ELSEWHERE.values():
            self.assertIn(mark, (ROOT / path).read_text())


class Trials(single_host.Case):
    def setUp(self):
        super().setUp()
        self.hosts, self.disks, self.promised = [], {}, set()

    def evidence(self):
        for host in self.hosts:
            yield f"---- {host.address}"
            yield from (line[:600] for line in list(dict.fromkeys(host.transcript))[-12:])
            for log in pathlib.Path(host.path("etc")).glob("*.log"):
                yield from (f"{log.name}: {line[:300]}" for line in log.read_text(errors="replace").splitlines()[-5:])

    # ---- setting up

    def add_host(self, *disks):
        """Each of `disks` names its partitions, such as "disk1 disk2". Without any, the host has one disk in memory."""
        host = single_host.SingleHost(len(self.hosts) + 1, self.directory, {} if disks else {"data": 2048})
        self.hosts.append(host)
        for names in disks:
            disk = BlockDisk(host.path("images", names.split()[0]), *map(host.path, names.split()))
            self.addCleanup(disk.remove)
            self.disks |= dict.fromkeys(names.split(), disk)
        self.addCleanup(host.remove)
        return host

    def begin(self, *disks):
        """One host that serves clients."""
        host = self.add_host(*disks)
        self.data_disks = self.disk_options(host, disks)
        code, _, self.warnings = host.set_up("init", *host.init_options(), *self.data_disks)
        self.assertEqual(code, 0, self.warnings)
        self.start_writers(host)
        return host

    def disk_options(self, host, disks):
        return [word for names in disks for name in names.split() if name != "data" for word in ("--disk", host.path(name))]

    def join(self, zone, *options, disks=()):
        host = self.add_host(*disks)
        options = *options, *self.disk_options(host, disks)
        code, _, errors = host.set_up("join", self.living()[0].must("cluster", "token", "create").strip(), *host.options(zone), *options)
        self.assertEqual(code, 0, errors)
        return host

    def start_writers(self, *hosts):
        self.writers = self.new_writers(*(host.address for host in hosts))

    def new_writers(self, *addresses):
        writers = Writers([(address, join_test.NFS_PORT) for address in addresses], self.tend).start()
        self.addCleanup(writers.stop)
        writers.await_progress()
        return writers

    # ---- the operator

    def living(self):
        return [host for host in self.hosts if host.roles]

    def tend(self):
        """What systemd does."""
        for host in self.living():
            host.restart_failed()

    def await_status(self, what, look, host=None):
        def ask():
            self.tend()
            status = (host or self.living()[0]).ask_status()
            return status and look(status)
        return wait_for(ask, what, 180)

    def await_promise(self, *sentences, host=None):
        def is_promised(status):
            said = " ".join([status["data_reason"], *(each["text"] for each in status["findings"])])
            return all(sentence in said for sentence in sentences) and "unconfirmed" not in said and status
        status = self.await_status(" ".join(sentences), is_promised, host)
        self.promised.update(sentences)
        return status

    def await_command(self, pattern, host=None):
        """The first part of status's next step, or of a finding's, that matches."""
        def find(status):
            steps = [status["next_command"], status["next_hint"], *(each.get(key, "") for each in status["findings"] for key in ("command", "hint"))]
            return next(filter(None, (re.search(pattern, step) for step in steps)), None)
        return self.await_status("status names " + pattern, find, host)[0]

    def await_code(self, code):
        return self.await_status("all groups have " + code, lambda now: {group["code"] for group in now["placement_groups"]} == {code})

    def await_safe(self, *sentences):
        self.await_status("healthy", lambda now: now["whole"] and now["data_safety"] == "safe")
        return self.await_promise(*sentences)

    def replace_host(self, zone, *disks):
        said = self.living()[0].paste(self.await_command(r"openefs cluster replace-host \S+"))
        host = self.add_host(*disks)
        token = re.search(r"(?m)^echo (\S+) \| openefs cluster join", said)[1]
        code, _, errors = host.set_up("join", token, *host.options(zone), *self.disk_options(host, disks))
        self.assertEqual(code, 0, errors)
        self.writers.servers.append((host.address, join_test.NFS_PORT))

    def recover_metadata(self, host):
        host.paste(self.await_command(".*cluster recover.*", host))

    def mirror_disk(self, host):
        def find(status):
            mirror = status["metadata_nodes"][0].get("mirror", {})
            return mirror.get("state") == "following" and pathlib.Path(mirror["directory"]).relative_to(host.directory).parts[0]
        return self.await_status("the mirror follows", find)

    def other_disk(self, host):
        return {"disk1": "disk2", "disk2": "disk1"}[self.mirror_disk(host)]

    # ---- faults

    def cut_power(self, host):
        host.stop(signal.SIGKILL)
        for disk in set(self.disks.values()):
            disk.cut_power()

    def take_away(self, host):
        host.stop(signal.SIGKILL)
        host.roles.clear()
        self.writers.servers = [server for server in self.writers.servers if server[0] != host.address]

    def lose_host(self, host):
        self.take_away(host)
        if "data" in host.disks:
            host.empty("data")

    def replace_disks(self, host, *names):
        """While the host runs."""
        for name in names:
            config, = (path for path in host.configs("openefs-datanode@*") if host.path(name) + "/" in pathlib.Path(path).read_text())
            unit = "openefs-" + pathlib.Path(config).stem.replace("-", "@")
            host.systemctl("stop", unit)
            self.disks[name].replace()
            host.systemctl("start", unit)

    def lose_disk(self, host, name, power_fails):
        """The host runs on for a while with the dead disk, or goes down with it. Then it gets an empty one."""
        self.writers.await_progress()
        disk = self.disks[name]
        has_metadata = host.path("data") in disk.mount_points
        if power_fails:
            self.cut_power(host)
        else:
            disk.fail()
            if has_metadata:
                self.await_status("the cluster is unavailable", lambda now: now["verdict"] == "unavailable")
            else:
                self.writers.await_progress()
                self.assert_nothing_lost()
            host.systemctl("stop", "openefs.target")
        disk.replace()
        host.systemctl("start", "openefs.target")
        if has_metadata:
            self.recover_metadata(host)
        self.assert_serves_all()

    # ---- the verdict

    def assert_nothing_lost(self, writers=None):
        """The front-ends are restarted, so that their caches hide nothing."""
        writers = writers or self.writers
        writers.stop()
        for host in self.living():
            if host.configs("openefs-frontend"):
                host.systemctl("restart", "openefs-frontend")
        self.assertEqual(writers.find_lost(), {}, f"of {len(writers.acknowledged)} files")
        self.assertEqual(writers.errors, [])
        writers.start()

    def assert_serves_all(self):
        self.writers.await_progress()
        self.assert_nothing_lost()


class Quick(Trials):
    """With disks in memory, for which root is not needed."""

    @trial(ANY_DISK)
    def test_the_metadata_disk(self):
        host = self.new_host(data=1024, disk1=1024, disk2=1024).init()
        self.hosts.append(host)
        self.start_writers(host)
        self.await_promise(ANY_DISK)
        self.writers.await_progress()
        host.stop(signal.SIGKILL)
        host.empty("data")
        host.systemctl("start", "openefs.target")
        self.recover_metadata(host)
        self.assert_serves_all()

    @trial(ANY_DISK, NO_SPARE)
    def test_one_of_three_data_disks(self):
        host = self.new_host(data=1024, disk1=1024, disk2=1024, disk3=1024).init()
        self.hosts.append(host)
        self.start_writers(host)
        self.await_code("RS_2_1_ONE_HOST")
        self.await_promise(ANY_DISK)
        host.systemctl("stop", "openefs-datanode@disk2")
        self.await_promise(NO_SPARE)
        self.assert_serves_all()


class OneHost(Trials):
    def lose_each_disk(self, power_fails):
        """Status must promise it anew after each loss."""
        host = self.begin("data", "disk1", "disk2")
        for choose in self.mirror_disk, lambda host: "data", self.other_disk:
            self.await_promise(ANY_DISK)
            self.lose_disk(host, choose(host), power_fails)

    @trial(ANY_DISK)
    def test_each_disk_dies_while_the_host_runs(self):
        self.lose_each_disk(power_fails=False)

    @trial(ANY_DISK)
    def test_each_disk_dies_in_a_power_cut(self):
        self.lose_each_disk(power_fails=True)

    @trial(ANY_DISK, NEEDS_KEY)
    def test_the_system_disk_dies_with_the_root_key(self):
        host = self.begin("data", "disk1", "disk2")
        self.await_promise(ANY_DISK, NEEDS_KEY)
        pathlib.Path(self.directory, "passphrase").write_text("a long passphrase\n")
        backup = [os.path.join(self.directory, "keys"), "--passphrase-file", os.path.join(self.directory, "passphrase")]
        host.must("cluster", "backup-keys", *backup)
        self.await_status("the key is safe", lambda now: now["data_reason"].endswith(ANY_DISK))
        self.cut_power(host)
        host.roles.clear()
        self.disks["data"].replace()
        shutil.rmtree(host.path("etc"))
        os.mkdir(host.path("etc"))
        host.execute(["cluster", "restore-keys", *backup, "--output", host.path("etc/root-key")])
        init = ["init", *host.init_options(), *self.data_disks, "--keep-root-key"]
        host.follow("\n".join(host.set_up(*init)[2]))
        code, _, errors = host.set_up(*init)
        self.assertEqual(code, 0, errors)
        self.assert_serves_all()

    @trial(METADATA_DISK)
    def test_the_metadata_disk_beside_one_data_disk(self):
        host = self.begin("data", "disk1")
        for power_fails in False, True:
            self.await_promise(METADATA_DISK)
            self.lose_disk(host, "data", power_fails)

    @trial(ANY_DISK, METADATA_DISK)
    def test_the_metadata_disk_dies_after_that_of_the_mirror(self):
        host = self.begin("data", "disk1", "disk2")
        self.await_promise(ANY_DISK)
        name = self.mirror_disk(host)
        self.disks[name].fail()
        self.await_promise(METADATA_DISK)
        self.writers.await_progress()
        host.stop(signal.SIGKILL)
        self.disks[name].unmount()
        host.stopped.update(host.configs("openefs-datanode@" + name))  # its unit waits for the mount
        self.disks["data"].replace()
        command = self.await_command(".*cluster recover.*")
        self.assertIn("add --force", host.paste(command), "the dead disk could have had a newer mirror")
        host.paste(command + " --force")
        self.assert_serves_all()

    @trial(DATA_DISK)
    def test_each_data_disk_without_a_mirror(self):
        host = self.begin("data", "disk1", "disk2")
        name = self.mirror_disk(host)
        host.systemctl("stop", "openefs-metadata")
        config = pathlib.Path(host.path("etc/metadata.yaml"))
        config.write_text(re.sub(r"(?m)^mirror_dir:.*\n", "", config.read_text()))
        shutil.rmtree(host.path(name, "openefs/metadata-mirror"))
        host.systemctl("start", "openefs-metadata")
        for name, power_fails in ("disk1", False), ("disk2", True):
            self.await_promise(DATA_DISK)
            self.lose_disk(host, name, power_fails)

    @trial(ANY_DISK)
    def test_a_disk_dies_as_soon_as_the_other_has_caught_up(self):
        host = self.begin("data", "disk1", "disk2")
        self.await_promise(ANY_DISK)
        host.systemctl("stop", "openefs-datanode@disk2")
        self.await_promise(METADATA_DISK)
        self.writers.await_progress(100)
        host.systemctl("start", "openefs-datanode@disk2")
        self.await_promise(ANY_DISK)
        self.disks["disk1"].fail()
        self.assert_serves_all()

    @trial(NO_DISK)
    def test_a_power_cut_with_only_one_disk(self):
        host = self.begin("data")
        self.await_promise(NO_DISK)
        self.cut_power(host)
        host.systemctl("start", "openefs.target")
        self.assert_serves_all()


class OlderImages(Trials):
    """One disk goes back to an image, which is a loss of all that it has got since. Once status promises it again, the disk with the
    other copy dies."""

    def go_back(self, choose, then_lose, is_running):
        host = self.begin("data", "disk1", "disk2")
        self.await_promise(ANY_DISK)
        name = choose(host)
        if not is_running:
            host.systemctl("stop", "openefs.target")
        self.disks[name].take_image()
        host.systemctl("start", "openefs.target")
        self.writers.await_progress(50)
        self.await_promise(ANY_DISK)
        if is_running:
            self.cut_power(host)
        else:
            host.systemctl("stop", "openefs.target")
        self.disks[name].restore_image()
        host.systemctl("start", "openefs.target")
        if name == "data":
            self.serve_or_recover(host)
        self.assert_serves_all()
        for lost in then_lose(host, name):
            self.await_promise(ANY_DISK)
            self.lose_disk(host, lost, power_fails=True)

    def serve_or_recover(self, host):
        status = self.await_status("it serves, or names the way", lambda now: (now["serving"] or "cluster recover" in now["next_command"]) and now)
        if not status["serving"]:
            host.paste(status["next_command"])

    def go_back_on_data_disk(self, choose, is_running):
        self.go_back(choose, lambda host, name: [{"disk1": "disk2", "disk2": "disk1"}[name], "data"], is_running)

    @trial(ANY_DISK)
    def test_the_metadata_disk_of_a_stopped_host(self):
        self.go_back(lambda host: "data", lambda host, name: [self.mirror_disk(host)], is_running=False)

    @trial(ANY_DISK)
    def test_the_metadata_disk_of_a_running_host(self):
        self.go_back(lambda host: "data", lambda host, name: [self.mirror_disk(host)], is_running=True)

    @trial(ANY_DISK)
    def test_the_disk_of_the_mirror_of_a_stopped_host(self):
        self.go_back_on_data_disk(self.mirror_disk, is_running=False)

    @trial(ANY_DISK)
    def test_the_disk_of_the_mirror_of_a_running_host(self):
        self.go_back_on_data_disk(self.mirror_disk, is_running=True)

    @trial(ANY_DISK)
    def test_the_other_data_disk_of_a_stopped_host(self):
        self.go_back_on_data_disk(self.other_disk, is_running=False)

    @trial(ANY_DISK)
    def test_the_other_data_disk_of_a_running_host(self):
        self.go_back_on_data_disk(self.other_disk, is_running=True)


class PartsOfDisks(Trials):
    def assert_one_disk(self, host):
        self.assertIn("is on the same disk as", "\n".join(self.warnings))
        self.mirror_disk(host)
        self.assertIn("so they count as one", str(self.await_promise(NO_DISK)["findings"]))
        self.assertIn("is on the same disk as", host.execute(
            ["backup", "set-store", host.path("backups/openefs"), "--recovery-key", host.path("recovery-key")]))
        self.await_status("the backups' disk", lambda now: "The backups are on the same disk" in str(now["findings"]))

    def begin_on_directories(self, host):
        disks = [word for name in ("disk1", "disk2") for word in ("--disk", host.path(name))]
        code, _, self.warnings = host.set_up("init", *host.init_options(), *disks)
        self.assertEqual(code, 0, self.warnings)
        return host

    @trial(NO_DISK)
    def test_partitions_of_one_disk(self):
        self.assert_one_disk(self.begin_on_directories(self.add_host("data disk1 disk2 backups")))

    @trial(NO_DISK)
    def test_loop_devices_on_one_disk(self):
        host = self.add_host("files")
        for name in "data", "disk1", "disk2", "backups":
            self.mount_image(host.path("files", name), host.path(name), "mkfs.ext4", "-qF", "-J", "size=16", "-E", "lazy_itable_init=1")
        self.addCleanup(host.stop, signal.SIGKILL)
        self.assert_one_disk(self.begin_on_directories(host))

    @trial(NO_DISK)
    def test_subvolumes_of_one_btrfs(self):
        host = self.add_host("files")
        self.mount_image(host.path("files/btrfs"), host.path("pool"), "mkfs.btrfs", "-q")
        for name in "data", "disk1", "disk2", "backups":
            run("btrfs", "subvolume", "create", host.path("pool", name))
            run("mount", "--bind", "-o", "X-mount.mkdir", host.path("pool", name), host.path(name))
            self.addCleanup(run, "umount", "--lazy", host.path(name))
        self.addCleanup(host.stop, signal.SIGKILL)
        self.assert_one_disk(self.begin_on_directories(host))

    def mount_image(self, image, path, *make):
        run("truncate", "--size=1500M", image)
        run(*make, image)
        run("mount", "-o", "loop,X-mount.mkdir", image, path)
        self.addCleanup(run, "umount", "--lazy", path)

    @trial(ANY_DISK)
    def test_a_disk_dies_with_two_data_nodes(self):
        host = self.begin("data", "disk1 disk2", "disk3")
        self.await_promise(ANY_DISK)
        self.lose_disk(host, "disk1", power_fails=False)

    @trial(ANY_DISK)
    def test_a_disk_dies_with_the_metadata_and_a_data_node(self):
        host = self.begin("data disk1", "disk2")
        self.await_promise(ANY_DISK)
        self.lose_disk(host, "data", power_fails=True)


class SeveralHosts(Trials):
    def grow(self):
        self.begin()
        for zone in "az-b", "az-c":
            self.writers.servers.append((self.join(zone).address, join_test.NFS_PORT))
        return self.hosts

    @trial(ANY_DISK)
    def test_the_metadata_disk_beside_a_standby(self):
        host = self.begin("data", "disk1", "disk2")
        self.join("az-b")
        self.await_promise(ANY_DISK, "The other hosts store no file data")
        self.lose_disk(host, "data", power_fails=False)

    @trial(ANY_DISK)
    def test_the_second_of_two_hosts(self):
        self.begin("data", "disk1", "disk2")
        second = self.join("az-b")
        self.await_promise(ANY_DISK, "The other hosts store no file data")
        self.lose_host(second)
        self.assert_serves_all()

    @trial(SPREADING)
    def test_a_new_host_while_the_data_spreads(self):
        self.begin()
        self.writers.await_progress(200)
        second = self.join("az-b")
        self.join("az-c")
        self.await_promise(SPREADING)
        self.lose_host(second)
        self.assert_serves_all()
        self.replace_host("az-b")
        self.await_safe(FULL)
        self.lose_host(self.hosts[0])
        self.assert_serves_all()

    @trial(FULL)
    def test_the_first_host_as_soon_as_the_data_has_spread(self):
        first, _, _ = self.grow()
        self.await_status("safe", lambda now: now["data_safety"] == "safe")
        self.await_promise(FULL)
        self.lose_host(first)
        self.assert_serves_all()
        self.replace_host("az-a")
        self.await_safe(FULL)
        self.lose_host(self.hosts[1])
        self.assert_serves_all()

    @trial(FULL, REDUCED)
    def test_another_host_while_redundancy_is_reduced(self):
        first, second, third = self.grow()
        self.await_safe(FULL)
        self.lose_host(first)
        self.writers.await_progress()
        self.await_promise(REDUCED)
        self.lose_host(second)
        command = self.await_command("openefs cluster recover$")
        third.paste(f"systemctl stop openefs-metadata && {command} && systemctl start openefs-metadata")
        self.assert_nothing_lost()

    @trial(FULL, ONE_ZONE)
    def test_one_zone_loses_a_host_and_then_its_zone(self):
        first, _, _ = self.grow()
        neighbour = self.join("az-a", "--roles", "datanode")
        made = json.loads(first.must("fs", "create", "local", "--zone", "az-a", "--json"))
        local = self.new_writers(made["MountTargets"][0]["IpAddress"])
        self.await_safe(FULL, ONE_ZONE)
        first.systemctl("stop", "openefs-datanode@disk1")  # the host's front-end has the zone's only mount target
        shutil.rmtree(first.path("data/datanode-disk1"))
        self.assert_nothing_lost(local)
        local.stop()
        for host in first, neighbour:
            self.lose_host(host)
        self.assert_serves_all()

    @trial(NARROW_POOL)
    def test_the_host_with_the_only_cold_disks(self):
        first = self.begin()
        first.must("fs", "update", first.status()["file_systems"][0], "--ia-after", "30")
        self.await_status("a cold pool", lambda now: "ia" in {group["pool"] for group in now["placement_groups"]})
        for zone in "az-b", "az-c":
            self.writers.servers.append((self.join(zone, "--class", "standard").address, join_test.NFS_PORT))
        self.await_status("only the cold pool is named", lambda now: not re.search("Spreading|Pool standard|one host", str(now["findings"])))
        self.await_promise("Pool ia " + NARROW_POOL, NARROW_POOL)
        self.lose_host(first)
        self.assert_serves_all()


def numbered(prefix, count):
    return [f"{prefix}{number}" for number in range(1, count + 1)]


def chosen(pairs):
    pairs, count = list(pairs), os.environ.get("OPENEFS_PAIRS")
    return random.Random(os.environ.get("OPENEFS_SEED", "1")).sample(pairs, int(count)) if count else pairs


class CodedTrials(Trials):
    """Where a host has several fragments of a blob."""

    def add_host(self, *disks):
        """Each data node with a loopback address would count as a host. This address exists only in the test's namespace."""
        host = super().add_host(*disks)
        host.address = host.address.replace("127.", "10.", 1)
        run("ip", "address", "replace", host.address + "/16", "dev", "lo")
        return host

    def begin_three_hosts(self, disks, code, first_disks=("data",)):
        """The hosts have the disks a1, a2, ..., b1, ... and c1, ..."""
        own = [*first_disks, *(name for name in numbered("a", disks) if name not in " ".join(first_disks))]
        first = self.add_host(*own)
        failed, _, errors = first.set_up("init", *first.options("az-a"), *self.disk_options(first, own))
        self.assertEqual(failed, 0, errors)
        for zone in "bc":
            self.join("az-" + zone, disks=["data", *numbered(zone, disks)])
        self.start_writers(*self.hosts)
        self.await_code(code)
        return dict(zip("abc", self.hosts))

    def assert_disk_bytes(self, most):
        """Prints the bytes of the data nodes' files for each byte of incompressible files. The zeros that they preallocate do not count."""
        def stored():
            stores = [store for host in self.hosts for store in pathlib.Path(host.directory).glob("*/openefs")]
            files = [path for store in stores for path in store.rglob("*") if "metadata-mirror" not in path.parts and path.is_file()]
            return sum(len(path.read_bytes().rstrip(b"\0")) for path in files)
        self.writers.stop()
        before, files = stored(), dict.fromkeys(numbered("large", 256), 1 << 20)
        with unittest.mock.patch.object(nfs.Client, "io_bytes", 1 << 20):
            self.assertEqual(self.hosts[0].write(self.hosts[0].address, files), {nfs.OK})
        self.await_status("nothing is missing", lambda now: now["whole"])
        ratio = (stored() - before) / sum(files.values())
        print(f"{ratio:.3f} bytes on the disks for each byte of a file")
        self.assertLess(ratio, most)


class CodedHost(CodedTrials):
    @trial(ANY_DISK, NO_SPARE)
    def test_each_of_three_disks(self):
        host = self.begin("data", *numbered("disk", 3))
        self.await_code("RS_2_1_ONE_HOST")
        for name in numbered("disk", 3):
            self.await_promise(ANY_DISK)
            self.disks[name].fail()
            self.await_promise(NO_SPARE)
            self.assert_serves_all()
            self.replace_disks(host, name)
        for name in "data", *numbered("disk", 3):
            self.await_promise(ANY_DISK)
            self.lose_disk(host, name, power_fails=True)

    @trial(ANY_DISK)
    def test_a_fourth_disk_takes_over(self):
        host = self.begin("data", *numbered("disk", 4))
        self.await_code("RS_2_1_ONE_HOST")
        host.must("cluster", "set", "--rebuild-after", "10s")
        self.await_promise(ANY_DISK)
        self.disks["disk1"].fail()
        self.await_status("it has no slots", lambda now: now["data_nodes"][0]["places"] == 0)
        self.await_promise(ANY_DISK)
        self.disks["disk2"].fail()
        self.assert_serves_all()

    @trial(TWO_DISKS, NO_SPARE)
    def test_each_pair_of_six_disks(self):
        host = self.begin("data", *numbered("disk", 6))
        self.await_code("RS_4_2_ONE_HOST")
        for pair in chosen(itertools.combinations(numbered("disk", 6), 2)):
            self.await_promise(TWO_DISKS)
            for name in pair:
                self.disks[name].fail()
            self.await_promise(NO_SPARE)
            self.assert_serves_all()
            self.replace_disks(host, *pair)
        self.await_promise(TWO_DISKS)
        self.lose_disk(host, "data", power_fails=False)

    @trial(ANY_DISK)
    def test_six_disks_of_which_one_has_the_metadata(self):
        host = self.begin("data disk1", *numbered("disk", 6)[1:])
        self.await_code("RS_4_2_ONE_HOST")
        self.await_promise(ANY_DISK)
        self.lose_disk(host, "data", power_fails=True)

    def test_the_space_of_six_disks(self):
        self.begin("data", *numbered("disk", 6))
        self.assert_disk_bytes(1.55)


class CodedHosts(CodedTrials):
    def lose_each_host_with_each_disk(self, disks, code):
        hosts = self.begin_three_hosts(disks, code)
        for host, name in chosen((hosts[zone], name) for zone, other in itertools.permutations(hosts, 2) for name in numbered(other, disks)):
            self.await_safe(HOST_AND_DISK, WRITES_WAIT)
            self.take_away(host)
            self.writers.await_progress()
            self.await_promise(ONLY_DISK, WRITES_NEED_DISKS)
            self.disks[name].fail()
            self.assert_nothing_lost()
            self.replace_disks(hosts[name[0]], name)
            self.writers.await_progress()
            host.systemctl("start", "openefs.target")
            self.writers.servers.append((host.address, join_test.NFS_PORT))

    @trial(HOST_AND_DISK, ONLY_DISK, WRITES_WAIT, WRITES_NEED_DISKS)
    def test_each_host_with_each_of_four_disks(self):
        self.lose_each_host_with_each_disk(2, "RS_3_3")

    @trial(HOST_AND_DISK, ONLY_DISK, WRITES_WAIT, WRITES_NEED_DISKS)
    def test_each_host_with_each_of_six_disks(self):
        self.lose_each_host_with_each_disk(3, "RS_5_4")

    @trial(HOST_AND_DISK, REDUCED, WRITES_NEED_HOSTS)
    def test_a_disk_and_then_a_host(self):
        hosts = self.begin_three_hosts(2, "RS_3_3")
        self.await_safe(HOST_AND_DISK)
        self.assertIn("one more failed disk makes large writes wait", hosts["a"].must("cluster", "maintenance", "check", hosts["c"].address))
        self.disks["b1"].fail()
        self.writers.await_progress()
        self.await_promise(REDUCED, WRITES_NEED_HOSTS)
        code, said, _ = hosts["a"].run("cluster", "maintenance", "check", hosts["c"].address)
        self.assertEqual((code, "would have no redundancy left" in said), (2, True), said)
        self.lose_host(hosts["c"])
        self.assert_nothing_lost()
        self.replace_disks(hosts["b"], "b1")
        self.writers.await_progress()
        self.replace_host("az-c", "data", "d1", "d2")
        self.await_safe(HOST_AND_DISK)
        self.lose_host(hosts["a"])
        self.assert_serves_all()

    @trial(HOST)
    def test_a_host_where_the_metadata_shares_a_data_disk(self):
        hosts = self.begin_three_hosts(2, "RS_3_3", first_disks=["data a1"])
        self.await_safe(HOST)
        self.lose_host(hosts["b"])
        self.assert_serves_all()

    def test_the_space_of_two_disks_each(self):
        self.begin_three_hosts(2, "RS_3_3")
        self.assert_disk_bytes(2.05)


class CodedGrowth(CodedTrials):
    def add_disks(self, host, zone, *names):
        for name in names:
            self.disks[name] = BlockDisk(host.path("images", name), host.path(name))
            self.addCleanup(self.disks[name].remove)
        self.addCleanup(host.stop, signal.SIGKILL)
        token = self.living()[0].must("cluster", "token", "create").strip()
        code, _, errors = host.set_up("join", token, *host.options(zone), *self.disk_options(host, names))
        self.assertEqual(code, 0, errors)

    def widen(self, host, code, sentence, *then_lost):
        host.paste(self.await_command("openefs cluster widen"))
        self.await_code(code)
        self.await_promise(sentence)
        for name in then_lost:
            self.disks[name].fail()
        self.assert_serves_all()
        self.replace_disks(host, *then_lost)
        self.await_promise(sentence)

    def grow_and_lose_first_host(self, disks, code, sentence):
        self.writers.await_progress(100)
        for zone in "bc":
            self.writers.servers.append((self.join("az-" + zone, disks=["data", *numbered(zone, disks)]).address, join_test.NFS_PORT))
        self.await_status("safe", lambda now: now["data_safety"] == "safe")
        self.await_promise(sentence)
        self.lose_host(self.hosts[0])
        self.assert_serves_all()
        self.await_code(code)

    @trial(FULL)
    def test_six_disks_and_two_hosts_with_one(self):
        self.begin("data", *numbered("disk", 6))
        self.grow_and_lose_first_host(1, "RS_1_2", FULL)

    @trial(ANY_DISK, MORE_FAILURES, TWO_DISKS, HOST_AND_DISK)
    def test_from_two_disks_to_three_hosts_with_two(self):
        host = self.begin("data", "disk1", "disk2")
        self.add_disks(host, "az-a", "disk3")
        self.widen(host, "RS_2_1_ONE_HOST", ANY_DISK, "disk1")
        self.add_disks(host, "az-a", "disk4", "disk5", "disk6")
        self.await_promise(MORE_FAILURES)
        self.widen(host, "RS_4_2_ONE_HOST", TWO_DISKS, "disk2", "disk4")
        self.grow_and_lose_first_host(2, "RS_3_3", HOST_AND_DISK)


if __name__ == "__main__":
    single_host.main()
