"""Runs a test in network and mount namespaces of its own, where it may add addresses and edit /etc/hosts."""

import os
import subprocess
import sys


def ip(words):
    subprocess.run(["ip", *words.split()], check=True)


def enter():
    """Starts the program again, once. Its loopback interface is up."""
    if "OPENEFS_OWN_NAMESPACES" not in os.environ:
        os.environ.update(OPENEFS_OWN_NAMESPACES="1", PATH=os.environ["PATH"] + ":/usr/sbin:/sbin")
        os.execvp("unshare", ["unshare", "-nm" if os.geteuid() == 0 else "-Urnm", "sh", "-c",
                              'mount -t tmpfs tmpfs /run && echo 127.0.0.1 localhost >/run/hosts && '
                              'mount --bind /run/hosts /etc/hosts && exec "$@"',
                              "sh", sys.executable, "-B", *sys.argv])
    ip("link set lo up")
