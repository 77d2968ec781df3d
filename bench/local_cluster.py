"""A temporary deploy/local/cluster for benchmarks, and Linux clients in its zones. Needs root."""
import contextlib
import ctypes
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, TextIO

ROOT = Path(__file__).resolve().parent.parent
ZONES = "abc"
BOOT_LIMIT_S = 100
COMMAND_LIMIT_S = 300
MOUNT_OPTIONS = "rsize=1048576,wsize=1048576,hard,timeo=600,retrans=2"
# Runs in a client: executes each line that the host sends, and answers with its status.
SHELL = """
remount() {{ cd / && umount -i /mnt/nfs && mount.nfs4 {server}:/ /mnt/nfs -o $NFS_OPTIONS && cd /mnt/nfs; }}
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
exec 3<>/dev/tcp/{host}/{port}
while read -r -u 3 line; do eval "$line" >/run/said 2>&1 3>&-; echo "$? $(tail -n 1 /run/said)" >&3; done
"""


class Failure(Exception):
    """The measurement cannot go on."""


def run(*words: object, **options: Any) -> str:
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True, **options)
    if done.returncode != 0:
        said = (done.stderr or done.stdout).strip()
        raise Failure(f"{' '.join(map(str, words[:2]))}: {said}")
    return str(done.stdout).strip()


def address(zone: str, host: int) -> str:
    return f"10.77.{ZONES.index(zone) + 1}.{host}"


def front_end(zone: str) -> str:
    return address(zone, 31)


@contextlib.contextmanager
def background(words: Sequence[object], **options: Any) -> Iterator["subprocess.Popen[bytes]"]:
    with subprocess.Popen(list(map(str, words)), stdin=subprocess.DEVNULL, start_new_session=True,
                          **options) as process:
        try:
            yield process
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGTERM)


def set_network(namespace: int) -> None:
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.setns(namespace, 0) != 0:
        raise Failure(f"cannot enter a network namespace: {os.strerror(ctypes.get_errno())}")


class Client:
    """A shell in a Linux client's mount."""

    def __init__(self, link: TextIO) -> None:
        self.link = link

    def run(self, line: str) -> None:
        print(line, file=self.link, flush=True)
        answer = self.link.readline()
        if not answer.startswith("0 "):
            raise Failure(f"{line}: {answer.strip() or 'the client died'}")


class Cluster:
    def __init__(self, directory: Path, openefs: str) -> None:
        self.directory = directory
        self.openefs = openefs
        self.clients = 0

    def run(self, command: str, *words: object) -> str:
        return run(ROOT / "deploy/local/cluster", command, self.directory, *words)

    def pin_leader(self, zone: str) -> None:
        self.admin("cluster", "transfer", "--to", ZONES.index(zone) + 1)

    def admin(self, *words: object) -> str:
        return self.run("exec", self.openefs, *words, "--config", self.directory / "nodes/control-a.yaml")

    def bench(self, *words: object) -> Any:
        """The result of `openefs bench` in zone a. There is no warm-up unless `words` ask for one."""
        warm_up = () if "--warmup-seconds" in words else ("--warmup-seconds", 0)
        return json.loads(self.run("exec", "az-a", self.openefs, "bench", *words, "--server", front_end("a"),
                                   *warm_up, "--quiet", "--json", "-"))[0]

    def metric(self, node: str, series: str) -> float:
        """The sum over all labels that `series` leaves out."""
        listen = re.findall(r"^metrics_listen: (.*)", (self.directory / f"nodes/{node}.yaml").read_text(), re.M)[0]
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with self.entered("a"), opener.open(f"http://{listen}/metrics") as page:
            values = re.findall(rf"^openefs_{re.escape(series)}(?:{{.*}})? (\S+)", page.read().decode(), re.M)
        return sum(map(float, values))

    def set_read_cache(self, size: int) -> None:
        """Restarts the front-ends with a read cache of `size` bytes."""
        self.run("stop", *(f"frontend-{zone}" for zone in ZONES))
        (self.directory / "extra-frontend.yaml").write_text(f"read_cache_bytes: {size}\n")
        self.run("up", "--openefs", self.openefs)

    def pid(self, node: str) -> int:
        return int((self.directory / f"run/{node}.pid").read_text().split()[0])

    def namespace(self, zone: str) -> str:
        settings = (self.directory / "settings").read_text().splitlines()
        return dict(line.split("=", 1) for line in settings)["NET"] + f"-{zone}"

    @contextlib.contextmanager
    def entered(self, zone: str) -> Iterator[None]:
        """Sockets and processes that this thread creates meanwhile are in `zone`."""
        with open("/proc/thread-self/ns/net") as outside, \
                open(f"/run/netns/{self.namespace(zone)}") as inside:
            set_network(inside.fileno())
            try:
                yield
            finally:
                set_network(outside.fileno())

    @contextlib.contextmanager
    def client(self, zone: str, version: str, server: str = "") -> Iterator[Client]:
        """Boots a user-mode Linux in `zone`, which mounts `server` or that zone's front-end."""
        with self.entered(zone):
            listener = socket.create_server((address(zone, 1), 0))
        host, port = listener.getsockname()
        server = server or front_end(zone)
        settings = {"NFS_OPTIONS": f"vers={version},{MOUNT_OPTIONS}", "GUEST_TICK_S": "0.05",
                    "GUEST_MEMORY_MIB": "384", "GUEST_FIRST_HOST": str(self.clients),
                    "GUEST_TIMEOUT_S": "3600"}
        self.clients += 1
        guest = [ROOT / "tests/guest/guest", "--net", self.namespace(zone), f"{server}:/",
                 "exec", "bash", "-c", SHELL.format(server=server, host=host, port=port)]
        with listener, contextlib.ExitStack() as links, \
                background(guest, env=os.environ | settings, stdout=sys.stderr):
            listener.settimeout(BOOT_LIMIT_S)
            try:
                link = links.enter_context(listener.accept()[0])
            except TimeoutError:
                raise Failure(f"the client in zone {zone} did not start") from None
            link.settimeout(COMMAND_LIMIT_S)
            yield Client(links.enter_context(link.makefile("rw")))


@contextlib.contextmanager
def running(openefs: str, *options: object) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory(prefix="openefs-bench-") as directory:
        cluster = Cluster(Path(directory), openefs)
        try:
            cluster.run("up", "--openefs", openefs, *options)
            yield cluster
        finally:
            cluster.run("down")
