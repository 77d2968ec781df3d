"""Whole files by name over one session of tests/harness/nfs_client.py, and what the server says when it refuses."""

import struct

import dev
import nfs_client
from nfs_client import CURRENT, DELAY, OK, opaque, u32

IO, BADSESSION = nfs_client.IO, nfs_client.BADSESSION
CHANNEL = nfs_client.channel(nfs_client.IO_BYTES)


class Client(nfs_client.Session):
    def __init__(self, address, port, source="", timeout=30):
        super().__init__((address, port), source, timeout)

    def call(self, *operations):
        return self.request(*operations)

    def open(self, name):
        """Makes the file if it is missing."""
        return u32(18, 0, 3, 0) + self.owner + u32(1, 0, 0, 0) + u32(0) + opaque(name)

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


class UserClient(Client):
    """What any account can run, such as libnfs."""

    privileged = False


class TlsClient(Client):
    """It begins with the handshake, as stunnel does, and has no session until `create_session`."""

    def __init__(self, address, port, context):
        self.use(context.wrap_socket(nfs_client.connect_privileged((address, port), 15)))


def mount(address, port, source=""):
    """A client, as soon as the front-end takes one."""
    def connect():
        try:
            return Client(address, port, source)
        except ConnectionError:  # a front-end hangs up while it has no file system
            return None
    return dev.wait(connect)
