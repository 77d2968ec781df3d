#!/usr/bin/env python3
"""From the package alone to a mounted file system: hosts with a systemd of their own, `init` on one, `join` on the others, a
real Linux client that mounts, the package replaced on all of them while a client works, one that leaves.

The replacement holds the same program under another version number. That tests the maintainer scripts and the rolling
restart, not compatibility between releases (see tests/releases).

usage: package_test.py PACKAGE_DIRECTORY OPENEFS_BINARY [HOSTS]

PACKAGE_DIRECTORY: where the program was built; the package is made there. HOSTS: 3, or 6 for the long form.
"""

import atexit
import contextlib
import glob
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import hosts as lab

BUILD = OPENEFS = ""
HOSTS = 3
ZONES = 3  # only the first host of each has a metadata node
NFS_PORT = 2049
OLD_PROGRAM, OLD_UNIT = "/usr/local/bin/openefs", "/etc/systemd/system/openefs-control.service"
GUEST = os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "guest", "guest")
PACK = os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", "deploy", "package", "pack")
SKIPPED = 77
UNITS = ("openefs-metadata", "openefs-datanode@disk1", "openefs-control", "openefs-frontend")


def pack(*formats, options=(), revision=1):
    # Several tests may begin with this at once.
    lab.run("flock", BUILD, "cmake", "--build", BUILD, "--target", "openefs_package_files", timeout=900)
    directory = tempfile.mkdtemp(prefix="openefs-package-")
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    return lab.run(PACK, *options, BUILD, directory, *formats, timeout=1800,
                   env={**os.environ, "OPENEFS_REVISION": str(revision)}).stdout.splitlines()


def make_package():
    return pack("deb", options=["--uncompressed"])[0]


def newer(package):
    """The same program under another version number, which it tells itself, too."""
    directory = os.path.dirname(package) + "/newer"
    lab.run("dpkg-deb", "-R", package, directory)
    control = directory + "/DEBIAN/control"
    with open(control) as file:
        text = file.read()
    version = re.search(r"^Version: (.*)-", text, re.M)[1]
    changed = version[:-1] + ("1" if version[-1] != "1" else "2")
    with open(control, "w") as file:
        file.write(text.replace("Version: " + version, "Version: " + changed))
    with open(directory + "/opt/openefs/bin/openefs", "r+b") as file:
        # GCC puts the two strings of cmake/BuildStamp.cmake in reverse order.
        place, = re.finditer(rb"([0-9a-f]{12}(-modified)?|unknown)\0+(?P<version>%b)\0" % re.escape(version.encode()), file.read())
        file.seek(place.start("version"))
        file.write(changed.encode())
    lab.run("dpkg-deb", "-b", "--root-owner-group", "-Znone", directory, os.path.dirname(package))
    return glob.glob(os.path.dirname(package) + "/openefs_%s-*.deb" % changed)[0], changed


