#!/usr/bin/env python3
"""`openefs mount` and its relay against `openefs dev`, up to mount(2). tests/guest/faults/tunnel.sh has a real client.

usage: tunnel_test.py OPENEFS_BINARY
"""

import contextlib
import json
import os
import pathlib
import re
import signal
import struct
import subprocess
import sys
import tempfile
import unittest

import dev
import nfs
import nfs_client

ACCESS = 13
MOUNT_ONLY = {"Statement": {"Effect": "Allow", "Resource": "*", "Action": ["openefs:ClientTunnel", "elasticfilesystem:Client*"]}}


class Kernel(nfs.Client):
    """Comes from a privileged port, as Linux does."""

    def __init__(self, entrance):
        self.entrance = entrance
        self.connect()
        self.create_session()

    def connect(self):
        self.use(nfs_client.connect_privileged(self.entrance, dev.PATIENCE_S))


def ports_of_relay():
    """The source ports of the established connections to a tunnel port."""
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return {int(row[1][-4:], 16) for row in rows if int(row[2][-4:], 16) == 2050 and row[3] == "01"}


class TunnelCase(unittest.TestCase):
    options = ()

    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev("--tunnel-port", "2050", *cls.options)
        cls.addClassCleanup(cls.dev.stop)
        cls.efs = cls.dev.client("efs")
        cls.addClassCleanup(cls.efs.close)
        cls.id = cls.efs.create_file_system()["FileSystemId"]
        cls.await_available(cls.id)
        cls.policy = pathlib.Path(cls.dev.directory, "policy.json")
        cls.policy.write_text(json.dumps(MOUNT_ONLY))
        cls.authority = cls.dev.run("fs", "ca").stdout

    @classmethod
    def await_available(cls, file_system):
        dev.wait(lambda: cls.efs.describe_file_systems(FileSystemId=file_system)["FileSystems"][0]["LifeCycleState"] == "available")

    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="openefs-tunnel-")))
        self.addCleanup(self.kill_relay)
        self.config = self.directory / "mount.yaml"
        self.configure("front_ends: [{address: 127.0.1.1, az: az-a}, 127.0.2.1]\naz: az-a\n")
        (self.directory / "ca.pem").write_text(self.authority)
        self.key = self.sign_as("host", "--policy", str(self.policy))

    def configure(self, text):
        self.config.write_text("\ufeff" + text + "ca: ca.pem\ncredentials: key\nstate_dir: state\n", newline="\r\n")

    def sign_as(self, *arguments):
        text = self.dev.run("access", "create", *arguments).stdout
        (self.directory / "key").write_text(text)
        return re.search(r"KEY_ID=(\w+)", text)[1]

    def kill_relay(self):
        lock = self.directory / "state" / "lock"
        if lock.exists() and lock.read_text():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(lock.read_text()), signal.SIGKILL)
            subprocess.run(["flock", lock, "truncate", "--size=0", lock], check=True)

    def mount(self, source, options="defaults"):
        """With the arguments that mount(8) gives to a helper."""
        return subprocess.run([dev.OPENEFS, "mount", source, self.directory, "-f", "-n", "-v", "-o", f"rw,config={self.config},{options}"],
                              capture_output=True, text=True, timeout=dev.PATIENCE_S, check=False)

    def entrance(self, source, options="defaults"):
        mounted = self.mount(source, options)
        self.assertEqual((mounted.returncode, mounted.stderr), (0, ""))
        address, port = re.search(r",addr=([0-9.]+),port=(\d+)", mounted.stdout).groups()
        return address, int(port)

    def assert_refused(self, source, reason, options="defaults"):
        mounted = self.mount(source, options)
        self.assertEqual((mounted.returncode, len(mounted.stderr.splitlines())), (1, 1), mounted.stderr)
        self.assertIn(reason, mounted.stderr)


