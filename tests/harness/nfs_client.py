"""The NFSv4.1 and 4.2 client of the Python tests.

`Client` works by handles and behaves like a hard mount. A test that must see NFS4ERR_DELAY or a broken connection uses
`Session`, which sends each request once.
"""

import errno
import hashlib
import io
import os
import random
import socket
import struct
import time
import unittest
import uuid

OK, NOENT, IO, ACCESS, NOSPC, ROFS, DQUOT, STALE = 0, 2, 5, 13, 28, 30, 69, 70
DELAY, DENIED, BADSESSION = 10008, 10010, 10052
FILE, DIRECTORY, SYMLINK = 1, 2, 5
ANONYMOUS = bytes(16)
CURRENT = struct.pack(">I12x", 1)  # the stateid of the OPEN before (RFC 8881 16.2.3.1.2)
IO_BYTES = 1 << 17
LAST_FRAGMENT = 1 << 31
RETRY_S = 0.1
PRIVILEGED_PORTS = range(512, 1024)


def u32(*values):
    return struct.pack(f">{len(values)}I", *values)


def opaque(data):
    return u32(len(data)) + data + bytes(-len(data) % 4)


GETFH, PUTROOTFH, SAVEFH = u32(10), u32(24), u32(32)
AS_ROOT = u32(1, 20, 0, 0, 0, 0, 0, 0, 0)  # AUTH_SYS: user 0 of a host without a name; no verifier


class Refused(Exception):
    """Its argument is the NFS status."""


class Reader(io.BytesIO):
    def take(self, layout):
        values = struct.unpack(">" + layout, self.read(struct.calcsize(">" + layout)))
        return values[0] if len(values) == 1 else values

    def opaque(self):
        size = self.take("I")
        return self.read(size + -size % 4)[:size]


def putfh(handle):
    return u32(22) + opaque(handle)


def text(name):
    return opaque(name.encode())


def mode_attribute(mode):
    return u32(2, 0, 2) + opaque(u32(mode))


def channel(io_bytes, operations=16, slots=1):
    """The attributes of a session's channel."""
    return u32(0, 2 * io_bytes, 2 * io_bytes, 4096, operations, slots, 0)


def connect_privileged(server, timeout_s, source=""):
    """A connection from a port below 1024, as Linux makes it. From any port if this user may bind none, or all are taken.

    With SO_REUSEADDR a port serves one connection to each server, and one in TIME_WAIT is free again.
    """
    family, kind, _, _, to = socket.getaddrinfo(*server, type=socket.SOCK_STREAM)[0]
    for port in random.SystemRandom().sample(PRIVILEGED_PORTS, 64):
        connection = socket.socket(family, kind)
        try:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            connection.settimeout(timeout_s)
            connection.bind((source, port))
            connection.connect(to)
            return connection
        except OSError as error:
            connection.close()
            if error.errno == errno.EACCES:
                break
            if error.errno not in (errno.EADDRINUSE, errno.EADDRNOTAVAIL):
                raise
    return connect_unprivileged(server, timeout_s, source)


def connect_unprivileged(server, timeout_s, source=""):
    """A connection as any user can make it, and as Linux does with `noresvport`."""
    return socket.create_connection(server, timeout_s, (source, 0) if source else None)


def nfs_null(host, port):
    """Calls NFS's NULL procedure and returns the reply's accept state (0 is success)."""
    call = u32(7, 0, 2, 100003, 4, 0, 0, 0, 0, 0)
    with socket.create_connection((host, port), timeout=10) as connection:
        connection.sendall(u32(LAST_FRAGMENT | len(call)) + call)
        reply = connection.recv(4096)
    return struct.unpack(">I", reply[24:28])[0]


