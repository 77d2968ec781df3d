"""The fifteen processes of deploy/local/cluster, on small disks and with small caches."""

import ctypes
import http.client
import json
import os
import pathlib
import re
import shutil
import subprocess

import preload
from bucket import set_bucket
from disks import Disk, Injector

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "deploy/local/cluster"
PRIVATE = pathlib.Path("/run")  # a tmpfs of this mount namespace
MIB = 1 << 20
ZONES = "abc"
DATA_NODES = [f"datanode-{zone}{number}" for zone in ZONES for number in (1, 2)]
METADATA_NODES, FRONT_ENDS, CONTROL_NODES = (
    [f"{role}-{zone}" for zone in ZONES] for role in ("metadata", "frontend", "control"))
NODES = METADATA_NODES + DATA_NODES + FRONT_ENDS + CONTROL_NODES

CODE_EXPANSION = 2  # Reed-Solomon 3+3
DATA_DISK_BYTES = 256 * MIB
METADATA_DISK_BYTES = 768 * MIB
METADATA_FULLNESS = 0.78
SETTINGS = {
    "datanode": {"segment_bytes": 4 * MIB, "reserve_bytes": 10 * MIB},
    "metadata": {"metadata_cache_bytes": 8 * MIB, "reserve_bytes": 32 * MIB},
    "frontend": {"read_cache_bytes": 8 * MIB},
}
COMMAND_LIMIT_S = 600
# Under load, some late fragments always wait for repair.
USUAL_REPAIRS = 32


def role_of(node):
    return node.split("-")[0]


def zone_of(node):
    return node.split("-")[1][0]


