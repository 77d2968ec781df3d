#!/usr/bin/env python3
"""Runs the administrator's commands for a guest, which cannot reach the loopback ports of `openefs dev`.

usage: administer.py OPENEFS_BINARY DATA_DIRECTORY ADDRESS
"""

import subprocess
import sys
import xmlrpc.server


def run(*words):
    done = subprocess.run([sys.argv[1], *words, "--data-dir", sys.argv[2]], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


with xmlrpc.server.SimpleXMLRPCServer((sys.argv[3], 0), logRequests=False) as server:
    server.register_function(run)
    print("http://{}:{}".format(*server.server_address), flush=True)
    server.serve_forever()
