#!/usr/bin/env python3
"""The DNS names of file systems, as dnspython sees them.

usage: dns_test.py OPENEFS_BINARY
"""

import contextlib
import json
import pathlib
import random
import re
import socket
import unittest

import dns.edns
import dns.flags
import dns.message
import dns.opcode
import dns.query
import dns.rcode
import dns.rdatatype

import dev
from ports import free_port

DOMAIN = "efs.us-east-1.amazonaws.com."


def addresses(response):
    return [record.address for records in response.answer for record in records]


class NamesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.port = free_port()
        cls.dev = dev.Dev("--dns-port", str(cls.port))
        cls.addClassCleanup(cls.dev.stop)
        cls.name, cls.targets = cls.create("web")

    @classmethod
    def create(cls, file_system):
        cls.dev.run("fs", "create", file_system).check_returncode()
        name = re.search(r"^dns +(.*)", cls.dev.run("fs", "describe", file_system).stdout, re.M)[1] + "."
        described = json.loads(cls.dev.run("fs", "describe", file_system, "--json").stdout)
        targets = {target["AvailabilityZoneName"]: [target["IpAddress"]] for target in described["MountTargets"]}
        for zone in targets:
            dev.wait(lambda: cls.ask(f"{zone}.{name}").answer)
        return name, targets

    @classmethod
    def ask(cls, name, kind="A", server="127.0.0.1", source=None, transport=dns.query.udp, **options):
        query = dns.message.make_query(name, kind, **options)
        return transport(query, server, port=cls.port, source=source, timeout=dev.PATIENCE_S)

    def connect(self, kind):
        connection = self.enterContext(socket.socket(type=kind))
        connection.settimeout(dev.PATIENCE_S)
        connection.connect(("127.0.0.1", self.port))
        return connection

    def await_zone(self, zone, **how):
        """On an overloaded machine a zone can look dead for a moment."""
        dev.wait(lambda: addresses(self.ask(self.name, **how)) == self.targets[zone])

    def test_the_answer_is_in_the_clients_zone(self):
        for transport in dns.query.udp, dns.query.tcp:
            self.await_zone("az-a", transport=transport)
            self.await_zone("az-b", transport=transport, server="127.0.2.1", source="127.0.0.1")
            self.await_zone("az-c", transport=transport, source="127.3.0.9")

    def test_zone_names_in_any_case(self):
        for zone, target in self.targets.items():
            name = f"{zone}.{self.name}".title()
            response = self.ask(name)
            self.assertEqual(addresses(response), target)
            self.assertEqual(str(response.question[0].name), name)
            self.assertEqual(dns.flags.to_text(response.flags), "QR AA RD")

    def test_a_forwarder_can_name_the_client(self):
        for address, bits in ("192.0.2.0", 24), ("2001:db8::", 56):
            options = [dns.edns.GenericOption(10, b"a cookie"), dns.edns.ECSOption(address, bits)]
            self.await_zone("az-a", source="127.3.0.9", options=options)
            self.assertEqual(self.ask(self.name, options=options).options, (dns.edns.ECSOption(address, bits, bits),))
        for address, bits in ("127.0.0.1", 32), ("0.0.0.0", 0):
            self.await_zone("az-c", source="127.3.0.9", options=[dns.edns.ECSOption(address, bits)])

    def test_negative_answers_can_be_cached_briefly(self):
        for name, kind, code in ((self.name, "AAAA", dns.rcode.NOERROR), (DOMAIN, "A", dns.rcode.NOERROR),
                                 ("fs-0." + DOMAIN, "A", dns.rcode.NXDOMAIN), ("az-z." + self.name, "A", dns.rcode.NXDOMAIN)):
            response = self.ask(name, kind)
            self.assertEqual((response.rcode(), response.answer), (code, []))
            self.assertEqual((str(response.authority[0].name), response.authority[0][0].minimum), (DOMAIN, 1))
        self.assertEqual(self.ask(DOMAIN, "SOA").answer[0].rdtype, dns.rdatatype.SOA)

    def test_a_deleted_file_system_loses_its_name(self):
        name, _ = self.create("brief")
        self.dev.run("fs", "delete", "brief", "--mounted").check_returncode()
        dev.wait(lambda: self.ask(name).rcode() == dns.rcode.NXDOMAIN)

    def test_unsupported_queries_get_their_error(self):
        self.assertEqual(self.ask("example.org").rcode(), dns.rcode.REFUSED)
        self.assertEqual(self.ask(self.name, rdclass="CH").rcode(), dns.rcode.REFUSED)
        self.assertEqual(self.ask(DOMAIN, "AXFR", transport=dns.query.tcp).rcode(), dns.rcode.REFUSED)
        newer = dns.message.make_query(self.name, "A")
        newer.use_edns(1)
        self.assertEqual(dns.query.udp(newer, "127.0.0.1", dev.PATIENCE_S, self.port).rcode(), dns.rcode.BADVERS)
        self.assertEqual(self.ask(self.name, flags=dns.opcode.to_flags(dns.opcode.NOTIFY)).rcode(), dns.rcode.NOTIMP)
        for subnet in b"", b"\0\1\x18\0\x0a", b"\0\1\x28\0abcde", b"\0\7\x08\0\x0a":
            self.assertEqual(self.ask(self.name, options=[dns.edns.GenericOption(8, subnet)]).rcode(), dns.rcode.FORMERR)

    def test_damaged_queries_are_answered(self):
        wire = dns.message.make_query(self.name, "A", id=7, options=[dns.edns.ECSOption("192.0.2.0", 24)]).to_wire()
        connection = self.connect(socket.SOCK_DGRAM)
        for ignored in b"", b"short", b"\0\1\x80" + wire[3:]:
            connection.send(ignored)
        generator = random.Random(1)
        for _ in range(500):
            damaged = bytearray(wire[:generator.randrange(12, 2 * len(wire))])
            damaged[generator.randrange(3, len(damaged))] = generator.randrange(256)
            connection.send(damaged)
            self.assertEqual(connection.recv(512)[:2], wire[:2])

    def test_tcp_queries_can_be_pipelined_beside_a_stalled_connection(self):
        self.connect(socket.SOCK_STREAM).send(b"\0")
        connection = self.connect(socket.SOCK_STREAM)
        for zone in self.targets:
            dns.query.send_tcp(connection, dns.message.make_query(f"{zone}.{self.name}", "A"))
        for target in self.targets.values():
            self.assertEqual(addresses(dns.query.receive_tcp(connection)[0]), target)

    def test_a_busy_port_is_an_error_only_if_it_was_chosen(self):
        small = ("--azs", "1", "--datanodes-per-az", "3", "--listen")
        with self.assertRaisesRegex(AssertionError, f"cannot serve DNS on 127.0.0.1 port {self.port}: Address already in use"):
            dev.Dev(*small, "127.0.0.1", "--dns-port", str(self.port)).stop()
        for port in range(5300, 5400):
            with contextlib.suppress(OSError):  # then it is busy already
                self.enterContext(socket.socket(type=socket.SOCK_DGRAM)).bind(("127.0.53.1", port))
        second = dev.Dev(*small, "127.0.53.1")
        self.addCleanup(second.stop)
        self.assertEqual(dev.nfs_null("127.0.53.1", second.nfs_port), 0)
        self.assertIn("server.dns_unavailable", pathlib.Path(second.log.name).read_text())


if __name__ == "__main__":
    dev.run_tests()