class Session:
    """One session with one slot, for one thread. `server` is (address, port). A `with` statement ends the connection."""

    minor_version = 1
    session_flags = 0
    io_bytes = IO_BYTES
    max_operations, slots = 16, 1  # `request` uses only the first slot
    credentials = AS_ROOT
    privileged = True  # its source port
    source, timeout_s = "", 60
    connection, xid = None, 0

    def __init__(self, server, source="", timeout_s=60):
        self.server, self.source, self.timeout_s = server, source, timeout_s
        try:
            self.create_session()
        except BaseException:
            self.disconnect()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.disconnect()

    def become(self, uid, gid, groups=()):
        """Later requests come from this user."""
        self.credentials = u32(1) + opaque(u32(0, 0, uid, gid, len(groups), *groups)) + u32(0, 0)
        return self

    def connect(self):
        self.use((connect_privileged if self.privileged else connect_unprivileged)(self.server, self.timeout_s, self.source))

    def use(self, connection):
        """Goes on over this socket, which may be one with TLS."""
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.connection, self.answers = connection, connection.makefile("rb")

    def disconnect(self):
        if self.connection:
            self.answers.close()
            self.connection.close()
        self.connection = None

    def create_session(self):
        self.client = self.must(u32(42) + bytes(8) + text(uuid.uuid4().hex) + u32(0, 0, 0))[8:20]  # id and sequence
        channels = 2 * channel(self.io_bytes, self.max_operations, self.slots)
        self.session = self.must(u32(43) + self.client + u32(self.session_flags) + channels + u32(1, 1, 0))[8:24]
        self.sequence, self.owner = 0, self.client[:8] + text("owner")
        self.complete_reclaim()

    def complete_reclaim(self):
        assert self.request(u32(58, 0))[0] == OK

    def send_record(self, record):
        self.connection.sendall(u32(LAST_FRAGMENT | len(record)) + record)

    def receive_record(self):
        return self._receive(int.from_bytes(self._receive(4), "big") & ~LAST_FRAGMENT)

    def _receive(self, count):
        data = self.answers.read(count)
        if len(data) < count:
            raise ConnectionResetError("the server closed the connection")
        return data

    def next_call(self, *operations):
        """The record of a COMPOUND with a new xid."""
        self.xid += 1
        header = u32(self.xid, 0, 2, 100003, 4, 1) + self.credentials
        return header + opaque(b"") + u32(self.minor_version, len(operations)) + b"".join(operations)

    def compound(self, *operations):
        """The status, and what stands behind the number of results."""
        if not self.connection:
            self.connect()
        self.send_record(self.next_call(*operations))
        reply = self.receive_record()
        assert reply[:24] == u32(self.xid, 1, 0, 0, 0, 0), f"RPC reply {reply[:24].hex()}"
        is_mount_refused = reply[36:44] == u32(42, ACCESS)
        if is_mount_refused and self.privileged and os.geteuid() != 0 and self.connection.getsockname()[1] not in PRIVILEGED_PORTS:
            raise unittest.SkipTest("the mount may need a privileged source port, which this user cannot bind")
        return int.from_bytes(reply[24:28], "big"), reply[36:]

    def must(self, *operations):
        """The results of operations outside the session."""
        status, results = self.compound(*operations)
        assert status == OK, status
        return results

    def request(self, *operations, cache=False):
        """Like `compound`, with SEQUENCE in front."""
        status, results = self.compound(u32(53) + self.session + u32(self.sequence + 1, 0, 0, cache), *operations)
        if results[4:8] == u32(OK):  # RFC 8881 2.10.6.1.2: a SEQUENCE that fails leaves the slot as it was
            self.sequence += 1
        return status, results


class HardMount(Session):
    """Repeats a request after NFS4ERR_DELAY and after a broken connection. Any other error raises `Refused`."""

    patience_s = 120

    @classmethod
    def resume(cls, server, session, sequence):
        """Goes on in the session of an earlier client. It cannot open or lock."""
        client = cls.__new__(cls)
        client.server, client.session, client.sequence = server, session, sequence
        return client

    def __del__(self):
        self.disconnect()

    def repeat(self, send, *operations, **options):
        deadline = time.monotonic() + self.patience_s
        while True:
            try:
                status, results = send(*operations, **options)
            except OSError:
                self.disconnect()
                status = DELAY
            if status == OK:
                return results
            if status != DELAY:
                raise Refused(status)
            assert time.monotonic() < deadline, "never: the server answers"
            time.sleep(RETRY_S)

    def must(self, *operations):
        return self.repeat(self.compound, *operations)

    def complete_reclaim(self):
        self.repeat(self.request, u32(58, 0), cache=True)


