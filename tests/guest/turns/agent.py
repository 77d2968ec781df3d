"""Makes the file operations that driver.py asks for, in a guest's working directory.

usage: agent.py ADDRESS PORT

It serves one connection. A request is a line of JSON with the name of an operation and its arguments. The reply has
what the operation saw, or the name of its error.
"""

import contextlib
import ctypes
import errno
import fcntl
import json
import mmap
import os
import socket
import struct
import sys
import time

OPERATIONS = {}
LOCKS = {"fcntl": fcntl.lockf, "flock": fcntl.flock}
# The kernel may send a CLOSE, or the REMOVE of a ".nfs" name, after close() has returned.
AFTER_CLOSE_S = 0.1
LIBC = ctypes.CDLL(None, use_errno=True)
AT_FDCWD, AT_STATX_FORCE_SYNC, STATX_BASIC_STATS = -100, 0x2000, 0x7FF


def operation(function):
    OPERATIONS[function.__name__] = function
    return function


@contextlib.contextmanager
def opened(name, flags):
    descriptor = os.open(name, flags, 0o644)
    try:
        yield descriptor
    finally:
        os.close(descriptor)


@contextlib.contextmanager
def locked(descriptor, kind, mode):
    LOCKS[kind](descriptor, mode)
    yield
    LOCKS[kind](descriptor, fcntl.LOCK_UN)


def inode(descriptor):
    return os.fstat(descriptor).st_ino


def contents(descriptor):
    data = b""
    while piece := os.pread(descriptor, 1 << 16, len(data)):
        data += piece
    return {"data": data.decode("latin-1")}


def write_all(descriptor, text):
    data = text.encode()
    while data:
        data = data[os.write(descriptor, data):]


@operation
def opens_sent():
    with open("/proc/self/mountstats", encoding="ascii") as lines:
        return {"count": sum(int(words[1]) for words in map(str.split, lines) if words[:1] in (["OPEN:"], ["OPEN_NOATTR:"]))}


@operation
def read(name):
    with opened(name, os.O_RDONLY) as descriptor:
        return {"inode": inode(descriptor), **contents(descriptor)}


@operation
def write(name, flags, text, sync):
    with opened(name, os.O_WRONLY | flags) as descriptor:
        write_all(descriptor, text)
        if sync:
            os.fsync(descriptor)
        return {"inode": inode(descriptor), "size": os.lseek(descriptor, 0, os.SEEK_CUR)}


@operation
def append_locked(name, kind, text):
    with opened(name, os.O_RDWR) as descriptor, locked(descriptor, kind, fcntl.LOCK_EX):
        before = {"inode": inode(descriptor), **contents(descriptor)}
        os.lseek(descriptor, 0, os.SEEK_END)
        write_all(descriptor, text)
        return before


@operation
def write_mapped(name, offset, text):
    with opened(name, os.O_RDWR) as descriptor, mmap.mmap(descriptor, 0) as memory:
        before = {"inode": inode(descriptor), "data": memory[:].decode("latin-1")}
        if offset + len(text) <= len(memory):
            memory[offset:offset + len(text)] = text.encode()
            memory.flush()
        return before


@operation
def look_up(name):
    """Opening a directory revalidates it, and with that the names in it."""
    with opened(os.path.dirname(name), os.O_DIRECTORY):
        return {"inode": os.stat(name).st_ino}


@operation
def ask_attributes(name):
    """Unlike stat(), this asks the server."""
    statx = ctypes.create_string_buffer(256)
    if LIBC.statx(AT_FDCWD, name.encode(), AT_STATX_FORCE_SYNC, STATX_BASIC_STATS, statx):
        raise OSError(ctypes.get_errno(), name)
    number, size = struct.unpack_from("=32xQQ", statx)
    return {"inode": number, "size": size}


@operation
def list_directory(name):
    return {"links": {entry.path: entry.stat().st_nlink for entry in os.scandir(name)}}


@operation
def fill_block(prefix, size):
    """Uses up inode numbers, so that the next file has the first of a block."""
    for number in range(size):
        os.symlink("nothing", f"{prefix}-{number}")
        if os.lstat(f"{prefix}-{number}").st_ino % size == size - 1:
            break


@operation
def hold(name, flags):
    descriptor = os.open(name, flags, 0o644)
    return {"descriptor": descriptor, "inode": inode(descriptor)}


@operation
def read_held(descriptor, kind):
    """It makes no fstat(), which can give ESTALE for a file that another host has removed, with Linux's server too."""
    if kind:
        with locked(descriptor, kind, fcntl.LOCK_SH):
            return contents(descriptor)
    os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
    return contents(descriptor)


@operation
def append_held(descriptor, text):
    os.lseek(descriptor, 0, os.SEEK_END)
    write_all(descriptor, text)
    os.fsync(descriptor)
    return {"size": os.lseek(descriptor, 0, os.SEEK_CUR)}


@operation
def try_lock(descriptor, kind):
    LOCKS[kind](descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)


@operation
def unlock(descriptor, kind):
    LOCKS[kind](descriptor, fcntl.LOCK_UN)


@operation
def release(descriptor):
    os.close(descriptor)
    # The first round trip waits for a server that is away, and the second follows whatever the kernel sent late.
    os.statvfs(".")
    time.sleep(AFTER_CLOSE_S)
    os.statvfs(".")


def main():
    OPERATIONS.update(mkdir=os.mkdir, link=os.link, rename=os.rename, unlink=os.unlink)
    with socket.create_server((sys.argv[1], int(sys.argv[2]))) as listener:
        connection = listener.accept()[0]
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    for line in connection.makefile():
        name, *arguments = json.loads(line)
        try:
            reply = OPERATIONS[name](*arguments) or {}
        except OSError as error:
            reply = {"error": errno.errorcode[error.errno]}
        connection.sendall(json.dumps(reply).encode() + b"\n")


if __name__ == "__main__":
    main()
