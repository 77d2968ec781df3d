"""A client of NFSv4.1 in a few lines: whole files by name, and what the server says when it refuses."""

import socket
import struct
import time

import dev

OK, IO, DELAY, BADSESSION = 0, 5, 10008, 10052

CHANNEL = struct.pack(">7I", 0, 1 << 18, 1 << 18, 4096, 16, 1, 0)
ROOT = struct.pack(">9I", 1, 20, 0, 0, 0, 0, 0, 0, 0)  # AUTH_SYS: user 0 of a host without a name; no verifier
CURRENT = struct.pack(">IQI", 1, 0, 0)  # the stateid of the OPEN before (RFC 8881 16.2.3.1.2)


def u32(*values):
    return struct.pack(f">{len(values)}I", *values)


def opaque(data):
    return u32(len(data)) + data + bytes(-len(data) % 4)


class Client:
    """One session. A `with` statement ends its connection."""

    def __init__(self, address, port, source="", timeout=30):
        self.connection = socket.create_connection((address, port), timeout=timeout, source_address=(source, 0) if source else None)
        self.answers = self.connection.makefile("rb")
        try:
            self.create_session()
        except BaseException:
            self.__exit__()
            raise

    def create_session(self):
        owner = opaque(b"test %d" % time.monotonic_ns())
        self.client = self.must(u32(42) + bytes(8) + owner + u32(0, 0, 0))[8:20]
        created = self.must(u32(43) + self.client + u32(0) + CHANNEL + CHANNEL + u32(1, 1, 0))
        self.session, self.sequence = created[8:24], 0
        assert self.call(u32(58, 0))[0] == OK  # RECLAIM_COMPLETE

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.answers.close()
        self.connection.close()

    def compound(self, *operations):
        """The status, and what stands behind the number of results."""
        call = u32(7, 0, 2, 100003, 4, 1) + ROOT + opaque(b"") + u32(1, len(operations)) + b"".join(operations)
        self.connection.sendall(u32(0x80000000 | len(call)) + call)
        mark, = struct.unpack(">I", self.answers.read(4))
        reply = self.answers.read(mark & 0x7FFFFFFF)
        return struct.unpack(">I", reply[24:28])[0], reply[36:]

    def must(self, *operations):
        status, results = self.compound(*operations)
        assert status == OK, status
        return results

    def call(self, *operations):
        status, results = self.compound(u32(53) + self.session + u32(self.sequence + 1, 0, 0, 0), *operations)
        if results[4:8] == u32(OK):  # RFC 8881 2.10.6.1.2: a SEQUENCE that fails leaves the slot as it was
            self.sequence += 1
        return status, results

    def open(self, name):
        """Makes the file if it is missing."""
        owner = self.client[:8] + opaque(b"owner")
        return u32(18, 0, 3, 0) + owner + u32(1, 0, 0, 0) + u32(0) + opaque(name)

    def mkdir(self, name):
        return self.call(u32(24), u32(6, 2) + opaque(name) + u32(0, 0))[0]

    def reach(self, path):
        """From the root to the open file."""
        *directories, name = path.split(b"/")
        return u32(24), *(u32(15) + opaque(each) for each in directories), self.open(name)

    def look(self):
        """The status of reaching the root."""
        return self.call(u32(24))[0]

    def write(self, name, data):
        write = u32(38) + CURRENT + struct.pack(">QI", 0, 2) + opaque(data)
        return self.call(*self.reach(name), write, u32(4, 0) + CURRENT)[0]

    def read(self, name, count):
        """The first `count` bytes, a multiple of 4; the status if there are none to be had."""
        read = u32(25) + CURRENT + struct.pack(">QI", 0, count)
        status, results = self.call(*self.reach(name), read, u32(4, 0) + CURRENT)
        return results[-24 - count:-24] if status == OK else status  # before the result of CLOSE

    def read_whole(self, name, size):
        """The bytes of a file in the root that should have this size, or the status. It creates nothing."""
        status, results = self.call(u32(24), u32(15) + opaque(name), u32(25) + bytes(16) + struct.pack(">QI", 0, size + 4))
        return results[76:76 + struct.unpack(">I", results[72:76])[0]] if status == OK else status

    def remove(self, name):
        return self.call(u32(24), u32(28) + opaque(name))[0]

    def verify(self, name, data):
        """Fails unless the file begins with `data`. Like any client, it sends the request again after NFS4ERR_DELAY."""
        read, = dev.wait(lambda: {self.read(name, len(data))} - {DELAY})
        assert not isinstance(read, int), f"reading {name} failed with status {read}"
        assert read == data, f"{name} holds other bytes than were written"


class TlsClient(Client):
    """It begins with the handshake, as stunnel does, and has no session until `create_session`."""

    def __init__(self, address, port, context):
        self.connection = context.wrap_socket(socket.create_connection((address, port), timeout=15))
        self.answers = self.connection.makefile("rb")


def mount(address, port, source=""):
    """A client, as soon as the front-end takes one."""
    def connect():
        try:
            return Client(address, port, source)
        except (ConnectionError, struct.error):  # a front-end hangs up while it has no file system
            return None
    return dev.wait(connect)