class DeletionTest(TunnelCase):
    options = "--lease-seconds", "5"

    def create(self, *options):
        return self.dev.run("fs", "create", "--quiet", *options).stdout.strip()

    def assert_in_use(self, file_system):
        """Returns the command that the refusal names."""
        self.assertRaisesRegex(self.efs.exceptions.FileSystemInUse, "is mounted", self.efs.delete_file_system, FileSystemId=file_system)
        refused = self.dev.run("fs", "delete", file_system, "--yes")
        self.assertEqual(refused.returncode, 1)
        return re.search(r"is mounted.*`openefs (.*)`", refused.stderr)[1].split()

    def test_a_mounted_file_system_is_deleted_only_after_its_unmount(self):
        for options in [], ["--max-io", "--shards", "4"]:
            volume = self.create("--no-mount-targets", *options)
            with Kernel(self.entrance(volume)) as client:
                self.assertEqual(client.write(b"file", b"data"), nfs.OK)
                self.assert_in_use(volume)
                self.assertEqual(client.read(b"file", 4), b"data")
                client.must(nfs.u32(44) + client.session)  # DESTROY_SESSION
                client.must(nfs.u32(57) + client.client[:8])  # DESTROY_CLIENTID
            self.efs.delete_file_system(FileSystemId=volume)

    def test_a_client_of_nfs_4_0_counts(self):
        volume = self.create("--no-mount-targets")
        client = Kernel.__new__(Kernel)
        client.entrance, client.minor_version = self.entrance(volume), 0
        with client:
            callback = nfs.u32(0) + nfs.opaque(b"tcp") + nfs.opaque(b"0.0.0.0.0.0") + nfs.u32(0)
            made = client.must(nfs.u32(35) + bytes(8) + nfs.opaque(b"host") + callback)  # SETCLIENTID
            client.must(nfs.u32(36) + made[8:24])  # SETCLIENTID_CONFIRM
            self.assert_in_use(volume)

    def test_a_dead_client_counts_until_its_lease_expires(self):
        volume, other = self.create("--no-mount-targets"), self.create("--no-mount-targets")
        with Kernel(self.entrance(other)):
            self.dev.run(*self.assert_in_use(other)).check_returncode()
        with Kernel(self.entrance(volume)) as client:  # whose connection stays open
            self.assertEqual(client.write(b"file", b"data"), nfs.OK)
            self.assert_in_use(volume)
            dev.wait(lambda: self.dev.run("fs", "delete", volume).returncode == 0)

    def test_deleting_the_mount_targets_ends_only_their_mounts(self):
        """As `terraform destroy` does, which repeats no refused deletion."""
        for has_tunnel in False, True:
            file_system = self.create()
            targets = self.efs.describe_mount_targets(FileSystemId=file_system)["MountTargets"]
            with nfs.Client(targets[0]["IpAddress"], self.dev.nfs_port) as client, contextlib.ExitStack() as tunnels:
                self.assertEqual(client.write(b"file", b"data"), nfs.OK)
                if has_tunnel:
                    tunnels.enter_context(Kernel(self.entrance(file_system)))
                for target in targets:
                    self.efs.delete_mount_target(MountTargetId=target["MountTargetId"])
                if has_tunnel:
                    self.assertRaises(self.efs.exceptions.FileSystemInUse, self.efs.delete_file_system, FileSystemId=file_system)
                else:
                    self.efs.delete_file_system(FileSystemId=file_system)


