#!/usr/bin/python3
"""A Linux client imports eight times what Standard holds, with the bucket behind a faulty proxy. Then the cluster is lost, and
its backup is restored onto the same sizes.

usage: bucket_import_test.py OPENEFS_BINARY [OneHost|ThreeHosts]

OPENEFS_IMPORT_MIB  the size of the import. Default: 2048
"""

import collections
import contextlib
import importlib
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys
import time

import boto3

import s3_proxy
import s3_servers

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.append(str(TESTS / "damage"))
single_host, join_test, ports, violations = map(importlib.import_module, ("single_host", "join_test", "ports", "violations"))

MIB = 1 << 20
IMPORT_BYTES = int(os.environ.get("OPENEFS_IMPORT_MIB", "2048")) * MIB
STANDARD_MIB, RESERVE_MIB, METADATA_MIB = 256, 256, 1024
SMALL_FILES = 300
NETWORK = "import"
LIMIT_S = 3600
LOOK_EVERY_S = 5
# `cp` reports what close() says of each file.
IMPORT = 'cp -r "$0" tree'
COMPARE = 'diff -r "$0" tree'


def say(text):
    print(time.strftime("%T"), text, file=sys.stderr, flush=True)


def make_tree(root):
    """Half of it is one file."""
    chance = random.Random(1)
    sizes = {f"small/{number % 10}/{number}": chance.randrange(1 << chance.randint(8, 17)) for number in range(SMALL_FILES)}
    sizes["large"] = IMPORT_BYTES // 2
    while left := IMPORT_BYTES - sum(sizes.values()):
        sizes[f"medium/{len(sizes)}"] = min(left, chance.randrange(MIB, 12 * MIB))
    for name, size in sizes.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        with (root / name).open("wb") as file:
            for offset in range(0, size, MIB):
                file.write(chance.randbytes(min(MIB, size - offset)))


def setUpModule():
    """Guests join the bridge, and reach the hosts' addresses through it."""
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
    commands = [f"netns attach {NETWORK} {os.getpid()}", "link add br0 address 02:77:00:00:00:01 up type bridge",
                "address add 10.77.0.1/16 dev br0", *(f"address add 10.77.{number}.11/24 dev lo" for number in (1, 2, 3))]
    for command in commands:
        subprocess.run(["ip", *command.split()], check=True)
    ports.avoid_other_namespaces()


class Host(single_host.SingleHost):
    def __init__(self, number, directory):
        super().__init__(number, directory, {"data": METADATA_MIB, "disk": STANDARD_MIB + RESERVE_MIB})
        self.address = f"10.77.{number}.11"
        self.zone = join_test.ZONES[number - 1]
        self.subnet = f"--subnet={self.zone}=10.77.{number}.128/25"

    def enter(self, *command):
        code, said, errors = self.set_up(*command, *self.options(self.zone), "--disk", self.path("disk"))
        assert code == 0, errors
        return said


