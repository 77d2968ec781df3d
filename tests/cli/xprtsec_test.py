#!/usr/bin/env python3
"""RPC-with-TLS (RFC 9289) against `openefs dev`, with Python's TLS. tests/guest/faults/xprtsec.sh has a real client.

usage: xprtsec_test.py OPENEFS_BINARY
"""

import json
import pathlib
import re
import socket
import ssl
import subprocess
import unittest

import dev
import nfs
from nfs import opaque, u32

PROBE = u32(0x80000028, 7, 0, 2, 100003, 4, 0, 7, 0, 0, 0)
STARTTLS = u32(0x80000020, 7, 1, 0, 0) + opaque(b"STARTTLS") + u32(0)
ACCESS = 13
ONLY_TLS = {"Statement": [
    {"Effect": "Allow", "Principal": "*", "Action": "elasticfilesystem:Client*"},
    {"Effect": "Deny", "Principal": "*", "Action": "elasticfilesystem:Client*",
     "Condition": {"Bool": {"aws:SecureTransport": "false"}}}]}


def probe(connection):
    connection.sendall(PROBE)
    with connection.makefile("rb") as answers:
        mark = answers.read(4)
        reply = mark + answers.read(int.from_bytes(mark[1:], "big"))
    assert reply == STARTTLS, reply


class TlsClient(nfs.Client):
    """Takes any certificate, which the test then checks."""

    def create_session(self):
        self.connect()
        probe(self.connection)
        self.answers.close()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        context.set_alpn_protocols(["sunrpc"])
        self.use(context.wrap_socket(self.connection))
        super().create_session()


class XprtsecTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)
        cls.created = cls.dev.run("fs", "create", "web", "--tls").stdout
        cls.id = cls.created.split()[0]
        cls.address = re.search(r" ([0-9.]+):/ ", cls.created)[1]
        cls.authority = pathlib.Path(cls.dev.directory, "ca.pem")
        cls.authority.write_text(cls.dev.run("fs", "ca").stdout)

    def is_valid(self, client, *name):
        certificate = ssl.DER_cert_to_PEM_cert(client.connection.getpeercert(binary_form=True))
        return subprocess.run(["openssl", "verify", "-CAfile", self.authority, "-purpose", "any", *name],
                              input=certificate, text=True, capture_output=True, check=False).returncode == 0

    def test_commands_print_the_option_only_when_asked(self):
        lines = self.created.splitlines()[1:]
        self.assertEqual([",xprtsec=tls " in line for line in lines], [True] * 3)
        self.assertEqual(self.dev.run("fs", "describe", "web", "--tls").stdout.splitlines()[-3:], lines)
        self.assertEqual(self.dev.run("fs", "describe", "web").stdout.splitlines()[-3:],
                         [line.replace(",xprtsec=tls", "") for line in lines])

    def test_the_certificate_names_the_address_and_the_file_system(self):
        with TlsClient(self.address, self.dev.nfs_port) as client:
            self.assertEqual((client.connection.version(), client.connection.selected_alpn_protocol()), ("TLSv1.3", "sunrpc"))
            self.assertTrue(self.is_valid(client, "-verify_ip", self.address))
            self.assertTrue(self.is_valid(client, "-verify_hostname", f"{self.id}.efs.us-east-1.amazonaws.com"))
            self.assertFalse(self.is_valid(client, "-verify_ip", "127.0.0.1"))
        with TlsClient("127.0.0.1", self.dev.nfs_port) as client:
            self.assertTrue(self.is_valid(client, "-verify_ip", "127.0.0.1"))

    def test_a_client_of_the_api_at_the_same_address_refuses_that_certificate(self):
        context = ssl.create_default_context(cafile=self.authority)
        with socket.create_connection(("127.0.0.1", self.dev.nfs_port), timeout=dev.PATIENCE_S) as connection:
            probe(connection)
            with self.assertRaisesRegex(ssl.SSLCertVerificationError, "certificate purpose"):
                context.wrap_socket(connection, server_hostname="127.0.0.1")

    def test_a_policy_that_demands_tls_admits_only_the_upgraded_connection(self):
        with nfs.mount(self.address, self.dev.nfs_port) as clear:
            self.dev.client("efs").put_file_system_policy(FileSystemId=self.id, Policy=json.dumps(ONLY_TLS))
            dev.wait(lambda: clear.look() == ACCESS)
        with TlsClient(self.address, self.dev.nfs_port) as secure:
            data = bytes(range(256)) * 512
            self.assertEqual(secure.write(b"file", data), nfs.OK)
            self.assertEqual(secure.read(b"file", len(data)), data)


if __name__ == "__main__":
    dev.run_tests()