class Client(HardMount):
    """Files and directories by their handles, beginning with `mount`."""

    def call(self, *operations):
        """The result of the last operation. Those before it must have none."""
        return Reader(self.repeat(self.request, *operations)[44 + 8 * len(operations):])

    def mount(self, path="/"):
        return self.call(PUTROOTFH, *(u32(15) + text(name) for name in path.split("/") if name), GETFH).opaque()

    def lookup(self, directory, name):
        return self.call(putfh(directory), u32(15) + text(name), GETFH).opaque()

    def open(self, directory, name, mode=0o644):
        """Creates the file if it is missing. Returns its handle and the stateid."""
        opened = self.call(putfh(directory), u32(18, 0, 3, 0) + self.owner + u32(1, 0) + mode_attribute(mode) + u32(0) + text(name))
        return self.lookup(directory, name), opened.read(16)

    def open_for_reading(self, directory, name):
        """Returns the stateid."""
        return self.call(putfh(directory), u32(18, 0, 1, 0) + self.owner + u32(0, 0) + text(name)).read(16)

    def close(self, file, stateid):
        self.call(putfh(file), u32(4, 0) + stateid)

    def lock(self, file, stateid):
        self.call(putfh(file), u32(12, 2, 0) + struct.pack(">QQ", 0, 100) + u32(1, 0) + stateid + u32(0) + self.owner)

    def write(self, file, offset, data, stateid=ANONYMOUS):
        assert self.call(putfh(file), u32(38) + stateid + struct.pack(">QI", offset, 2) + opaque(data)).take("I") == len(data)

    def put(self, directory, name, data, mode=0o644):
        file, stateid = self.open(directory, name, mode)
        if data:
            self.write(file, 0, data, stateid)
        self.close(file, stateid)
        return file

    def truncate(self, file, size):
        self.call(putfh(file), u32(34) + ANONYMOUS + u32(1, 1 << 4) + opaque(struct.pack(">Q", size)))

    def chmod(self, file, mode):
        self.call(putfh(file), u32(34) + ANONYMOUS + mode_attribute(mode))

    def share(self, directory, gids):
        """Gives the directory an ACL and a default ACL that allow everything to its owner and these groups alone."""
        entries = [(0, "OWNER@", 0x67), (0, "GROUP@", 0), *((0x40, str(gid), 0x67) for gid in gids), (0, "EVERYONE@", 0)]
        acl = u32(len(entries)) + b"".join(u32(0, flags | 3, rights) + text(who) for flags, who, rights in entries)
        self.call(putfh(directory), u32(34) + ANONYMOUS + u32(1, 1 << 12) + opaque(acl))

    def clone(self, source, target):
        """Needs minor version 2."""
        self.call(putfh(source), SAVEFH, putfh(target), u32(71) + 2 * ANONYMOUS + bytes(24))

    def mkdir(self, directory, name):
        self.call(putfh(directory), u32(6, DIRECTORY) + text(name) + mode_attribute(0o777))
        return self.lookup(directory, name)

    def symlink(self, directory, name, target):
        self.call(putfh(directory), u32(6, SYMLINK) + text(target) + text(name) + u32(0, 0))

    def link(self, file, directory, name):
        self.call(putfh(file), SAVEFH, putfh(directory), u32(11) + text(name))

    def rename(self, directory, name, to_directory, to_name):
        self.call(putfh(directory), SAVEFH, putfh(to_directory), u32(29) + text(name) + text(to_name))

    def remove(self, directory, name):
        self.call(putfh(directory), u32(28) + text(name))

    def read(self, file, stateid=ANONYMOUS):
        data, at_end = b"", False
        while not at_end:
            result = self.call(putfh(file), u32(25) + stateid + struct.pack(">QI", len(data), IO_BYTES))
            at_end = result.take("I")
            data += result.opaque()
        return data

    def names(self, directory):
        names, cookie, at_end = [], 0, False
        while not at_end:
            result = self.call(putfh(directory), u32(26) + struct.pack(">QQ", cookie, 0) + u32(8192, 8192, 0))
            result.read(8)
            while result.take("I"):
                cookie = result.take("Q")
                names.append(result.opaque().decode())
                result.read(4 * result.take("I"))
                result.opaque()
            at_end = result.take("I")
        return sorted(names)

    def attributes(self, file, *numbers):
        mask = sum(1 << number for number in numbers)
        result = self.call(putfh(file), u32(9, 2, mask & 0xFFFFFFFF, mask >> 32))
        result.read(4 * result.take("I"))
        return Reader(result.opaque())

    def fsid(self, file):
        return self.attributes(file, 8).take("QQ")

    def owner_of(self, file):
        return self.attributes(file, 36).opaque().decode()

    def tree(self, directory, prefix=""):
        """A line for each path below the directory: its attributes, and a digest of all its bytes."""
        lines = {}
        for name in self.names(directory):
            file = self.lookup(directory, name)
            kind, size, inode, mode, links, seconds, nanos = self.attributes(file, 1, 4, 20, 33, 35, 53).take("IQQIIQI")
            line = f"type={kind} size={size} inode={inode} mode={mode:o} links={links} mtime={seconds}.{nanos:09}"
            if kind == DIRECTORY:
                lines.update(self.tree(file, f"{prefix}{name}/"))
            else:
                content = self.read(file) if kind == FILE else self.call(putfh(file), u32(27)).opaque()
                line += " sha256=" + hashlib.sha256(content).hexdigest()
            lines[prefix + name] = line
        return lines


def status_of(request, *arguments):
    try:
        request(*arguments)
    except Refused as refused:
        return refused.args[0]
    return 0
