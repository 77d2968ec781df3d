"""Forwards TCP connections to a Unix socket in a pod's volume. It runs on the node.

usage: forward_socket.py ADDRESS PORT DIRECTORY_PATTERN NAME
"""

import contextlib
import glob
import os
import select
import socket
import sys
import threading


def connect(pattern, name):
    for directory in glob.glob(pattern):
        handle = os.open(directory, os.O_PATH)  # the whole path is too long for a socket's address
        inner = socket.socket(socket.AF_UNIX)
        failed = inner.connect_ex(f"/proc/self/fd/{handle}/{name}")
        os.close(handle)
        if not failed:
            return inner
        inner.close()
    raise ConnectionRefusedError()


def forward(outer, pattern, name):
    with contextlib.suppress(OSError), outer, connect(pattern, name) as inner:
        while True:
            source = select.select([outer, inner], [], [])[0][0]
            data = source.recv(1 << 16)
            if not data:
                return
            (inner if source is outer else outer).sendall(data)


def main(address, port, pattern, name):
    listener = socket.create_server((address, int(port)))
    while True:
        threading.Thread(target=forward, args=(listener.accept()[0], pattern, name)).start()


if __name__ == "__main__":
    main(*sys.argv[1:])