class ImportCase:
    def setUp(self):
        super().setUp()
        self.scratch = pathlib.Path(self.directory)
        for name in [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]:
            del os.environ[name]
        (self.scratch / "keys").write_text("".join(f"[{profile}]\naws_access_key_id = {key}\naws_secret_access_key = secret\n"
                                                   for profile, key in (("default", "test"), ("readers", "reader"))))
        os.environ.update(AWS_SHARED_CREDENTIALS_FILE=str(self.scratch / "keys"), AWS_CONFIG_FILE=str(self.scratch / "none"),
                          AWS_EC2_METADATA_DISABLED="true", AWS_DEFAULT_REGION="us-east-1")
        server = self.server_type(self, tls=False)
        self.s3 = boto3.resource("s3", endpoint_url=server.endpoint)
        for name in "cold", "backups":
            self.s3.Bucket(name).create()
        self.proxy = self.enterContext(s3_proxy.Proxy(server))
        self.proxy.delay_s, self.proxy.drops, self.proxy.corruptions = 0.03, 0.03, 0.02
        make_tree(self.scratch / "tree")

    @contextlib.contextmanager
    def cluster(self, name):
        """Its bucket has the prefix `name`. Nothing else of it remains."""
        directory = self.scratch / name
        with contextlib.ExitStack() as stack:
            stack.callback(shutil.rmtree, directory)
            self.hosts = [Host(number + 1, directory) for number in range(self.host_count)]
            for host in self.hosts:
                stack.callback(host.remove)
            first = self.first = self.hosts[0]
            try:
                said = first.enter("init", "--hosts", str(self.host_count), *(host.subnet for host in self.hosts))
                for host in self.hosts[1:]:
                    host.enter("join", re.search(r"echo (\S+) \| openefs cluster join", said)[1])
                first.must("cluster", "bucket", "set", f"s3://cold/{name}", "--endpoint", self.proxy.endpoint, "--read-profile", "readers")
                yield
                self.assertEqual(violations.logged_violations(directory, "*/etc/*.log"), [])
            except Exception:
                say(first.run("cluster", "status")[1])
                for log in sorted(directory.glob("*/etc/*.log")):
                    say("\n".join([str(log), *log.read_text(errors="replace").splitlines()[-15:]]))
                raise

    def watch(self, what, command, **options):
        """Runs a command, during which no role may end. Prints its time, and what status has said meanwhile."""
        findings, began = collections.Counter(), time.monotonic()
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, **options) as process:
            try:
                while process.poll() is None:
                    self.assertLess(time.monotonic() - began, LIMIT_S, what)
                    self.assertEqual([config for host in self.hosts for config, role in host.roles.items() if role.poll() is not None], [])
                    status = self.first.status()
                    findings.update({f"verdict {status.get('verdict')}, data {status.get('data_safety')}",
                                     *(re.sub(r"\b\d+(?= m?s\b|%)", "N", each["text"]) for each in status.get("findings", ()))})
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        process.wait(LOOK_EVERY_S)
            finally:
                process.terminate()
        say(f"{what}: {time.monotonic() - began:.0f} s; status said" + "".join(f"\n  {count} times: {text}" for text, count in findings.items()))
        self.assertEqual(process.returncode, 0, what)

    def operate(self, what, *words):
        self.watch(what, [join_test.OPENEFS, *words, "--config", self.first.path("etc/control.yaml")])

    def in_client(self, what, script):
        """A new client each time, so nothing is cached."""
        address = json.loads(self.first.must("mount-target", "list", "web", "--json"))[0]["IpAddress"]
        settings = {"NFS_OPTIONS": f"vers=4.1,port={join_test.NFS_PORT},rsize=1048576,wsize=1048576,hard,timeo=600,retrans=2",
                    "GUEST_TIMEOUT_S": str(LIMIT_S), "GUEST_TICK_S": "0.05"}
        self.watch(what, [TESTS / "guest/guest", "--net", NETWORK, address + ":/", "bash", "-c", script, self.scratch / "tree"],
                   env=os.environ | settings)

    def check_bucket_has_the_rest(self, name):
        stored = sum(each.size for each in self.s3.Bucket("cold").objects.filter(Prefix=name + "/cold-data/"))
        say(f"{stored // MIB} MiB in the bucket; requests so far: {dict(self.proxy.data_requests)}\n"
            + self.first.run("cluster", "status")[1].partition("\nDISK ")[0])
        self.assertGreaterEqual(stored, IMPORT_BYTES - STANDARD_MIB * MIB)
        self.operate("fsck", "fsck", "--data")

    def test_an_import_larger_than_the_disks_survives_their_loss(self):
        store = "s3://backups/prod", "--endpoint", self.proxy.endpoint, "--recovery-key", self.scratch / "recovery-key"
        with self.cluster("first"):
            self.first.must("fs", "create", "web", "--ia-after", "30")
            self.in_client(f"import of {IMPORT_BYTES // MIB} MiB", IMPORT)
            self.check_bucket_has_the_rest("first")
            self.first.must("backup", "set-store", *store)
            self.operate("backup", "backup", "create", "web")
        with self.cluster("second"):
            self.first.must("backup", "attach", *store)
            point, = json.loads(self.first.must("backup", "list", "--json"))
            self.operate("restore", "backup", "restore", point["RecoveryPointArn"], "--name", "web")
            self.first.must("mount-target", "create", "web")
            self.in_client("comparison", COMPARE)
            self.check_bucket_has_the_rest("second")


class OneHost(ImportCase, single_host.Case):
    host_count, server_type = 1, s3_servers.Radosgw


class ThreeHosts(ImportCase, single_host.Case):
    host_count, server_type = 3, s3_servers.SeaweedFs


if __name__ == "__main__":
    if "OPENEFS_OWN_NAMESPACES" not in os.environ and "OneHost" not in sys.argv:  # which have no route to the outside
        if code := s3_servers.install_seaweedfs().returncode:
            sys.exit(code)
    single_host.main()
