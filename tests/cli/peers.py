"""Two `openefs dev` clusters that are each other's peers, over links that can be cut."""

import contextlib
import json
import math
import pathlib
import re
import select
import socket
import socketserver
import threading

import dev


class Link(socketserver.ThreadingTCPServer):
    """Forwards to a port on loopback until its budget of bytes is spent."""

    daemon_threads = True

    def __init__(self, port):
        super().__init__(("127.0.0.1", 0), None)
        self.port, self.budget = port, math.inf
        self.url = f"https://127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, near, _):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as far:
            for end in near, far:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                ready = select.select([near, far], [], [])[0][0]
                data = ready.recv(1 << 18)
                self.budget -= len(data)
                if not data or self.budget < 0:
                    return
                (far if ready is near else near).sendall(data)


class Site(dev.Dev):
    def __init__(self, region, **options):
        super().__init__(no_proxy="127.0.0.1", **options)
        self.region = region
        self.link = Link(self.api_port)
        self.key, self.ca, policy = (pathlib.Path(self.directory, name) for name in ("key", "ca", "policy"))
        policy.write_text(json.dumps({"Statement": {"Effect": "Allow", "Action": "elasticfilesystem:Replication*", "Resource": "*"}}))
        self.key.write_text(self.command("access", "create", "peer", "--policy", policy), encoding="utf-8-sig", newline="\r\n")
        self.ca.write_text(self.command("fs", "ca"))

    def command(self, *words):
        done = self.run(*words)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def json(self, *words):
        return json.loads(self.command(*words, "--json"))

    def add_peer(self, other):
        """An API server offers TLS a moment after its start."""
        dev.wait(lambda: self.run("cluster", "peer", "add", other.region, other.link.url,
                                  "--credentials", other.key, "--ca", other.ca).returncode == 0)

    def address_of(self, fs):
        targets = self.json("mount-target", "list", fs)
        return targets[0]["IpAddress"] if targets else re.search(r"(\S+):/ ", self.command("mount-target", "create", fs))[1]

    def destination(self, source):
        return next(each for each in self.json("replication", "list") if each["SourceFileSystemId"] == source)["Destinations"][0]

    def stop(self):
        self.link.shutdown()
        self.link.server_close()
        super().stop()
