"""A bucket, a backup store and a peer that are far away. The test and the benchmark of distant links share it."""

import collections
import contextlib
import importlib
import os
import pathlib
import queue
import random
import re
import socket
import socketserver
import struct
import sys
import tempfile
import threading
import time

import s3_memory

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / "cli"), str(TESTS / "harness")]
dev, nfs_client, peers, waiting = map(importlib.import_module, ("dev", "nfs_client", "peers", "waiting"))

KIB, MIB = 1 << 10, 1 << 20
OBJECT, PACK = r"/cold-data/\w{32}$", r"/packs/fs-\w+/\w+$"
CHUNK_BYTES = 128 * KIB
GATHER_LIMIT_S = 15  # less than a request may stall


class Pace:
    """Lets bytes pass at a rate."""

    def __init__(self, rate):
        self.rate, self.free_at, self.lock = rate, 0, threading.Lock()

    def take(self, count):
        """When they have passed. A late sender may catch up by a moment."""
        with self.lock:
            self.free_at = max(self.free_at, time.monotonic() - 0.02) + count / self.rate
            return self.free_at


class SlowLink(socketserver.ThreadingTCPServer):
    """Forwards to a port on loopback. `rate` limits each connection, and `total_rate` all together, in each direction."""

    daemon_threads, request_queue_size = True, 256

    def __init__(self, case, port, rate=6 * MIB, total_rate=float("inf"), delay_s=0.03):
        super().__init__(("127.0.0.1", 0), None, bind_and_activate=False)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, CHUNK_BYTES)
        self.server_bind()
        self.server_activate()
        self.port, self.rate, self.delay_s = port, rate, delay_s
        self.totals = Pace(total_rate), Pace(total_rate)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.moving, self.most_moving = set(), 0  # connections with a backlog
        threading.Thread(target=self.serve_forever, daemon=True).start()
        case.addCleanup(self.server_close)
        case.addCleanup(self.shutdown)

    def finish_request(self, near, _):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as far:
            for end in near, far:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            answers = threading.Thread(target=self.carry, args=(far, near, self.totals[1], 0), daemon=True)
            answers.start()
            self.carry(near, far, self.totals[0], self.delay_s)
            answers.join()

    def carry(self, source, target, total, delay_s):
        pace, under_way = Pace(self.rate), queue.SimpleQueue()
        sender = threading.Thread(target=self.deliver, args=(under_way, target), daemon=True)
        sender.start()
        with contextlib.suppress(OSError):
            while data := source.recv(CHUNK_BYTES):
                if len(data) == CHUNK_BYTES:
                    self.moving.add(source)
                    self.most_moving = max(self.most_moving, len(self.moving))
                time.sleep(max(max(pace.take(len(data)), total.take(len(data))) - time.monotonic(), 0))
                self.moving.discard(source)
                under_way.put((time.monotonic() + delay_s, data))
        under_way.put(None)
        sender.join()

    @staticmethod
    def deliver(under_way, target):
        with contextlib.suppress(OSError):
            for due, data in iter(under_way.get, None):
                if (left := due - time.monotonic()) > 0:
                    time.sleep(left)
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)


class Handler(s3_memory.Handler):
    def parse_request(self):
        self.began = time.monotonic()
        return super().parse_request()

    def serve(self):
        server, body = self.server, self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if len(body) < int(self.headers.get("Content-Length", 0)):
            self.close_connection = True
            return
        is_watched = self.command == server.method and re.search(server.pattern, self.path)
        if is_watched and not server.admit(self.began):
            status, content = 503, "SlowDown"
        else:
            with server.lock:
                status, content = self.answer(body)
        if isinstance(content, str):
            content = f"<Error><Code>{content}</Code></Error>".encode()
        self.send_response_only(status)
        self.send_header("ETag", '"0"')
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)
        if is_watched:
            server.last_s = time.monotonic()

    do_GET = do_PUT = do_DELETE = serve


