#!/usr/bin/env python3
"""Hosts that are known by name, bind another address, or move. Each host is a network namespace, and the test has its
own /etc/hosts. No name server is reachable.

usage: addresses_test.py OPENEFS_BINARY [OneHostTest|ThreeHostsTest]
"""

import asyncio
import contextlib
import ctypes
import os
import pathlib
import random
import signal
import ssl
import struct
import subprocess
import sys
import tempfile
import threading
import unittest

import join_test
import nfs
import own_network
from join_test import NFS_PORT, ZONES
from own_network import ip
from waiting import wait_for

FILE_BYTES = 64 << 10  # too large to be stored inline
CLIENTS = "10.99.255.1"


@contextlib.contextmanager
def inside(namespace):
    """Moves this thread, and so the processes that it starts."""
    with open("/proc/thread-self/ns/net") as home, open("/run/netns/" + namespace) as there:
        assert ctypes.CDLL(None).setns(there.fileno(), 0) == 0
        try:
            yield
        finally:
            assert ctypes.CDLL(None).setns(home.fileno(), 0) == 0


def write_hosts_file(names):
    lines = ["127.0.0.1 localhost", *(f"{address} {name}" for name, address in names.items())]
    pathlib.Path("/etc/hosts").write_text("\n".join(lines) + "\n")


class Host(join_test.Host):
    def __init__(self, number, directory):
        super().__init__(0, number, directory)
        self.namespace = f"host{number}"
        self.address = self.ip = f"10.99.0.{10 + number}"
        ip(f"netns add {self.namespace}")
        ip(f"link add {self.namespace} type veth peer name eth0 netns {self.namespace}")
        ip(f"link set {self.namespace} master br0 up")
        for link in "lo", "eth0":
            ip(f"-n {self.namespace} link set {link} up")
        self.get_address(self.ip)

    def remove(self):
        self.stop(signal.SIGKILL)
        ip(f"link delete {self.namespace}")
        ip(f"netns delete {self.namespace}")

    def get_address(self, address):
        self.ip = address
        ip(f"-n {self.namespace} address flush dev eth0")
        ip(f"-n {self.namespace} address add {address}/16 dev eth0")
        ip("neighbour flush dev br0")

    def set_up(self, *words, typed=""):
        with inside(self.namespace):
            return super().set_up(*words, typed=typed)

    def start(self, role, config):
        with inside(self.namespace):
            super().start(role, config)

    def run(self, *words, typed=""):
        with inside(self.namespace):
            return super().run(*words, typed=typed)

    def status(self):
        with inside(self.namespace):
            return super().status()

    def set_address(self, address, *options):
        return self.set_up("set-address", address, "--config-dir", self.path("etc"), *options)

    def configurations(self):
        return {path.name: path.read_text() for path in pathlib.Path(self.path("etc")).glob("*.yaml")}


class Writer(threading.Thread):
    """Writes files through `server`, reconnects like a hard mount, and remembers what was acknowledged."""

    def __init__(self, server):
        super().__init__(daemon=True)
        self.server, self.files, self.wrong, self.ends = server, {}, [], threading.Event()

    def run(self):
        while not self.ends.wait(0.1):
            with contextlib.suppress(OSError, struct.error, AssertionError), nfs.Client(self.server, NFS_PORT) as client:
                client.connection.settimeout(5)
                while not self.ends.wait(0.1):
                    self.write_and_read(client)

    def write_and_read(self, client):
        name, data = os.urandom(8).hex().encode(), os.urandom(FILE_BYTES)
        if client.write(name, data) != nfs.OK:
            return
        self.files[name] = data
        name = random.choice(list(self.files))
        if client.read(name, FILE_BYTES) not in (self.files[name], nfs.DELAY):
            self.wrong.append(name)


def forward_ports(target, ports):
    """Leads every address of the clients' namespace to `target`, as a router with NAT or a Kubernetes Service does."""
    async def copy(reader, writer):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while data := await reader.read(1 << 16):
                writer.write(data)
                await writer.drain()

    async def forward(reader, writer):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            far_reader, far_writer = await asyncio.open_connection(target, writer.get_extra_info("sockname")[1])
            await asyncio.gather(copy(reader, far_writer), copy(far_reader, writer))

    loop = asyncio.new_event_loop()
    for port in ports:
        loop.run_until_complete(asyncio.start_server(forward, "0.0.0.0", port))
    threading.Thread(target=loop.run_forever, daemon=True).start()


