#!/usr/bin/env python3
"""Certificates between roles, with each role as a process.

usage: certificates_test.py OPENEFS_BINARY

What a server does with each kind of certificate, and who may call what: tests/common/calls/security_test.cc.
"""

import contextlib
import os
import pathlib
import shutil
import socket
import ssl
import struct
import subprocess
import tempfile
import unittest
import urllib.request

import dev
import launcher
import nfs
from dev import wait

CLUSTER_ID = "5f0c2e7a9b1d4c3e8f60718293a4b5c6"
LIMIT_SECONDS = 60
DATA, HEADERS, SETTINGS = 0, 1, 4  # frames of HTTP/2 (RFC 9113 6)
END_STREAM, END_HEADERS = 1, 4
LISTENING = "0A"  # the state of a socket in /proc/net/tcp


def client_context(version=ssl.TLSVersion.TLSv1_3):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.minimum_version = context.maximum_version = version
    context.set_alpn_protocols(["h2"])
    return context


def empty_call(path):
    """All that a client of gRPC sends on a new connection for one call with an empty message."""
    def frame(kind, flags, stream, payload):
        return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload
    headers = {":method": "POST", ":scheme": "https", ":path": path, ":authority": "openefs", "te": "trailers",
               "content-type": "application/grpc"}
    block = "".join("\0" + chr(len(name)) + name + chr(len(value)) + value for name, value in headers.items())
    return (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"") + frame(HEADERS, END_HEADERS, 1, block.encode()) +
            frame(DATA, END_STREAM, 1, bytes(5)))


def listening_ports(pid):
    """The TCP ports on which a process listens, as the kernel tells them."""
    sockets = set()
    for descriptor in pathlib.Path("/proc/%d/fd" % pid).iterdir():
        with contextlib.suppress(FileNotFoundError):  # The process has closed it meanwhile.
            sockets.add(os.readlink(descriptor))
    rows = [line.split() for table in pathlib.Path("/proc/%d/net" % pid).glob("tcp*") for line in table.read_text().splitlines()[1:]]
    return {int(row[1].split(":")[1], 16) for row in rows if row[3] == LISTENING and "socket:[%s]" % row[9] in sockets}


