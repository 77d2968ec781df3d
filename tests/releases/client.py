"""An NFSv4.1 client that works by handles and, like a hard mount, repeats a request until it is answered."""

import hashlib
import io
import socket
import struct
import uuid

from shared import opaque, u32, wait_for

NOENT, ACCESS, ROFS, DQUOT, STALE, DELAY, DENIED = 2, 13, 30, 69, 70, 10008, 10010
FILE, DIRECTORY, SYMLINK = 1, 2, 5
GETFH, PUTROOTFH, SAVEFH = u32(10), u32(24), u32(32)
ANONYMOUS = bytes(16)
IO_BYTES = 1 << 17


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


class Client:
    minor_version = 1

    def __init__(self, server):
        self.server, self.connection, self.sequence = server, None, 0
        client = self.outside_session(u32(42) + bytes(8) + opaque(uuid.uuid4().hex.encode()) + u32(0, 0, 0))[:12]
        channel = u32(0, 2 * IO_BYTES, 2 * IO_BYTES, 4096, 16, 1, 0)
        self.session = self.outside_session(u32(43) + client + u32(0) + channel + channel + u32(1, 1, 0))[:16]
        self.owner = client[:8] + text("owner")
        self.call(u32(58, 0))  # RECLAIM_COMPLETE

    @classmethod
    def resume(cls, server, session, sequence):
        """Goes on in the session of an earlier client. It cannot open or lock."""
        client = cls.__new__(cls)
        client.server, client.connection, client.session, client.sequence = server, None, session, sequence
        return client

    def __del__(self):
        self.disconnect()

    def disconnect(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def send(self, *operations):
        """The status and the results. A lost connection counts as DELAY."""
        call = u32(7, 0, 2, 100003, 4, 1, 1, 20, *[0] * 8, self.minor_version, len(operations)) + b"".join(operations)
        try:
            self.connection = self.connection or socket.create_connection(self.server, timeout=60)
            self.connection.sendall(u32(1 << 31 | len(call)) + call)
            with self.connection.makefile("rb") as stream:
                size = struct.unpack(">I", stream.read(4))[0] & ~(1 << 31)
                return struct.unpack(f">24xI8x{size - 36}s", stream.read(size))
        except (OSError, struct.error):
            self.disconnect()
            return DELAY, b""

    @staticmethod
    def repeat(attempt):
        def look():
            status, results = attempt()
            return status != DELAY and (status, results)
        status, results = wait_for(look, "the server answers")
        if status:
            raise Refused(status)
        return results

    def outside_session(self, operation):
        return self.repeat(lambda: self.send(operation))[8:]

    def call(self, *operations):
        """The result of the last operation. Those before it must have none."""
        def attempt():
            status, results = self.send(u32(53) + self.session + u32(self.sequence + 1, 0, 0, 0), *operations)
            self.sequence += results[4:8] == u32(0)
            return status, results
        return Reader(self.repeat(attempt)[44 + 8 * len(operations):])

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
