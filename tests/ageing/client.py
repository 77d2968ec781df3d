"""Files by path over the hard mount of tests/harness/nfs_client.py, which here retries for ever."""

import importlib
import math
import pathlib
import struct
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
nfs = importlib.import_module("nfs_client")
OK, opaque, u32 = nfs.OK, nfs.opaque, nfs.u32

CLOSE, LOOKUP, OPEN, PUTROOTFH, READ, READDIR, REMOVE, SETATTR, WRITE = 4, 15, 18, 24, 25, 26, 28, 34, 38
CREATE, GETATTR, RENAME, RECLAIM_COMPLETE = 6, 9, 29, 58
NXIO, XDEV, INVAL, NOXATTR = 6, 18, 22, 10095
SAVEFH, ALLOCATE, COPY, DEALLOCATE, SEEK, CLONE = 32, 59, 60, 62, 69, 71
GETXATTR, SETXATTR, LISTXATTRS, REMOVEXATTR = 72, 73, 74, 75
FILE_SYNC, DIRECTORY, SIZE_ATTRIBUTE = 2, 2, 1 << 4
MODE_ATTRIBUTE, OWNER_ATTRIBUTE = 1 << 1, 1 << 4  # in the second word
MAX_IO = 1 << 20
ANONYMOUS_STATEID, CURRENT_STATEID = nfs.ANONYMOUS, nfs.CURRENT
RETRANSMIT_S = 60  # timeo=600


class NfsError(Exception):
    def __init__(self, message, status=None):
        super().__init__(message)
        self.status = status


class NoSpace(NfsError):
    pass


def u64(value):
    return struct.pack(">Q", value)


def read_opaque(data, at=0):
    return data[at + 4:at + 4 + int.from_bytes(data[at:at + 4], "big")]


def lookups(path):
    return [u32(LOOKUP) + opaque(name.encode()) for name in path.split("/") if name]


def split(path):
    """The way to the directory, and the encoded name in it."""
    directory, _, name = path.rpartition("/")
    return lookups(directory), opaque(name.encode())


