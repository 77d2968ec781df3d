"""The driver's connections: to the agents in the guests, to the shell that runs the lab, and to the server's metrics."""

import collections
import http.client
import json
import os
import re
import socket
import sys
import time

from model import Failure

AGENT_PORT = 7078
KEPT_LINES = 60
COUNTERS = {
    "leases granted": r'nfs_lease_events_total\{.*event="grant"',
    "reads under leases": r'nfs_lease_reads_total\{.*source="cache"',
    "local opens": "nfs_local_opens_total",
    "reclaimed opens": "nfs_reclaimed_opens_total",
}


class Journal:
    """The last things that happened. The file TURNS_JOURNAL gets all calls, without their results."""

    def __init__(self):
        self.lines = collections.deque(maxlen=KEPT_LINES)
        self.began = time.monotonic()
        self.file = open(os.environ.get("TURNS_JOURNAL", os.devnull), "w", buffering=1, encoding="utf-8")

    def elapsed(self):
        return time.monotonic() - self.began

    def add(self, text):
        self.lines.append(f"{self.elapsed():7.2f} s  {text}")
        print(time.strftime("%T"), self.lines[-1], file=self.file)


def brief(value):
    return f"<{len(value)} bytes>" if isinstance(value, str) and "\n" in value else str(value)


class Agent:
    def __init__(self, name, address, journal, limit, port=AGENT_PORT):
        self.name, self.journal, self.limit = name, journal, limit
        self.said = ""
        deadline = time.monotonic() + limit
        while True:
            try:
                self.connection = socket.create_connection((address, port), limit)
                break
            except OSError as error:
                if time.monotonic() > deadline:
                    raise Failure(f"the agent of {name} does not listen: {error}") from error
                time.sleep(0.1)
        self.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.replies = self.connection.makefile()

    def call(self, *request):
        self.begin(*request)
        return self.finish()

    def begin(self, *request):
        self.said = f"{self.name}: " + " ".join(map(brief, request))
        self.journal.add("  " + self.said)
        try:
            self.connection.sendall(json.dumps(request).encode() + b"\n")
        except OSError as error:
            raise Failure(f"{self.said}: {error}") from error

    def finish(self):
        said = self.said
        if not self.journal.lines[-1].endswith(said):
            self.journal.add(f"  the end of {said}")
        try:
            line = self.replies.readline()
        except TimeoutError as error:
            raise Failure(f"{said} has not returned after {self.limit} s") from error
        except OSError as error:
            raise Failure(f"{said}: {error}") from error
        if not line:
            raise Failure(f"{said}: the agent has ended")
        reply = json.loads(line)
        if reply:
            self.journal.lines[-1] += " -> " + ", ".join(f"{key} {brief(value)}" for key, value in reply.items())
        return reply


class Shell:
    """serve.sh reads requests from standard output, and answers each with a line on standard input."""

    def __init__(self, journal):
        self.journal, self.request = journal, None

    def begin(self, *words):
        self.request = " ".join(map(str, words))
        self.journal.add(self.request)
        print(self.request, flush=True)

    def finish(self):
        status, _, answer = sys.stdin.readline().strip().partition(" ")
        if status != "done":
            raise Failure(f"the lab could not do this: {self.request}")
        self.journal.add(f"{self.request} is over: {answer}")
        return answer

    def do(self, *words):
        self.begin(*words)
        return self.finish()


def lease_counts(addresses, limit):
    """Returns the sum of each of COUNTERS over these front-ends."""
    text = ""
    for address in addresses:
        deadline = time.monotonic() + limit
        while True:
            connection = http.client.HTTPConnection(address, timeout=limit)
            try:
                connection.request("GET", "/metrics")
                text += connection.getresponse().read().decode()
                break
            except OSError as error:
                if time.monotonic() > deadline:
                    raise Failure(f"no metrics at {address}: {error}") from error
                time.sleep(0.2)
            finally:
                connection.close()
    return collections.Counter({what: sum(map(int, re.findall(rf"^openefs_{pattern}.* (\d+)$", text, re.M)))
                                for what, pattern in COUNTERS.items()})