class Host:
    """Configurations, root key and processes in one directory."""

    def __init__(self):
        self.directory = tempfile.mkdtemp(prefix="openefs-certificates-test-")
        self.ports = {}
        self.add_ports(["metadata", "datanode"])
        self.processes = []
        self.make_root_key("root-key")

    def add_ports(self, names):
        """A port that is free now may be handed out twice before anybody listens on it."""
        for name in names:
            while name not in self.ports:
                port = dev.free_port()
                if port not in self.ports.values():
                    self.ports[name] = port

    def path(self, name):
        return os.path.join(self.directory, name)

    def make_root_key(self, name):
        with open(os.open(self.path(name), os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
            file.write(os.urandom(32).hex() + "\n")

    def config(self, role, name=None, root_key=None, node_id=1, certificate=None, cluster_ca=None, az="az-a", more=()):
        """Writes a configuration. Data nodes never have the root key."""
        name = name or role
        lines = ["cluster_id: " + CLUSTER_ID, "az: " + az, "node_id: %d" % node_id, *more,
                 "certificate: " + (certificate or self.path("certificates/%s.pem" % name)),
                 "cluster_ca: " + (cluster_ca or self.path("certificates/ca.pem")),
                 "metadata_nodes: [{id: 1, az: az-a, address: \"127.0.0.1:%d\"}]" % self.ports["metadata"]]
        if role in ("metadata", "datanode"):
            lines += ["data_dir: " + self.path(name + "-data"), "calls_listen: 127.0.0.1:%d" % self.ports.get(name, self.ports[role])]
        if root_key:
            lines.append("root_key_file: " + self.path(root_key))
        with open(self.path(name + ".yaml"), "w") as file:
            file.write("\n".join(lines) + "\n")
        return self.path(name + ".yaml")

    def log(self, role):
        with open(self.path(role + ".log")) as file:
            return file.read()

    def start(self, role, config, name=None):
        name = name or role
        process = launcher.start_role(dev.OPENEFS, role, config, self.path(name + ".log"))
        self.processes.append(process)
        wait(lambda: "cli.serving" in self.log(name) or process.poll() is not None)
        assert process.poll() is None, self.log(name)
        return process

    def run(self, *arguments):
        return subprocess.run([dev.OPENEFS, *arguments], capture_output=True, text=True, timeout=LIMIT_SECONDS)

    def shown(self, role, version=ssl.TLSVersion.TLSv1_3):
        """The certificate that a role shows to somebody without one."""
        context = client_context(version)
        with socket.create_connection(("127.0.0.1", self.ports[role]), timeout=LIMIT_SECONDS) as connection:
            with context.wrap_socket(connection) as tls:
                return tls.getpeercert(binary_form=True)

    def speaks_tls(self, port):
        try:
            return self.shown(port)
        except (ssl.SSLError, ConnectionError):
            return None

    def close(self):
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            process.wait(timeout=LIMIT_SECONDS)
        shutil.rmtree(self.directory, ignore_errors=True)


class CertificatesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.host = Host()
        cls.addClassCleanup(cls.host.close)
        # The metadata node makes its own certificate. The data node gets one from where the root key is.
        cls.metadata = cls.host.config("metadata", root_key="root-key")
        cls.host.start("metadata", cls.metadata)
        cls.datanode = cls.host.config("datanode")
        made = cls.host.run("cluster", "certificates", "renew", "datanode", "--config", cls.datanode,
                            "--root-key-file", cls.host.path("root-key"))
        assert made.returncode == 0, made.stderr
        cls.host.start("datanode", cls.datanode)
        wait(lambda: "in service" in cls.host.run("cluster", "status", "--config", cls.metadata).stdout)

    def assertRefused(self, run, why):
        self.assertNotEqual(run.returncode, 0, run.stdout)
        self.assertIn(why, run.stderr)

    def test_every_port_speaks_tls_1_3_and_nothing_older(self):
        for role in ("metadata", "datanode"):
            self.assertTrue(self.host.shown(role))
            with self.assertRaises((ssl.SSLError, ConnectionError), msg=role):
                self.host.shown(role, ssl.TLSVersion.TLSv1_2)
            # What is no TLS is closed without an answer.
            with socket.create_connection(("127.0.0.1", self.host.ports[role]), timeout=LIMIT_SECONDS) as clear:
                clear.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")
                try:
                    self.assertNotIn(b"\0\0", clear.recv(9)[:2], role)
                except ConnectionError:
                    pass

    def test_a_data_node_s_certificate_administers_nothing(self):
        for command in (("cluster", "drain", "--node", "99"), ("access", "list")):
            self.assertRefused(self.host.run(*command, "--config", self.datanode), "may not run that")
        self.assertIn("common.calls.refused", self.host.log("metadata"))

    def test_a_member_of_another_cluster_is_refused_by_both(self):
        self.host.make_root_key("other-key")
        config = self.host.config("metadata", "stranger", certificate=self.host.path("other/own.pem"),
                                  cluster_ca=self.host.path("other/ca.pem"))
        made = self.host.run("cluster", "certificates", "renew", "control", "--config", config,
                             "--root-key-file", self.host.path("other-key"))
        self.assertEqual(made.returncode, 0, made.stderr)
        self.assertRefused(self.host.run("cluster", "token", "list", "--config", config),
                           "the server's certificate was issued by another authority")
        # It trusts the cluster, but the cluster does not trust it.
        with open(self.host.path("other/ca.pem"), "a") as both, open(self.host.path("certificates/ca.pem")) as ours:
            both.write(ours.read())
        self.assertRefused(self.host.run("cluster", "token", "list", "--config", config),
                           "may refuse this host's certificate")
        self.assertIn("the caller's certificate was issued by another authority", self.host.log("metadata"))

    def test_a_role_does_not_start_with_another_one_s_certificate(self):
        config = self.host.config("datanode", "wrong", node_id=2,
                                  certificate=self.host.path("certificates/datanode.pem"))
        self.assertRefused(self.host.run("datanode", "--config", config), "is the certificate of datanode 1 of az-a")

    def test_no_certificate_is_made_that_names_no_node(self):
        for role in ("frontend", "control"):
            config = self.host.config("datanode", "nameless-" + role, node_id=7)
            path = pathlib.Path(config)
            text = path.read_text() + "nfs_listen: [127.0.0.1]\nroot_key_file: %s\n" % self.host.path("root-key")
            path.write_text(text)
            renew = ["cluster", "certificates", "renew", role, "--config", config, "--root-key-file", self.host.path("root-key")]
            self.assertEqual(self.host.run(*renew).stderr, "")
            path.write_text(text.replace("node_id: 7\n", "node_id: 8\n"))
            self.assertRefused(self.host.run(role, "--config", config), "is the certificate of %s 7 of az-a" % role)
            path.write_text(text.replace("node_id: 7\n", ""))
            self.assertRefused(self.host.run(*renew), "add node_id")

    def test_a_renewed_certificate_is_shown_without_a_restart(self):
        for role in ("metadata", "datanode"):
            before = self.host.shown(role)
            made = self.host.run("cluster", "certificates", "renew", role, "--config", getattr(self, role),
                                 "--root-key-file", self.host.path("root-key"))
            self.assertEqual(made.returncode, 0, made.stderr)
            wait(lambda: self.host.shown(role) != before)
        self.assertIn("in service", self.host.run("cluster", "status", "--config", self.metadata).stdout)


class OwnAuthorityTest(unittest.TestCase):
    """All four roles with certificates from files, and a caller that is not openefs."""

    CALLS = {"metadata": "Administration/Check", "datanode": "DataNodes/Status"}
    # A role's port for calls has the name of the role.
    PORTS = {"metadata": ["metadata", "metadata-metrics"], "datanode": ["datanode", "datanode-metrics"],
             "frontend": ["nfs", "frontend-metrics"], "control": ["api", "control-metrics"]}

    @classmethod
    def setUpClass(cls):
        cls.host = host = Host()
        cls.addClassCleanup(host.close)
        host.add_ports(name for names in cls.PORTS.values() for name in names)
        host.add_ports(["datanode-b", "datanode-c"])
        for authority in "ca", "foreign-ca":
            cls.openssl("req", "-x509", *cls.new_key(authority), "-out", authority + ".pem")
        cls.control = cls.issue("control")
        cls.bad = {"is missing": None, "expired on": cls.issue("control", days=0),
                   "another authority": cls.issue("control", "foreign-ca"), "may not": cls.issue("frontend")}

        def config(role, *more):
            return host.config(role, root_key="root-key" if role in ("metadata", "control") else None,
                               certificate=cls.issue(role + "/1"), cluster_ca=host.path("ca.pem"),
                               more=["metrics_listen: 127.0.0.1:%d" % host.ports[role + "-metrics"], *more])
        cls.processes = {role: host.start(role, config(role)) for role in cls.CALLS}
        # A front-end serves only a cluster that is set up, which takes data nodes in three zones.
        for node_id, zone in (2, "b"), (3, "c"):
            name, az = "datanode-" + zone, "az-" + zone
            host.start("datanode", host.config("datanode", name, node_id=node_id, az=az, more=["host: " + name],
                                               certificate=cls.issue("datanode/%d" % node_id, az=az), cluster_ca=host.path("ca.pem")), name)
        control = config("control", "api_listen: 127.0.0.1:%d" % host.ports["api"])
        made = host.run("cluster", "format", "--data-nodes", "3", "--config", control)
        assert made.returncode == 0, made.stderr
        cls.processes["control"] = host.start("control", control)
        cls.processes["frontend"] = host.start("frontend", config("frontend", "nfs_listen: [127.0.0.1]", "nfs_port: %d" % host.ports["nfs"]))
        # Both speak TLS only once they have a certificate for clients. Before that, no caller's certificate would be put to the test.
        for port in "nfs", "api":
            wait(lambda: host.speaks_tls(port))

    @classmethod
    def openssl(cls, *words, **options):
        return subprocess.run(["openssl", *words], cwd=cls.host.directory, check=True, capture_output=True, **options).stdout

    @staticmethod
    def new_key(name):
        return ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-keyout", name + ".key", "-subj", "/CN=" + name]

    @classmethod
    def issue(cls, who, authority="ca", days=1, az="az-a"):
        """The path of a file with key and certificate."""
        name = "%s-%s-%d" % (who.replace("/", ""), authority, days)
        request = cls.openssl("req", *cls.new_key(name), "-addext", "extendedKeyUsage=serverAuth,clientAuth",
                              "-addext", "subjectAltName=URI:spiffe://%s/%s/%s" % (CLUSTER_ID, az, who))
        certificate = cls.openssl("x509", "-req", "-CA", authority + ".pem", "-CAkey", authority + ".key", "-days", str(days),
                                  "-copy_extensions", "copy", input=request)
        with open(cls.host.path(name + ".key"), "ab") as file:
            file.write(certificate)
        return cls.host.path(name + ".key")

    def frames(self, port, call, certificate=None, tls=True):
        """The kinds and payloads of the frames that answer an empty request; none if the port does not answer in HTTP/2."""
        context = client_context()
        if certificate:
            context.load_cert_chain(certificate)
        found = []
        with socket.create_connection(("127.0.0.1", self.host.ports[port]), timeout=LIMIT_SECONDS) as connection:
            with contextlib.suppress(ssl.SSLError, ConnectionError):
                with (context.wrap_socket(connection) if tls else connection) as peer, peer.makefile("rb") as answer:
                    peer.sendall(empty_call("/openefs.pb." + call))
                    # A server of HTTP/2 begins with its settings (RFC 9113 3.4).
                    while len(head := answer.read(9)) == 9 and (found or head[3:] == bytes([SETTINGS]) + bytes(5)):
                        found.append((head[3], answer.read(int.from_bytes(head[:3], "big"))))
                        if head[3] == HEADERS and head[4] & END_STREAM:
                            break
        return found

    def refusal(self, role, certificate, call=None):
        """The headers with which the role ends an empty request without a reply, as they are on the wire."""
        frames = self.frames(role, call or self.CALLS[role], certificate)
        self.assertTrue(frames, role)
        self.assertNotIn(DATA, [kind for kind, _ in frames], role)
        return frames[-1][1].decode("latin-1")

    def assertAllServe(self):
        for role, process in self.processes.items():
            self.assertIsNone(process.poll(), self.host.log(role))
            with urllib.request.urlopen("http://127.0.0.1:%d/healthz" % self.host.ports[role + "-metrics"], timeout=LIMIT_SECONDS) as health:
                self.assertEqual(health.status, 200, role)
        self.assertIn(DATA, [kind for kind, _ in self.frames("metadata", "Metadata/Status", self.control)])
        # A data node that lets the caller in finds next that the empty request does not name its store.
        self.assertIn("store", self.refusal("datanode", self.control))
        self.assertEqual(dev.nfs_null("127.0.0.1", self.host.ports["nfs"]), 0)
        self.assertTrue(self.host.shown("api"))

    def test_no_role_has_a_port_that_is_not_tried_here(self):
        for role, process in self.processes.items():
            try:
                found = listening_ports(process.pid)
            except PermissionError:
                self.skipTest("only root sees the sockets of a process that forbids core dumps")
            self.assertEqual(found, {self.host.ports[name] for name in self.PORTS[role]}, role)

    def test_ports_for_calls_refuse_who_has_no_good_certificate(self):
        for role, call in self.CALLS.items():
            for why in "expired on", "may not":
                self.assertIn(why, self.refusal(role, self.bad[why]), role)
            # A stranger hears not a byte of HTTP/2. Only some lines a second get into the log.
            for why in "is missing", "another authority":
                wait(lambda: self.assertEqual(self.frames(role, call, self.bad[why]), [], role) or why in self.host.log(role))
            self.assertEqual(self.frames(role, call, tls=False), [], role)
            self.assertNotIn(b"refused", self.frames(role, call, self.control)[-1][1], role)
            self.assertIn("common.calls.refused", self.host.log(role))
        self.assertAllServe()

    def test_other_ports_answer_no_call_between_roles(self):
        for port in [name for names in self.PORTS.values() for name in names if name not in self.CALLS]:
            for call in self.CALLS.values():
                for why, certificate in self.bad.items():
                    self.assertEqual(self.frames(port, call, certificate), [], (port, why))
                self.assertEqual(self.frames(port, call, tls=False), [], port)
        self.assertAllServe()

    def restart(self, role):
        os.remove(self.host.path(role + ".log"))
        self.processes[role] = self.host.start(role, self.host.path(role + ".yaml"))

    def test_a_revoked_certificate_is_refused_after_a_restart_too(self):
        host, stolen = self.host, self.issue("control/9")
        self.assertIn("store", self.refusal("datanode", stolen))
        revoke = ["cluster", "certificates", "revoke", "--yes", "--config", host.path("control.yaml"), "--node"]
        self.assertIn("ROLE/ID", host.run(*revoke, "control").stderr)
        wait(lambda: host.run(*revoke, "control/9").returncode == 0)
        self.assertIn("revoked", self.refusal("metadata", stolen, "Administration/RenewCertificate"))
        wait(lambda: "control.revocations_saved" in host.log("datanode"))
        self.assertIn("revoked", self.refusal("datanode", stolen))
        for role in self.CALLS:
            self.processes[role].terminate()
            self.processes[role].wait()
        saved = pathlib.Path(host.path("datanode1-ca-1.key.revoked"))
        text = saved.read_text()
        for damaged in "", text.replace("control/9", "control/8"):
            saved.write_text(damaged)
            self.assertIn("cannot read the list", host.run("datanode", "--config", host.path("datanode.yaml")).stderr)
        saved.write_text(text)
        for role in "datanode", "metadata":  # the data node has nobody to ask
            self.restart(role)
            self.assertIn("revoked", self.refusal(role, stolen))
        wait(lambda: host.run("fs", "list", "--config", host.path("control.yaml")).returncode == 0)

        def all_serve():
            with contextlib.suppress(OSError, struct.error):  # a role has not reconnected yet
                self.assertAllServe()
                return True
        wait(all_serve)

    def test_clients_see_a_replaced_certificate_without_a_restart(self):
        host = self.host
        host.add_ports(["nfs-2", "api-2"])
        self.openssl("req", "-x509", *self.new_key("clients"), "-out", "clients.pem")
        settings = ["tls_certificate: " + host.path("clients.pem"), "tls_key: " + host.path("clients.key"), "nfs_listen: [127.0.0.1]",
                    "nfs_port: %d" % host.ports["nfs-2"], "api_listen: 127.0.0.1:%d" % host.ports["api-2"]]
        for role, port, root_key in ("frontend", "nfs-2", None), ("control", "api-2", "root-key"):
            config = host.config(role, role + "-2", root_key, 2, self.issue(role + "/2"), host.path("ca.pem"), more=settings)
            self.addCleanup(host.start(role, config, role + "-2").terminate)
            before = wait(lambda: host.speaks_tls(port))
        with client_context().wrap_socket(socket.create_connection(("127.0.0.1", host.ports["nfs-2"]), LIMIT_SECONDS)) as connected:
            def call_null():
                connected.sendall(nfs.u32(0x80000028, 7, 0, 2, 100003, 4, 0, 0, 0, 0, 0))
                self.assertEqual(connected.recv(28)[4:12], nfs.u32(7, 1))
            call_null()
            pathlib.Path(host.path("clients.pem")).write_text("half written")
            wait(lambda: "server.tls_not_renewed" in host.log("frontend-2"))
            self.assertEqual(host.shown("nfs-2"), before)
            self.openssl("req", "-x509", *self.new_key("clients"), "-out", "clients.pem")
            renewed = ssl.PEM_cert_to_DER_cert(pathlib.Path(host.path("clients.pem")).read_text())
            for port in "nfs-2", "api-2":
                wait(lambda: host.shown(port) == renewed)
            call_null()

    def test_a_segment_is_taken_as_a_unary_call(self):
        self.assertIn("expired on", self.refusal("metadata", self.bad["expired on"], "Metadata/Run"))
        self.assertIn("operations", self.refusal("metadata", self.control, "Metadata/Run"))  # an empty one has none


if __name__ == "__main__":
    dev.run_tests()
