"""Thousands of NFS clients in one thread. Each has its own address, connection and session."""

import concurrent.futures
import selectors
import socket
import ssl
import time

import nfs_client
from nfs_client import LAST_FRAGMENT, OK, u32

MIB = 1 << 20
PATIENCE_S = 240
# The clients' own buffers are on this machine too.
SOCKET_BYTES = 64 << 10
WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)

TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE


class Member(nfs_client.Client):
    """Every third one uses TLS."""

    io_bytes, max_operations, slots = MIB, 64, 64
    privileged = False

    def __init__(self, server, number):
        self.number = number
        super().__init__(server, f"127.1.{number // 250}.{number % 250 + 1}", PATIENCE_S)

    def use(self, connection):
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, SOCKET_BYTES)
        super().use(TLS.wrap_socket(connection) if self.number % 3 == 2 else connection)

    def record(self, operations, slot=0):
        """A request in its parts, which keep large data shared. Each slot but the first serves one request."""
        *small, last = operations
        sequence = u32(53) + self.session + u32(1 if slot else self.sequence + 1, slot, slot, 0)
        head = self.next_call(sequence, *small, b"")
        return [u32(LAST_FRAGMENT | len(head) + len(last)) + head, last]


def connect(server, count):
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        return list(pool.map(lambda number: Member(server, number), range(count)))


class Talk:
    """Sends `parts` as fast as the peer takes them. With `reads`, it then receives one reply."""

    def __init__(self, connection, parts, reads=False):
        self.connection, self.reads = connection, reads
        self.parts = [memoryview(part) for part in parts if part]
        self.head, self.received, self.is_cut_off = b"", 0, False

    def step(self):
        """Goes on until the socket blocks. Returns the events to wait for, or 0 at the end."""
        try:
            while self.parts:
                self.parts[0] = self.parts[0][self.connection.send(self.parts[0][:SOCKET_BYTES]):]
                if not self.parts[0]:
                    self.parts.pop(0)
            while self.reads and (len(self.head) < 32 or self.received < 4 + self.reply_bytes()):
                data = self.connection.recv(MIB)
                if not data:
                    raise ConnectionResetError
                self.head += data[:32 - len(self.head)]
                self.received += len(data)
        except WOULD_BLOCK:
            return selectors.EVENT_WRITE if self.parts else selectors.EVENT_READ
        except OSError:
            self.is_cut_off = True
        return 0

    def reply_bytes(self):
        return int.from_bytes(self.head[:4], "big") & ~LAST_FRAGMENT

    def has_succeeded(self):
        return not self.is_cut_off and self.head[28:] == u32(OK)


def carry_on(talks, is_over=None):
    """Runs the talks at once: to their end, or else until `is_over`."""
    deadline = time.monotonic() + PATIENCE_S
    with selectors.DefaultSelector() as selector:
        for talk in talks:
            talk.connection.setblocking(False)
            if events := talk.step():
                selector.register(talk.connection, events, talk)
        while not is_over() if is_over else selector.get_map():
            assert is_over or time.monotonic() < deadline, "never: the talks end"
            for key, _ in selector.select(0.2):
                if not (events := key.data.step()):
                    selector.unregister(key.fileobj)
                elif events != key.events:
                    selector.modify(key.fileobj, events, key.data)


def ask_all(members, operations_of):
    """Every member sends one request at the same moment, which must succeed. Returns how many had to repeat it."""
    talks = [Talk(member.connection, member.record(operations_of(member)), reads=True) for member in members]
    carry_on(talks)
    repeated = 0
    for member, talk in zip(members, talks, strict=True):
        member.connection.settimeout(PATIENCE_S)
        if talk.has_succeeded():
            member.sequence += 1
            continue
        # The slot's state is unknown, so the member mounts again.
        repeated += 1
        member.disconnect()
        member.create_session()
        member.call(*operations_of(member))
    return repeated