class TunnelTest(TunnelCase):
    def test_a_session_outlives_the_relay_and_ends_with_its_key(self):
        entrance = self.entrance(self.id + ":/")
        self.assertEqual(self.entrance(self.id), entrance)
        with Kernel(entrance) as client:
            self.assertEqual(client.write(b"file", b"data"), nfs.OK)
            self.kill_relay()
            client.__exit__()
            self.assertEqual(self.entrance(self.id), entrance)
            client.connect()
            self.assertEqual(client.read(b"file", 4), b"data")
            self.dev.run("access", "delete", self.key).check_returncode()
            dev.wait(lambda: client.look() == ACCESS)
        self.assert_refused(self.id, "there is no access key " + self.key)

    def test_a_connection_that_alone_is_lost_is_closed(self):
        """As when a NAT forgets it: probes go on, and a new connection works."""
        entrance = self.entrance(self.id)
        dev.wait(lambda: len(ports_of_relay()) == 2)  # the probes
        probes = ports_of_relay()
        with Kernel(entrance) as waiting, Kernel(entrance) as sending:
            # The rule for local addresses must come after those that drop the front-end's packets.
            rules = ["add pref 100 lookup local", "delete pref 0",
                     *(f"add pref 50 ipproto tcp sport 2050 dport {port} blackhole" for port in ports_of_relay() - probes)]
            subprocess.run(["ip", "-batch", "-"], input="".join(f"rule {rule}\n" for rule in rules), text=True, check=True)
            sending.connection.sendall(b"\x80")
            for client in (waiting, sending):
                self.assertEqual(client.answers.read(), b"")
                client.__exit__()
                client.connect()
                self.assertEqual(client.look(), nfs.OK)

    def test_only_root_reaches_the_relay(self):
        entrance = self.entrance(self.id)
        with self.assertRaises((ConnectionError, struct.error)):
            nfs.UserClient(*entrance)
        self.assertEqual((self.directory / "state" / "socket").stat().st_mode & 0o777, 0o600)

    def test_another_account_and_a_key_without_the_action_are_refused(self):
        self.sign_as("stranger", "--account", "111122223333")
        self.assert_refused(self.id, f"account 111122223333 has no available file system {self.id}")
        policy = self.directory / "policy.json"
        policy.write_text(json.dumps({"Statement": {"Effect": "Allow", "Resource": "*", "Action": "elasticfilesystem:*"}}))
        self.sign_as("admin", "--policy", str(policy))
        self.assert_refused(self.id, "openefs:ClientTunnel: no statement allows it")

    def test_an_access_point_is_another_tunnel(self):
        point = self.efs.create_access_point(FileSystemId=self.id, RootDirectory={
            "Path": "/app", "CreationInfo": {"OwnerUid": 0, "OwnerGid": 0, "Permissions": "755"}})["AccessPointId"]
        with Kernel(self.entrance(self.id, "accesspoint=" + point)) as confined, Kernel(self.entrance(self.id)) as whole:
            self.assertEqual(confined.write(b"file", b"mine"), nfs.OK)
            self.assertEqual(whole.read(b"app/file", 4), b"mine")

    def test_max_io_until_it_is_deleted(self):
        sharded = self.efs.create_file_system(PerformanceMode="maxIO")["FileSystemId"]
        self.await_available(sharded)
        with Kernel(self.entrance(sharded)) as client:
            for name in (b"a", b"b", b"c", b"d"):
                self.assertEqual((client.mkdir(name), client.write(name + b"/file", name * 4)), (nfs.OK, nfs.OK))
                self.assertEqual(client.read(name + b"/file", 4), name * 4)
            self.dev.run("fs", "delete", sharded, "--mounted").check_returncode()
            self.assertEqual(client.answers.read(), b"")
        self.assert_refused(sharded, "has no available file system")

    def test_mistakes_are_named(self):
        self.assert_refused("web:/", '"web" is not a file system\'s id')
        self.assert_refused(self.id + ":home", "must begin with /")
        self.assert_refused(self.id, "remove the mount option noresvport", "noresvport")
        self.assert_refused(self.id, "accesspoint= needs an id", "accesspoint=")
        for text, reason in [("", "front_ends: missing"), ("front_ends: [a]\nzone: b\n", "mount.yaml:2: zone: unknown key"),
                             ("front_ends: ['a:b']\n", "mount.yaml:1: front_ends: must be HOST or HOST:PORT"),
                             ("front_ends: [127.0.0.1:2051]\n", "127.0.0.1:2051: Connection refused"),
                             (f"front_ends: [127.0.0.1:{self.dev.nfs_port}]\n", "it is not a tunnel port"),
                             ("front_ends: [127.0.0.1]\nregion: eu-west-1\n", "check the CA and the region")]:
            self.configure(text)
            self.assert_refused(self.id, reason)


if __name__ == "__main__":
    if "OPENEFS_OWN_NETWORK" not in os.environ:
        UNSHARE = ["unshare", "-n" if os.geteuid() == 0 else "-Urn"]
        if subprocess.run([*UNSHARE, "true"], check=False).returncode != 0:
            dev.skip("network namespaces are not permitted")
        os.environ.update(OPENEFS_OWN_NETWORK="1", PATH=os.environ["PATH"] + ":/usr/sbin:/sbin")
        os.execvp("unshare", [*UNSHARE, "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-B", *sys.argv])
    dev.run_tests()