class HostsCase(unittest.TestCase):
    """Steps on the hosts of `self.lab`."""

    def tell(self, finished, host):
        self.assertEqual(finished.returncode, 0, finished.stderr + "\n" + host.log())
        return finished.stdout

    def status(self, host):
        said = host.run("openefs", "cluster", "status", "--json", "--config", "/etc/openefs/control.yaml", check=False)
        return json.loads(said.stdout) if said.returncode == 0 else {"whole": False, "error": said.stderr}

    def bench(self, host, workload, seconds):
        return self.lab.outside(OPENEFS, "bench", workload, "--server", "%s:%d" % (host.address, NFS_PORT), "--seconds", str(seconds),
                                "--warmup-seconds", "0", "--sessions", "2", "--json", "-")

    def in_guest(self, host, script):
        """Boots a Linux client that mounts from the host. Where none can be had, this step is skipped and the others still run."""
        # The guest's own limits add up to less than this one, so it is never killed before it has cleaned up.
        client = lab.run(GUEST, "--net", self.lab.net, host.address + ":/", "bash", "-ec", script, check=False, timeout=600,
                         env={**os.environ, "GUEST_NETWORK": lab.NET + ".100", "GUEST_TIMEOUT_S": "180"})
        if client.returncode == SKIPPED:
            self.skipTest(client.stderr.strip())
        self.assertEqual(client.returncode, 0, client.stdout + client.stderr + host.log())

    def await_whole(self, host):
        def look():
            now = self.status(host)
            return now if now["whole"] else None
        return lab.wait_for(look, "the cluster is whole")

    def pids(self, host):
        return {pid for pid in host.run("systemctl", "show", "-P", "MainPID", *UNITS).stdout.split() if pid != "0"}

    @contextlib.contextmanager
    def writing(self, host):
        """A client writes through the host all the time; no operation of it fails."""
        load = subprocess.Popen(self.bench(host, "small-write", 3600), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        try:
            yield
            self.assertIsNone(load.poll(), "the client has ended")
        finally:
            load.send_signal(signal.SIGINT)
            said, errors = load.communicate(timeout=lab.PATIENCE_S)
        self.assertEqual(load.returncode, 0, said + errors)
        result = json.loads(said)[0]
        self.assertEqual(result["failed"], 0)
        self.assertGreater(result["steps"][0]["count"], 0)
        print("%d files written, none failed, the longest took %.0f ms" % (result["steps"][0]["count"], result["steps"][0]["max_us"] / 1000))

    def await_versions(self, host, expected):
        """`expected` has the numbers of metadata nodes, data nodes and front-ends, by version."""
        def look():
            seen = {}
            for build in self.status(host).get("builds", []):
                counts = [len(build[role]) for role in ("metadata_ids", "data_ids", "front_ends")]
                seen[build["version"]] = [a + b for a, b in zip(counts, seen.get(build["version"], [0, 0, 0]))]
            return seen == expected
        lab.wait_for(look, "status shows the versions %s" % expected)


class PackageTest(HostsCase):
    @classmethod
    def setUpClass(cls):
        cls.package = make_package()
        cls.lab = lab.Hosts()
        cls.addClassCleanup(cls.lab.close)

    def test_hosts_make_a_cluster(self):
        first = self.lab.add(self.package)
        made = first.run("openefs", "cluster", "init", "--az", first.zone, check=False)
        line = self.tell(made, first).strip().splitlines()
        self.assertEqual(len(line), 1, made.stdout)
        self.assertRegex(line[0], r"^echo \S+ \| openefs cluster join --az AZ$")
        join = ["sh", "-c", line[0].replace("--az AZ", '--az "$@"'), "sh"]
        others = self.join_at_once(join, 2)
        status = self.await_whole(first)
        self.assertEqual(sorted(node["az"] for node in status["metadata_nodes"]), ["az-a", "az-b", "az-c"])
        self.assertEqual([len(group["voters"]) for group in status["groups"]], [3, 3])
        self.assertEqual(len(status["data_nodes"]), 3)
        self.assertEqual(len(status["file_systems"]), 1)
        described = json.loads(first.run("openefs", "fs", "describe", status["file_systems"][0], "--json", "--config",
                                         "/etc/openefs/control.yaml").stdout)
        self.assertTrue(described["Encrypted"])
        if HOSTS > 3:
            token = first.run("openefs", "cluster", "token", "create", "--hosts", str(HOSTS - 3),
                              "--config", "/etc/openefs/control.yaml").stdout.strip()
            others += self.join_at_once(["openefs", "cluster", "join", token, "--az"], HOSTS - 3)
            status = self.await_whole(first)
            self.assertEqual([len(group["voters"]) for group in status["groups"]], [3, 3])
            self.assertEqual(len(status["data_nodes"]), HOSTS)
        everybody = [first, *others]
        with self.subTest("a Linux client mounts it"):
            self.check_mounts(first, others[-1])
        for host in everybody:
            lab.run(*self.bench(host, "small-write", 0.5))
        for host in (first, others[-1]):
            self.check_sees_no_secrets(host, "openefs-datanode@disk1", "datanode-disk1")
            self.check_sees_no_secrets(host, "openefs-frontend", "frontend")
        self.check_repeating(others[0], join)
        self.check_late_address(others[0], first)
        self.check_maintenance(first, others[:2])
        disks = self.join_disks(first)
        self.take_root_key_as_credential(first)
        self.check_upgrade([*everybody, disks])
        self.check_left(disks, first, HOSTS)
        self.check_leaving(others[-1], first)

    def check_mounts(self, writes, reads):
        """The small file lies in the metadata, the large one on data nodes. The reader is another client, so it has nothing cached."""
        self.in_guest(writes, "seq 10 >small; seq 500000 >large; sync small large")
        self.in_guest(reads, "seq 10 | cmp - small; seq 500000 | cmp - large")
        print("a Linux client has read through %s what another one wrote through %s" % (reads.name, writes.name))

    def join_disks(self, first):
        """A host that has no role which administers the cluster."""
        token = first.run("openefs", "cluster", "token", "create", "--roles", "datanode", "--config", "/etc/openefs/control.yaml").stdout.strip()
        host = self.lab.add(self.package)
        self.tell(host.run("openefs", "cluster", "join", token, "--az", host.zone, check=False), host)
        return host

    def join_at_once(self, join, count):
        hosts = [self.lab.add(self.package) for _ in range(count)]
        elsewhere = {hosts[-1]: ["--data-dir", "/srv/openefs"]}
        joining = [subprocess.Popen(host.command("sh", "-c", 'umask 077; exec "$@"', "sh", *join, host.zone, *elsewhere.get(host, [])),
                                    stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
                   for host in hosts]
        for host, process in zip(hosts, joining):
            said, errors = process.communicate(timeout=lab.PATIENCE_S)
            self.assertEqual(process.returncode, 0, errors + host.log())
            self.assertIn(host.address, said)
        return hosts

    def check_sees_no_secrets(self, host, unit, name):
        """Neither in its own view of the files nor through that of another role."""
        own, other = host.run("systemctl", "show", "-P", "MainPID", unit, "openefs-control").stdout.split()
        group, others_group = (re.search(r"Gid:\s+(\d+)", host.run("cat", "/proc/%s/status" % pid).stdout)[1] for pid in (own, other))
        self.assertNotEqual(group, others_group)
        as_it = ["nsenter", "--mount", "--target", own, "setpriv", "--reuid=openefs", "--regid=" + group, "--groups=openefs"]
        self.assertEqual(sorted(host.run(*as_it, "find", "/etc/openefs", "-type", "f", "-printf", "%f\\n").stdout.split()),
                         ["ca.pem", name + ".pem", name + ".yaml"])
        host.run(*as_it, "test", "-w", "/etc/openefs/certificates/" + name)
        self.assertEqual(host.run(*as_it, "cat", "/proc/%s/root/etc/openefs/root-key" % other, check=False).stdout, "")

    def take_root_key_as_credential(self, host):
        """As docs/operators/keys.md says. The upgrade restarts the role, under a client."""
        host.run("sh", "-ec", """
            install -D -m 600 /etc/openefs/root-key /etc/credstore/openefs-root-key
            mkdir -p /etc/systemd/system/openefs-control.service.d
            printf '[Service]\\nLoadCredential=root-key:/etc/credstore/openefs-root-key\\n' >/etc/systemd/system/openefs-control.service.d/key.conf
            sed -i 's|^root_key_file:.*|root_key_file: /run/credentials/openefs-control.service/root-key|' /etc/openefs/control.yaml
            systemctl daemon-reload""")

    def check_repeating(self, host, join):
        """What is there stays; nothing is made twice."""
        before = host.run("sh", "-c", "cat /etc/openefs/*.yaml").stdout
        drop_in = "/etc/systemd/system/openefs-frontend.service.d/disk.conf"
        host.run("rm", drop_in)  # as on a host that an earlier build has set up
        self.tell(host.run(*join, host.zone, check=False), host)
        self.assertIn("openefs-nfs", host.run("cat", drop_in).stdout)
        self.assertEqual(host.run("sh", "-c", "cat /etc/openefs/*.yaml").stdout, before)
        elsewhere = host.run(*join, "az-x", check=False)
        self.assertEqual(elsewhere.returncode, 1)
        self.assertIn("already", elsewhere.stderr)

    def check_late_address(self, host, first):
        """The address comes after more failed starts than systemd allows by default."""
        host.run("systemctl", "stop", *UNITS)
        host.run("ip", "addr", "flush", "dev", "eth0")
        host.run("systemctl", "start", *UNITS)
        lab.wait_for(lambda: int(host.run("systemctl", "show", "-P", "NRestarts", UNITS[0]).stdout) > 5, "the role keeps trying")
        host.run("ip", "addr", "add", host.address + "/16", "dev", "eth0")
        for port in range(9101, 9105):
            lab.wait_for(lambda: self.is_ready(host, port), "the role at port %d is ready" % port)
        self.await_whole(first)

    def check_maintenance(self, admin, rivals):
        """Two operators start at once. One host gives up its leaders and its zone's address, stops, and returns."""
        def maintenance(*words):
            return admin.command("openefs", "cluster", "maintenance", *words, "--json")

        number = {host.zone: host.number for host in rivals}
        admin.run("openefs", "cluster", "add-subnet", *("%s=%s.%d.0/24" % (zone, lab.NET, n) for zone, n in number.items()))
        file_system = self.status(admin)["file_systems"][0]
        for zone in number:
            create = ["openefs", "mount-target", "create", file_system, "--zone", zone]
            lab.wait_for(lambda: admin.run(*create, check=False).returncode == 0, "the zone has a mount target")
        for host in rivals:
            lab.run(*maintenance("check", host.address, "--wait", "120"))
        starts = [subprocess.Popen(maintenance("start", host.address, "--wait", "3"), stdout=subprocess.PIPE, text=True) for host in rivals]
        answers = [start.communicate(timeout=lab.PATIENCE_S)[0] for start in starts]
        self.assertEqual(sorted(start.returncode for start in starts), [0, 2], answers)
        host, other = rivals if starts[0].returncode == 0 else reversed(rivals)
        for command in "restart", "leave":
            self.assertIn("is in maintenance", other.run("openefs", "cluster", command, check=False).stderr)

        def is_evacuated():
            now = self.status(admin)
            ids = [each["metadata_ids"][0] for each in now.get("hosts", []) if each["in_maintenance"]]
            holders = [each for each in self.lab.hosts if " %s.%d." % (lab.NET, number[host.zone]) in each.run("ip", "-o", "addr").stdout]
            return ids and all(each["leader"] not in (0, *ids) for each in now["groups"]) and holders and host not in holders
        lab.wait_for(is_evacuated, "other hosts lead, and have the address")
        host.run("systemctl", "stop", *UNITS)
        refused = lab.run(*maintenance("end", host.address), check=False)
        self.assertEqual(refused.returncode, 2, refused.stdout + refused.stderr)
        self.assertNotIn("replace-host", str(self.status(admin)))
        host.run("systemctl", "start", *UNITS)
        lab.run(*maintenance("end", host.address, "--wait", "120"))
        self.assertEqual(self.await_whole(admin)["maintenance"], [])
        self.assertIn("cluster maintenance start", admin.run("openefs", "audit").stdout)

    def is_ready(self, host, port):
        ask = "import http.client as h; c = h.HTTPConnection('%s', %d); c.request('GET', '/readyz'); print(c.getresponse().status)"
        return lab.run(*self.lab.outside(sys.executable, "-c", ask % (host.address, port)), check=False).stdout == "200\n"

    def check_upgrade(self, everybody):
        package, version = newer(self.package)
        with self.writing(everybody[0]):
            for host in everybody:
                before = self.pids(host)
                has_old_installation = host is everybody[-1]
                if has_old_installation:
                    host.run("install", "-D", "/bin/false", OLD_PROGRAM)
                    host.run("sh", "-c", 'printf "[Service]\\nExecStart=$0 control\\n" >"$1"', OLD_PROGRAM, OLD_UNIT)
                said = host.install(package)
                for path in (OLD_PROGRAM, OLD_UNIT):
                    self.assertEqual(path + " hides" in said.stderr, has_old_installation, said.stderr)
                if has_old_installation:
                    host.run("rm", OLD_PROGRAM, OLD_UNIT)
                self.assertFalse(before & self.pids(host), said.stdout + said.stderr + host.log())
                self.assertEqual(host.run("openefs", "--version").stdout.strip(), "openefs " + version)
            self.await_whole(everybody[0])
        self.await_versions(everybody[0], {version: [ZONES, HOSTS + 1, HOSTS]})
        build, = self.status(everybody[0])["builds"]
        self.assertRegex(build["commit"], r"^([0-9a-f]{12}(-modified)?|unknown)$")
        self.assertEqual(everybody[0].run("openefs", "--version").stderr, "commit %(commit)s, feature version %(feature_version)d\n" % build)

    def check_left(self, host, first, data_nodes):
        said = self.tell(host.run("openefs", "cluster", "leave", check=False, timeout=900), host)
        self.assertEqual(self.pids(host), set())
        status = self.await_whole(first)
        self.assertEqual([node["status"] for node in status["data_nodes"]].count("up"), data_nodes)
        return said

    def check_leaving(self, host, first):
        if HOSTS > 3:
            self.assertIn("/etc/openefs/root-key opens", self.check_left(host, first, HOSTS - 1))
            return
        left = host.run("openefs", "cluster", "leave", check=False, timeout=900)
        self.assertEqual(left.returncode, 1, left.stdout)
        self.assertIn("cannot drain this host", left.stderr)


if __name__ == "__main__":
    BUILD, OPENEFS = (os.path.realpath(path) for path in sys.argv[1:3])
    HOSTS = int(sys.argv[3]) if len(sys.argv) > 3 else 3
    missing = lab.cannot_run()
    if missing:
        print("skipped: " + missing)
        sys.exit(SKIPPED)
    unittest.main(argv=sys.argv[:1], verbosity=2)
