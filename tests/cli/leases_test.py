#!/usr/bin/env python3
"""What a front-end serves under leases obeys policies, keys, access points and copies, on `openefs dev`.

usage: leases_test.py OPENEFS_BINARY
"""

import json
import re
import time
import unittest
import urllib.request

import dev
from nfs import DELAY, u32
from ports import free_port
from nfs_client import ACCESS, ANONYMOUS, NOENT, Client, Refused, mode_attribute, putfh, status_of, text

PUBLISHED_S = 0.3  # a front-end publishes these metrics four times a second


class LeasesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.metrics = f"127.0.0.1:{free_port()}"
        cls.dev = dev.Dev(metrics=cls.metrics)
        cls.addClassCleanup(cls.dev.stop)
        cls.efs = cls.dev.client("efs")

    def must(self, *command):
        done = self.dev.run(*command)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def metric(self, series):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{self.metrics}/metrics") as page:
            return float(re.search(rf"^{re.escape(series)} (\S+)", page.read().decode(), re.MULTILINE)[1])

    def create(self, name, *options):
        """The id, and clients of two front-ends."""
        made = json.loads(self.must("fs", "create", name, *options, "--json"))
        return made["FileSystemId"], *(Client((each["IpAddress"], self.dev.nfs_port)) for each in made["MountTargets"][:2])

    def warm(self, request, *arguments):
        """Repeats a request until the front-end answers it alone."""
        series = 'openefs_nfs_lease_reads_total{source="cache"}'

        def hits():
            time.sleep(PUBLISHED_S)
            before = self.metric(series)
            for _ in range(10):
                status_of(request, *arguments)
            time.sleep(PUBLISHED_S)
            return self.metric(series) >= before + 8
        dev.wait(hits)

    def test_policies_and_access_points(self):
        fs, admin, _ = self.create("shared")
        root = admin.mount()
        home = admin.mkdir(root, "home")
        secret = admin.put(home, "secret", b"of root", 0o600)
        point = self.efs.create_access_point(FileSystemId=fs, PosixUser={"Uid": 1001, "Gid": 1001}, RootDirectory={"Path": "/home"})
        zones = {each["IpAddress"]: each["AvailabilityZoneName"] for each in self.efs.describe_mount_targets(FileSystemId=fs)["MountTargets"]}
        made = self.must("mount-target", "create", fs, "--access-point", point["AccessPointId"], "--zone", zones[admin.server[0]], "--json")
        address, = set(re.findall(r'"IpAddress": ?"([^"]+)"', made)) - set(zones)
        guest = Client((address, self.dev.nfs_port))  # at the same front-end
        self.warm(admin.mount, "/home/secret")
        self.warm(admin.read, secret)
        self.assertEqual(status_of(guest.mount, "/home"), NOENT)
        self.warm(guest.mount, "/secret")
        self.assertEqual(status_of(guest.read, guest.mount("/secret")), ACCESS)

        def allow(*actions, **condition):
            statement = {"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": [f"elasticfilesystem:{each}" for each in actions]}
            self.efs.put_file_system_policy(FileSystemId=fs, BypassPolicyLockoutSafetyCheck=True,
                                            Policy=json.dumps({"Statement": [statement | condition]}))
        self.assertEqual(admin.read(secret), b"of root")
        allow("ClientMount")  # root is squashed
        dev.wait(lambda: status_of(admin.read, secret) == ACCESS)
        self.warm(admin.names, home)
        allow("ClientMount", Condition={"Bool": {"aws:SecureTransport": "true"}})
        dev.wait(lambda: status_of(admin.names, home) == ACCESS)

    def test_a_busy_session_is_renewed_in_the_background(self):
        _, client, _ = self.create("busy")
        file = client.put(client.mount(), "file", b"bytes")
        self.warm(client.read, file)

        def read_for(seconds):
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                client.read(file)
            return self.metric('openefs_nfs_lease_reads_total{source="leader"}')
        dev.wait(lambda: read_for(PUBLISHED_S) == read_for(1 + 2 * PUBLISHED_S))

    def test_a_disabled_key(self):
        kms = self.dev.client("kms")
        key = kms.create_key()["KeyMetadata"]["KeyId"]
        _, client, _ = self.create("encrypted", "--kms-key", key)
        file = client.put(client.mount(), "small", b"inline")
        self.warm(client.read, file)

        def read_once():
            return client.request(putfh(file), u32(25) + ANONYMOUS + u32(0, 0, 1 << 17))[0]
        kms.disable_key(KeyId=key)
        dev.wait(lambda: read_once() == DELAY)
        self.assertEqual({read_once() for _ in range(20)}, {DELAY})
        kms.enable_key(KeyId=key)
        self.assertEqual(client.read(file), b"inline")

    def test_the_audit_log_has_each_change_of_a_leased_file_once(self):
        fs, reader, writer = self.create("audited")
        root = reader.mount()
        file = reader.put(root, "file", b"bytes")
        self.must("fs", "audit", fs, "--enable")

        def events(*options):
            return [json.loads(line)["Event"] for line in self.must("fs", "audit", fs, "--json", *options).splitlines()]
        dev.wait(lambda: Client(writer.server) and events("--event", "mount"))

        def open_for_reading():
            return reader.call(putfh(root), u32(18, 0, 1, 0) + reader.owner + u32(0, 0) + text("file")).read(16)
        self.warm(reader.read, file)
        stateid = open_for_reading()
        writer.call(putfh(file), u32(34) + ANONYMOUS + mode_attribute(0o600))
        writer.remove(root, "file")
        self.assertEqual([each for each in events() if each != "mount"], ["remove", "permissions"])
        self.assertRaises(Refused, open_for_reading)
        self.assertEqual(reader.read(file), b"bytes")
        reader.close(file, stateid)

    def test_a_restore_and_a_sync(self):
        fs, reader, writer = self.create("restored")
        file = writer.put(writer.mount(), "file", b"first")
        self.must("snapshot", "create", fs, "old")
        writer.write(file, 0, b"later")
        self.warm(reader.read, file)
        self.must("snapshot", "restore", fs, "old")
        self.assertEqual(reader.read(file), b"first")

        replica, other, _ = self.create("replica")
        other.put(other.mount(), "file", b"its own")
        self.warm(other.mount, "/absent")
        self.must("replication", "protection", replica, "off")
        self.must("replication", "create", fs, "--to", replica)
        writer.put(writer.mount(), "absent", b"no more")
        self.must("replication", "sync", fs)
        self.assertEqual([other.read(other.mount(path)) for path in ("/file", "/absent")], [b"first", b"no more"])


if __name__ == "__main__":
    dev.run_tests()
