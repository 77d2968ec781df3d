"""What the tests that stand before `openefs dev` have in common."""

import os
import sys

import launcher
import nfs_client
import ports
from waiting import wait_for

free_port, nfs_null = ports.free_port, nfs_client.nfs_null

PATIENCE_S = launcher.PATIENCE_S
SKIPPED = 77  # what ctest takes for a test that was skipped

OPENEFS = ""


def run_tests():
    """The main program of every test here: its argument is the program that is tested."""
    global OPENEFS
    OPENEFS = os.path.abspath(sys.argv[1])
    launcher.run_tests()


def skip(why):
    print("skipped:", why)
    sys.exit(SKIPPED)


def wait(look):
    return wait_for(look, "what the test waits for", PATIENCE_S)


class Dev(launcher.Dev):
    def __init__(self, *options, program=None, **more):
        super().__init__(*options, program=program or OPENEFS, **more)