class Network(join_test.Hosts):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory(prefix="openefs-addresses-"))
        write_hosts_file({})
        self.hosts = [Host(number + 1, self.directory) for number in range(self.HOSTS)]
        self.files = {}

    def tearDown(self):
        for host in self.hosts:
            host.remove()

    def form(self, hosts):
        token = self.init(hosts[0])
        for host, zone in zip(hosts[1:], ZONES[1:]):
            self.join(host, token, zone)

    def move(self, host, address, *options):
        """With the roles killed, as by the reboot that brought the new address."""
        host.stop(signal.SIGKILL)
        code, said, errors = host.set_address(address, *options)
        self.assertEqual(code, 0, errors)
        host.address = address
        return said

    def check_serves(self, hosts):
        """The same nodes as ever are at the hosts' addresses, and every host serves all files."""
        def is_whole(host):
            status = host.status()
            return status["whole"] and self.places(status) == expected
        expected = [{number + 1: f"{host.address}:{port}" for number, host in enumerate(hosts)} for port in (7001, 7002)]
        for host in hosts:
            wait_for(lambda: is_whole(host), f"{host.address} sees all nodes at {expected}")
            self.assertEqual({each["name"]: each["front_ends"] for each in host.status()["hosts"]}, {each.address: 1 for each in hosts})
            name = os.urandom(8).hex().encode()
            self.files[name] = os.urandom(FILE_BYTES)
            with nfs.mount(host.address, NFS_PORT) as client:
                wait_for(lambda: client.write(name, self.files[name]) == nfs.OK, "a write")
                for name, data in self.files.items():
                    wait_for(lambda: client.read(name, FILE_BYTES) == data, "a file is intact")
        listed = [line.split()[:2] for line in hosts[0].run("cluster", "certificates", "list")[1].splitlines()[1:]]
        for number, host in enumerate(hosts):
            for role in "metadata", "datanode", "frontend", "control":
                self.assertIn([f"{role}/{number + 1}", host.address], listed)

    @staticmethod
    def places(status):
        return [{node["id"]: node["address"] for node in status[kind]} for kind in ("metadata_nodes", "data_nodes")]

    def check_api_certificate(self, host):
        def fetch():
            with contextlib.suppress(OSError):
                return ssl.get_server_certificate((host.address, 2999), timeout=10)
        names = subprocess.run(["openssl", "x509", "-noout", "-ext", "subjectAltName"], input=wait_for(fetch, "the API offers TLS"),
                               capture_output=True, text=True, check=True).stdout
        self.assertIn("DNS:" + host.address, names)

    @contextlib.contextmanager
    def writing(self, server):
        writer = Writer(server)
        writer.start()
        try:
            yield writer
        finally:
            writer.ends.set()
            writer.join()
        self.assertEqual(writer.wrong, [])
        self.files.update(writer.files)

    @staticmethod
    def await_writes(writer):
        before = len(writer.files)
        wait_for(lambda: len(writer.files) > before + 5, "the client goes on")


class OneHostTest(Network):
    HOSTS = 1

    def test_unusable_addresses_change_nothing(self):
        host, = self.hosts
        write_hosts_file({"debian": "127.0.1.1", "six": "fd00::6", "own": host.ip})
        init = ["init", "--az", ZONES[0], "--config-dir", host.path("etc"), "--data-dir", host.path("data")]
        for options, why in [("--address missing.test", "cannot resolve"), ("--address 10.99.0.256", "not usable"),
                             ("--address host:7001", "without a port"), ("--address 0.0.0.0", "--bind"),
                             ("--address six --bind 0.0.0.0", "no IPv4"), ("--address fe80::1", "link-local"),
                             ("--address debian --bind " + host.ip, "/etc/hosts"), ("--address debian --bind debian", "numeric"),
                             ("--address own --subnet az-a=10.99.0.0/28", "for mount targets")]:
            self.assert_refused(host.set_up(*init, *options.split()), why)
        self.assert_refused(host.set_address(host.ip), "in no cluster")
        self.assertFalse(os.path.exists(host.directory))

    def test_a_host_gets_another_address_and_then_a_name(self):
        host, = self.hosts
        code, _, errors = host.set_up("init", *host.options(ZONES[0]), "--hosts", "1")
        self.assertEqual(code, 0, errors)
        self.check_serves([host])
        with open(host.path("etc/metadata.yaml"), "a") as file:
            file.write("# For a busy host.\nelection_timeout_ms: 600\n")
        before = host.configurations()
        self.assert_refused(host.set_address("10.99.1.11"), "does not have the address")
        self.assertEqual(host.configurations(), before)

        host.get_address("10.99.1.11")
        self.assertEqual(host.set_address("10.99.7.7", "--no-start")[0], 0)
        pathlib.Path(host.path("etc/metadata.yaml")).write_text(before["metadata.yaml"])  # it was interrupted
        self.assertIn("serves", self.move(host, host.ip))
        self.assertIn("# For a busy host.\n", host.configurations()["metadata.yaml"])
        self.assertIn("election_timeout_ms: 600\n", host.configurations()["metadata.yaml"])
        self.check_serves([host])

        host.stop(signal.SIGKILL)
        threading.Timer(1, write_hosts_file, [{"files.test": "127.0.1.1"}]).start()
        code, _, errors = host.set_address("files.test", "--wait", "120")
        self.assertEqual(code, 0, errors)
        self.assertIn("resolves to 127.0.1.1", "".join(errors))
        host.address = "files.test"
        host.get_address("10.99.2.11")
        write_hosts_file({host.address: host.ip})
        self.check_serves([host])
        self.check_api_certificate(host)

        self.assert_refused(host.set_address("10.99.7.7"), "does not have the address")
        self.assertEqual(host.set_address(host.ip, "--no-start")[0], 0)
        self.assertNotRegex("".join(host.configurations().values()), r"0\.0\.0\.0|files\.test")


