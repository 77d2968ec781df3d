#!/usr/bin/env python3
"""Asks an NFS server without a pause whether it is there, and says for how long it was not.

usage: answers.py ADDRESS LOG      a line for each silence: its length in ms, from the last answer to the next one
       answers.py ADDRESS          asks once; status 0 if it answers
"""
import socket
import struct
import sys
import time

PATIENCE_S = 0.1
NULL_CALL = struct.pack(">11I", 0x80000000 | 40, 7, 0, 2, 100003, 4, 0, 0, 0, 0, 0)


def answers(address):
    try:
        with socket.create_connection((address, 2049), PATIENCE_S) as connection:
            connection.sendall(NULL_CALL)
            return len(connection.recv(64)) > 0
    except OSError:
        return False


def main():
    if len(sys.argv) == 2:
        sys.exit(not answers(sys.argv[1]))
    address, log = sys.argv[1:]
    last, silent = time.monotonic(), False
    while True:
        if answers(address):
            now = time.monotonic()
            if silent:
                with open(log, "a") as file:
                    file.write("%d\n" % ((now - last) * 1000))
            last, silent = now, False
        else:
            silent = True
        time.sleep(0.01)


main()