class Client(nfs.HardMount):
    io_bytes, patience_s = MAX_IO, math.inf

    def __init__(self, address, minor_version=1):
        self.address, self.minor_version = address, minor_version
        super().__init__((address, 2049), timeout_s=RETRANSMIT_S)

    def create_session(self):
        try:
            super().create_session()
        except nfs.Refused as refused:
            raise NfsError(f"no session: status {refused.args[0]}") from None

    def complete_reclaim(self):
        self._call(u32(RECLAIM_COMPLETE, 0))

    def _call(self, *operations, cache=True):
        """The results after those of SEQUENCE and PUTROOTFH."""
        while True:
            try:
                return self.repeat(self.request, u32(PUTROOTFH), *operations, cache=cache)[52:]
            except nfs.Refused as refused:
                status, = refused.args
            if status != nfs.BADSESSION:
                raise (NoSpace if status == nfs.NOSPC else NfsError)(f"status {status} from {self.address}", status)
            self.create_session()  # a long stall may cost the lease

    def _on_file(self, name, operation, cache=True):
        way = lookups(name)
        return self._call(*way, operation, cache=cache)[8 * len(way) + 8:]

    def create(self, path):
        way, name = split(path)
        self._call(*way, u32(OPEN, 0, 3, 0) + self.owner + u32(1, 0, 0, 0, 0) + name, u32(CLOSE, 0) + CURRENT_STATEID)

    def make_directory(self, path):
        way, name = split(path)
        self._call(*way, u32(CREATE, DIRECTORY) + name + u32(2, 0, MODE_ATTRIBUTE) + opaque(u32(0o755)))

    def rename(self, source, target):
        (source_way, old), (target_way, new) = split(source), split(target)
        self._call(*source_way, u32(SAVEFH), u32(PUTROOTFH), *target_way, u32(RENAME) + old + new)

    def owner_of(self, path):
        return int(read_opaque(self._on_file(path, u32(GETATTR, 2, 0, OWNER_ATTRIBUTE)), 16))

    def write(self, name, offset, data):
        """Returns how many bytes were written."""
        write = u32(WRITE) + ANONYMOUS_STATEID + u64(offset) + u32(FILE_SYNC) + opaque(data)
        return int.from_bytes(self._on_file(name, write)[:4], "big")

    def read(self, name, offset, count):
        """Returns fewer bytes only at the end of the file."""
        data, at_end = bytearray(), False
        while len(data) < count and not at_end:
            extent = u64(offset + len(data)) + u32(min(count - len(data), MAX_IO))
            result = self._on_file(name, u32(READ) + ANONYMOUS_STATEID + extent, cache=False)
            at_end, length = struct.unpack_from(">II", result)
            data += result[8:8 + length]
        return data

    def truncate(self, name, size):
        self._on_file(name, u32(SETATTR) + ANONYMOUS_STATEID + u32(1, SIZE_ATTRIBUTE) + opaque(u64(size)))

    def remove(self, path):
        way, name = split(path)
        self._call(*way, u32(REMOVE) + name)

    def names(self, directory=""):
        names, cookie, verifier = [], bytes(8), bytes(8)
        while True:
            page = self._on_file(directory, u32(READDIR) + cookie + verifier + u32(8192, 8192, 0), cache=False)
            verifier, at = page[:8], 8
            while page[at:at + 4] == u32(1):
                cookie, length = struct.unpack_from(">8sI", page, at + 4)
                names.append(page[at + 16:at + 16 + length].decode())
                at += 16 + length + -length % 4
                at += 8 + 4 * int.from_bytes(page[at:at + 4], "big")  # a bitmap and no attributes
            if page[at + 4:at + 8] == u32(1):
                return names

    # The rest needs minor version 2.

    def allocate(self, name, offset, length):
        self._on_file(name, u32(ALLOCATE) + ANONYMOUS_STATEID + u64(offset) + u64(length))

    def punch(self, name, offset, length):
        self._on_file(name, u32(DEALLOCATE) + ANONYMOUS_STATEID + u64(offset) + u64(length))

    def seek(self, name, offset, hole):
        """The next hole or data. Fails with NXIO if there is none."""
        result = self._on_file(name, u32(SEEK) + ANONYMOUS_STATEID + u64(offset) + u32(hole))
        return int.from_bytes(result[4:12], "big")

    def _share(self, opcode, source, target, offsets_and_count, rest=b""):
        way = [*lookups(source), u32(SAVEFH), u32(PUTROOTFH), *lookups(target)]
        share = u32(opcode) + 2 * ANONYMOUS_STATEID + struct.pack(">3Q", *offsets_and_count) + rest
        return self._call(*way, share)[8 * len(way) + 8:]

    def copy(self, source, target, source_offset=0, target_offset=0, count=0):
        """Returns how many bytes were copied. `source` may be a path; a count of 0 means to its end."""
        result = self._share(COPY, source, target, (source_offset, target_offset, count), u32(1, 1, 0))
        return int.from_bytes(result[4:12], "big")

    def clone(self, source, target, source_offset=0, target_offset=0, count=0):
        self._share(CLONE, source, target, (source_offset, target_offset, count))

    def set_xattr(self, name, key, value):
        self._on_file(name, u32(SETXATTR, 0) + opaque(key.encode()) + opaque(value))

    def remove_xattr(self, name, key):
        self._on_file(name, u32(REMOVEXATTR) + opaque(key.encode()))

    def xattrs(self, name):
        """The values by key."""
        page = self._on_file(name, u32(LISTXATTRS) + u64(0) + u32(MAX_IO), cache=False)
        values, at = {}, 12
        for _ in range(int.from_bytes(page[8:12], "big")):
            key = read_opaque(page, at)
            values[key.decode()] = read_opaque(self._on_file(name, u32(GETXATTR) + opaque(key), cache=False))
            at += len(opaque(key))
        return values