class ThreeHostsTest(Network):
    HOSTS = 4

    def test_named_hosts_follow_their_addresses(self):
        hosts = first, second, hidden = self.hosts[:3]
        for host in hosts:
            host.address = host.namespace + ".test"
        names = {first.address: first.ip, second.address: second.ip, hidden.address: "10.99.254.1"}
        ip("address add 10.99.254.1/32 dev br0")
        forward_ports(hidden.ip, (7001, 7002, 2999, NFS_PORT))
        write_hosts_file(names)
        token = self.init(first)
        self.join(second, token, ZONES[1])
        self.assertIn(hidden.address + ":/ /mnt", self.join(hidden, token, ZONES[2], "--bind", hidden.ip))
        self.check_serves(hosts)
        self.check_api_certificate(hidden)
        processes = [role for host in hosts for role in host.roles.values()]

        with self.writing(first.address) as writer:
            self.await_writes(writer)
            second.get_address("10.99.1.12")
            write_hosts_file(names | {second.address: "10.99.9.9"})
            wait_for(lambda: not first.status()["whole"], "the host is missed")
            self.await_writes(writer)
            write_hosts_file(names := names | {second.address: second.ip})
            self.check_serves(hosts)

            # All at once, and the first two exchange their addresses.
            write_hosts_file({})
            addresses = second.ip, first.ip
            for host, address in zip(hosts, addresses):
                host.get_address(address)
            ip("address delete 10.99.254.1/32 dev br0")
            ip("address add 10.99.254.2/32 dev br0")
            write_hosts_file({first.address: first.ip, second.address: second.ip, hidden.address: "10.99.254.2"})
            self.await_writes(writer)
        self.check_serves(hosts)
        self.assertEqual([role.poll() for role in processes], [None] * len(processes), "no role was restarted")
        self.check_maintenance(first, second)

    def check_maintenance(self, admin, host):
        def is_done(*words):
            return admin.run("cluster", "maintenance", *words)[0] == 0
        wait_for(lambda: is_done("start", host.address), "maintenance starts")
        self.assertEqual([window["host"] for window in admin.status()["maintenance"]], [host.address])
        wait_for(lambda: is_done("end", host.address), "maintenance ends")

    def test_hosts_are_renumbered(self):
        hosts = first, second, third = self.hosts[:3]
        self.form(hosts)
        self.check_serves(hosts)

        with self.writing(first.address) as writer:
            for host, address in (second, "10.99.1.12"), (third, "10.99.1.13"):
                host.get_address(address)
                self.assertIn("serves", self.move(host, address))
                self.await_writes(writer)
                self.check_serves(hosts)

        # Each host takes the address of the next, whose node it must not replace.
        for host in hosts:
            host.stop(signal.SIGKILL)
        for host, address in zip(hosts, (second.ip, third.ip, first.ip)):
            host.get_address(address)
        self.assertIn("--peer " + third.ip, self.move(third, third.ip))
        self.assert_refused(first.set_address(first.ip, "--peer", second.ip, "--wait", "1"), "no metadata node", second.ip)
        for host in first, second:
            self.assertIn("serves", self.move(host, host.ip, "--peer", third.ip))
        self.check_serves(hosts)

        for host in hosts:
            host.stop(signal.SIGKILL)
        for host in hosts:
            host.restart()
        self.check_serves(hosts)
        self.check_a_moved_host_is_replaced(first, third, self.hosts[3])

    def check_a_moved_host_is_replaced(self, admin, dead, new):
        def replace():
            code, said, _ = admin.run("cluster", "replace-host", dead.address, "--yes")
            return code == 0 and said
        dead.stop(signal.SIGKILL)
        token = wait_for(replace, "the host is removed").split(" | openefs cluster join ")[0].split()[-1]
        revoked = {line.split()[0] for line in admin.run("cluster", "certificates", "list")[1].splitlines() if "revoked" in line}
        self.assertEqual(revoked, {"metadata/3", "datanode/3", "frontend/3", "control/3"})
        self.assertIn("metadata", self.join(new, token, ZONES[2]))
        wait_for(lambda: admin.status()["whole"], "the replacement serves")


if __name__ == "__main__":
    own_network.enter()
    for step in "link add br0 type bridge", "link set br0 up", f"address add {CLIENTS}/16 dev br0":
        ip(step)
    join_test.OPENEFS = os.path.abspath(sys.argv.pop(1))
    unittest.main()