class WatchedServer(s3_memory.Server):
    """Counts one kind of request, and may hold or refuse it."""

    def __init__(self, case):
        self.changed = threading.Condition()
        self.watch("", "")
        super().__init__(case)
        self.RequestHandlerClass = Handler

    def watch(self, method, pattern, gather=0, skip=0, capacity=float("inf")):
        """After `skip` requests, the next ones wait until there are `gather` at once. Beyond `capacity` they are refused."""
        self.method, self.pattern, self.gather, self.skip, self.capacity = method, pattern, gather, skip, capacity
        self.counts, self.first_s, self.last_s = collections.Counter(), float("inf"), 0

    def admit(self, began):
        counts = self.counts
        with self.changed:
            self.first_s = min(self.first_s, began)
            if counts["running"] >= self.capacity:
                counts["refused"] += 1
                return False
            counts.update(["running", "served"])
            counts["most"] = max(counts["most"], counts["running"])
            self.changed.notify_all()
            if counts["served"] > self.skip and not self.changed.wait_for(lambda: counts["most"] >= self.gather, GATHER_LIMIT_S):
                self.gather = 0
            if self.capacity < float("inf"):
                self.changed.wait_for(lambda: False, 0.02)  # the time for which it takes a place
            counts["running"] -= 1
        return True

    def stored_bytes(self, bucket):
        with self.lock:
            return sum(len(data) for key, data in self.buckets[bucket].items() if re.search(OBJECT, "/" + key))


class Client(nfs_client.Client):
    io_bytes = MIB

    def read_range(self, file, offset):
        result = self.call(nfs_client.putfh(file), nfs_client.u32(25) + nfs_client.ANONYMOUS + struct.pack(">QI", offset, MIB))
        result.take("I")
        return result.opaque()


def contents(name, offset, size):
    """Up to a MiB, which does not compress and differs from every other."""
    return (f"{name} {offset} ".encode() + NOISE)[:min(size - offset, MIB)]


NOISE = random.Random(1).randbytes(MIB)


class Site(peers.Site):
    """`openefs dev` with a file system `logs`, whose files become cold in a day. It lives as long as `case`."""

    def __init__(self, case, region="eu-east-1"):
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            del os.environ[name]
        self.scratch = pathlib.Path(case.enterContext(tempfile.TemporaryDirectory(prefix="openefs-distant-")))
        os.environ.update(AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="secret", AWS_EC2_METADATA_DISABLED="true",
                          AWS_CONFIG_FILE=str(self.scratch / "none"), AWS_SHARED_CREDENTIALS_FILE=str(self.scratch / "none"),
                          AWS_DEFAULT_REGION="us-east-1", no_proxy="127.0.0.1")
        self.days, self.sizes = 0, {}
        super().__init__(region)
        case.addCleanup(self.stop)
        self.command("fs", "create", "logs", "--ia-after", "1")
        self.command("backup", "policy", "logs", "off")

    def start(self, nfs_port=None):
        self.options = "--days-ahead", str(self.days)
        super().start(nfs_port)

    def mount(self, fs="logs"):
        return Client((self.address_of(fs), self.nfs_port))

    def write(self, count, size):
        with self.mount() as client:
            root = client.mount()
            for name in [f"file{len(self.sizes) + number}" for number in range(count)]:
                self.sizes[name] = size
                file, stateid = client.open(root, name)
                for offset in range(0, size, MIB):
                    client.write(file, offset, contents(name, offset, size), stateid)
                client.close(file, stateid)

    def wrong_files(self, sizes, fs="logs"):
        with self.mount(fs) as client:
            return [name for name, size in sizes.items() for file in [client.mount(name)]
                    if any(client.read_range(file, offset) != contents(name, offset, size) for offset in range(0, size, MIB))]

    def make_cold(self):
        self.days += 3
        self.restart(lambda: None)
        size = sum(self.sizes.values())
        waiting.wait_for(lambda: self.json("fs", "describe", "logs")["SizeInBytes"].get("ValueInIA", 0) >= size,
                         "the files are cold", 400)

    def set_bucket(self, name, endpoint):
        self.command("cluster", "bucket", "set", f"s3://{name}", "--endpoint", endpoint)

    def drain(self):
        self.command("cluster", "bucket", "drain", "--yes")
        waiting.wait_for(lambda: not self.json("cluster", "status").get("bucket"), "the bucket is drained", 400)

    def set_store(self, endpoint):
        """Returns the arguments of commands that need no cluster."""
        store = ["s3://backups", "--endpoint", endpoint, "--recovery-key", self.scratch / "key"]
        self.command("backup", "set-store", *store)
        return store

    def back_up(self):
        return re.findall(r"recovery-point:([\w-]+)", self.command("backup", "create", "logs", "--json"))[-1]

    def replicate_to(self, other, link):
        """`link` leads to this site's API. Returns the replica."""
        self.link.url = f"https://{link.address}"
        self.add_peer(other)
        other.add_peer(self)
        return self.json("replication", "create", "logs", "--region", other.region, "--no-wait")["Destinations"][0]["FileSystemId"]
