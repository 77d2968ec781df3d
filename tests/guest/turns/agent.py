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
def requests_sent(*names):
    """Counts those of the mount that has the working directory."""
    with open("/proc/self/mountstats", encoding="ascii") as statistics:
        lines = statistics.read().split(f" mounted on {os.path.dirname(os.getcwd())} ")[1].split("\ndevice ")[0].splitlines()
    return {"count": sum(int(words[1]) for words in map(str.split, lines) if words and words[0][:-1] in names)}


@operation
def as_user(user, name, *arguments):
    os.setegid(user)
    os.seteuid(user)
    try:
        return OPERATIONS[name](*arguments)
    finally:
        os.seteuid(0)
        os.setegid(0)


@operation
def ask_server():
    os.statvfs(".")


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
def read_direct(descriptor):
    """Sees what other hosts have written, without a lock."""
    flags = fcntl.fcntl(descriptor, fcntl.F_GETFL)
    fcntl.fcntl(descriptor, fcntl.F_SETFL, flags | os.O_DIRECT)
    try:
        return contents(descriptor)
    finally:
        fcntl.fcntl(descriptor, fcntl.F_SETFL, flags)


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
def wait_for_lock(descriptor, kind, shared):
    LOCKS[kind](descriptor, fcntl.LOCK_SH if shared else fcntl.LOCK_EX)


@operation
def is_locked(name):
    """Takes no lock. Opening for writing recalls the delegations, under which a host keeps its locks to itself."""
    with opened(name, os.O_RDWR) as descriptor:
        os.utime(descriptor)  # returns this host's own delegation
        found = fcntl.fcntl(descriptor, fcntl.F_GETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0))
        return {"locked": struct.unpack_from("h", found)[0] != fcntl.F_UNLCK}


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
    OPERATIONS.update(chmod=os.chmod, chown=os.chown, close=os.close, mkdir=os.mkdir, link=os.link, rename=os.rename, unlink=os.unlink)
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