class Cluster:
    def __init__(self, openefs, directory, seconds_ago):
        """Starts the cluster in the past, and moves this process to the network of its clients."""
        self.directory = directory
        self.openefs = shutil.copy(openefs, PRIVATE / "openefs")  # a build may replace the original
        self.injector = Injector(PRIVATE)
        clock_library, clock_environment, self.clock = preload.build("slow_clock", PRIVATE, words=2)
        self.set_clock(seconds_ago)
        self.environment = {**os.environ, **self.injector.environment, **clock_environment, "OPENEFS_TEST_SCALE": "small",
                            "LD_PRELOAD": f"{self.injector.library} {clock_library}"}
        self.disks = {
            node: Disk(directory / "data" / node, DATA_DISK_BYTES if node in DATA_NODES else METADATA_DISK_BYTES)
            for node in METADATA_NODES + DATA_NODES}
        (directory / "settings").write_text(f"CLUSTER_ID={os.urandom(16).hex()}\n")
        for role, settings in SETTINGS.items():
            lines = (f"{key}: {value}\n" for key, value in settings.items())
            (directory / f"extra-{role}.yaml").write_text("".join(lines))
        self.script("up", "--openefs", self.openefs)
        with self.network("hub").open() as hub:
            assert ctypes.CDLL(None).setns(hub.fileno(), 0) == 0
        self.reset_ballast()
        self.file_system = self.must("fs", "list")[0]["FileSystemId"]
        self.bucket = set_bucket(self)

    def set_clock(self, seconds_ago):
        self.clock[0] = seconds_ago

    def set_control_clock(self, seconds_ago):
        self.clock[1] = seconds_ago

    def reset_ballast(self):
        """Files fill the data disks. They have too little metadata to fill the others."""
        for node, disk in self.disks.items():
            disk.fill_to(METADATA_FULLNESS if node in METADATA_NODES else 0)

    def script(self, verb, *words):
        with (self.directory / "commands.log").open("a") as log:
            subprocess.run([SCRIPT, verb, self.directory, *words], env=self.environment, stdout=log, stderr=log,
                           check=True, timeout=COMMAND_LIMIT_S)

    def admin(self, *words):
        command = [self.openefs, *words, "--config", self.directory / "nodes/control-a.yaml"]
        return subprocess.run(command, capture_output=True, text=True, timeout=COMMAND_LIMIT_S)

    def ask(self, *words):
        """What the command prints as JSON, or None if it fails."""
        result = self.admin(*words, "--json")
        return json.loads(result.stdout) if result.returncode == 0 else None

    def must(self, *words):
        """What the command prints as JSON, if anything."""
        result = self.admin(*words, "--json")
        assert result.returncode == 0, f"{' '.join(words)}: {result.stderr}"
        return json.loads(result.stdout or "null")

    def set_backup_store(self):
        result = self.admin("backup", "set-store", self.directory / "backups", "--recovery-key", self.directory / "recovery-key")
        assert result.returncode == 0, result.stderr

    def in_store(self, verb, *words):
        """A backup command that works without the cluster."""
        command = [self.openefs, "backup", verb, self.directory / "backups", *words, "--recovery-key", self.directory / "recovery-key"]
        return subprocess.run(command, capture_output=True, text=True, timeout=COMMAND_LIMIT_S)

    def network(self, node):
        return next(PRIVATE.glob("netns/*-" + node))

    def ip(self, node, *words):
        subprocess.run(["nsenter", f"--net={self.network(node)}", "ip", *words], check=True)

    def setting(self, node, key):
        return re.search(f"^{key}: (.*)", (self.directory / f"nodes/{node}.yaml").read_text(), re.M)[1]

    def node_id(self, node):
        return int(self.setting(node, "node_id"))

    def address(self, node):
        return self.setting(node, "metrics_listen").split(":")[0]

    def pid(self, node):
        return int((self.directory / f"run/{node}.pid").read_text().split()[0])

    def runs(self, node):
        """True until the last thread has exited, and so released the node's locks and ports."""
        return os.path.exists(f"/proc/{self.pid(node)}")

    def times_logged(self, node, event):
        return (self.directory / f"log/{node}.log").read_bytes().count(event.encode())

    def metric(self, node, name):
        """The sum over all labels, or None if the node does not answer."""
        connection = http.client.HTTPConnection(self.setting(node, "metrics_listen"), timeout=10)
        try:
            connection.request("GET", "/metrics")
            page = connection.getresponse().read().decode()
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()
        return sum(map(float, re.findall(rf"^openefs_{re.escape(name)}(?:{{.*}})? (\S+)$", page, re.M)))

    def data_disk_bytes(self):
        return sum(self.disks[node].node_bytes() for node in DATA_NODES)

    def status(self):
        """None unless the cluster serves."""
        text = self.admin("cluster", "status", "--json").stdout
        (self.directory / "last-status.json").write_text(text)
        status = json.loads(text or "{}")
        return status if status.get("serving") and "data_nodes" in status else None

    def leader(self):
        """The node that leads the first file system's group, or None."""
        status = self.status()
        if status is None:
            return None
        leaders = [group["leader"] for group in status["groups"]
                   if group["id"] == status["group_of_file_system"][self.file_system]]
        return next((node for node in METADATA_NODES if self.node_id(node) in leaders), None)

    def symptoms(self, node, status):
        """What `status` reports about a metadata or data node."""
        node_id = self.node_id(node)
        entries = status["data_nodes" if node in DATA_NODES else "metadata_nodes"]
        entry = next((each for each in entries if each["id"] == node_id), {})
        found = {
            "down": entry.get("status") != "up" and not entry.get("formed"),
            "failed": entry.get("failure"),
            "full": entry.get("full"),
            "sick": any((disk["role"], disk["id"]) == (role_of(node), node_id) for disk in status["sick_disks"]),
        }
        return {symptom for symptom, present in found.items() if present}

    def has_recovered(self):
        """Whether the cluster has the redundancy for another fault."""
        status = self.status()
        return (status is not None
                and not any(self.symptoms(node, status) for node in self.disks)
                and all(len(group.get("voters", [])) == len(ZONES) and not group["changing"]
                        and not group["need_snapshot"] for group in status["groups"])
                and not (status["broken_links"] or status["places_moving"] or status["places_waiting"])
                and status["repairs_waiting"] <= USUAL_REPAIRS
                and all(self.metric(node, "raft_rebuilding") == 0 for node in METADATA_NODES))
