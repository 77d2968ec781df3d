#!/usr/bin/env python3
"""Three hosts and Linux clients in network namespaces that have no IPv4 address, not even on loopback.

usage: ipv6_only_test.py OPENEFS_BINARY
"""

import json
import os
import pathlib
import re
import signal
import ssl
import subprocess
import sys
import tempfile
import unittest
import urllib.request

import addresses_test
import join_test
import nfs_client
import own_network
from addresses_test import write_hosts_file
from join_test import NFS_PORT, ZONES
from own_network import ip
from waiting import wait_for

GUEST = pathlib.Path(__file__).resolve().parents[1] / "guest" / "guest"
RANGES = {zone: f"fd00:99::{number + 1}:100/120" for number, zone in enumerate(ZONES)}
RECORD_BYTES = 64 << 10

# The relay needs 127.0.0.1, which every real host has.
GUEST_NETWORK = """set -e
modprobe -d "$MODULES" ipv6
ip -4 address flush dev vec0
sysctl -q net.ipv6.conf.vec0.keep_addr_on_down=1 net.ipv6.conf.vec0.accept_dad=0
ip address add fd00:99::c:1/64 dev vec0 nodad
printf 'nameserver %s\\n' fd00:99::11 fd00:99::12 >/run/resolv.conf
mount --bind /run/resolv.conf /etc/resolv.conf
"""
# It writes under a lock until the file `stop` appears.
WRITER = f"""
import fcntl, hashlib, os
file = os.open("/mnt/nfs/log", os.O_RDWR | os.O_CREAT)
fcntl.lockf(file, fcntl.LOCK_EX)
count = 0
while "stop" not in os.listdir("/mnt/nfs"):
    os.write(file, hashlib.shake_128(b"%d" % count).digest({RECORD_BYTES}))
    os.fsync(file)
    count += 1
    open("/mnt/nfs/%d" % count, "w").close()
    os.unlink("/mnt/nfs/%d" % count)
os.close(file)
with open("/mnt/tunnel/log", "rb") as again:
    assert all(again.read({RECORD_BYTES}) == hashlib.shake_128(b"%d" % each).digest({RECORD_BYTES}) for each in range(count))
    assert not again.read()
print("intact")
"""


class Host(addresses_test.Host):
    def __init__(self, number, directory):
        self.number = number
        super().__init__(number, directory)
        self.address = self.ip

    def get_address(self, _):
        self.ip = f"fd00:99::{10 + self.number}"
        ip(f"-n {self.namespace} -4 address flush dev lo")
        ip(f"-n {self.namespace} address add {self.ip}/64 dev eth0 nodad")

    def options(self, zone):
        """Without --address, a host finds its own."""
        named = [] if self.address == self.ip else ["--address", self.address]
        return ["--az", zone, *named, "--nfs-port", str(NFS_PORT), "--tunnel-port", "2050",
                "--config-dir", self.path("etc"), "--data-dir", self.path("data")]

    def command(self, *words):
        code, said, errors = self.run(*words)
        assert code == 0, errors
        return said

    def holds(self, address):
        return f"inet6 {address}/" in subprocess.check_output(["ip", "-n", self.namespace, "address"], text=True)


class Ipv6Only(join_test.Hosts):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory(prefix="openefs-ipv6-"))
        os.chmod(self.directory, 0o755)
        self.hosts = [Host(number + 1, self.directory) for number in range(3)]
        self.hosts[1].address = "second.example"
        write_hosts_file({self.hosts[1].address: self.hosts[1].ip})
        token = self.init(self.hosts[0], *(f"--subnet={zone}={cidr}" for zone, cidr in RANGES.items()))
        for host, zone in zip(self.hosts[1:], ZONES[1:]):
            said = self.join(host, token, zone)
        self.assertRegex(said, r"proto=tcp6,\S+ '\[fd00:99::13\]:/'")
        wait_for(lambda: self.hosts[0].status()["whole"], "nothing is missing")
        for namespace in [[], *(["-n", host.namespace] for host in self.hosts)]:
            self.assertEqual(subprocess.check_output(["ip", *namespace, "-4", "address"]), b"")

    def tearDown(self):
        for host in self.hosts:
            host.remove()

    def test_hosts_conflicts_and_the_loss_of_a_zone(self):
        self.check_the_hosts()
        self.check_a_taken_address_is_left_alone()
        self.lose_a_zone_under_a_lock()

    def check_the_hosts(self):
        first = self.hosts[0]
        self.assertEqual({each["name"]: each["front_ends"] for each in first.status()["hosts"]}, {each.address: 1 for each in self.hosts})
        for host in self.hosts:
            with urllib.request.urlopen(f"http://[{host.ip}]:9101/metrics") as reply:
                self.assertIn(b"process_resident_memory_bytes", reply.read())
        first.command("cluster", "maintenance", "check", self.hosts[2].address)
        authority = pathlib.Path(self.directory, "ca.pem")
        authority.write_text(first.command("fs", "ca"))
        key = dict(re.findall(r"(AWS_\w+)=(\S+)", first.command("access", "create", "admin")))
        urllib.request.urlopen("https://[fd00:99::11]:2999/console/", context=ssl.create_default_context(cafile=authority)).close()
        # Debian 12's aws refuses an IPv6 address in an endpoint.
        listed = subprocess.run(["/usr/bin/aws", "efs", "describe-file-systems", "--endpoint-url", "https://second.example:2999"],
                                env={**os.environ, "AWS_DEFAULT_REGION": "us-east-1", "AWS_CA_BUNDLE": authority, **key},
                                capture_output=True, text=True)
        self.assertIn("FileSystemId", listed.stdout, listed.stderr)

    def check_a_taken_address_is_left_alone(self):
        first, taken = self.hosts[0], "fd00:99::1:150"
        ip(f"address add {taken}/64 dev br0 nodad preferred_lft 0")
        first.command("fs", "create", "late", "--no-mount-targets")
        first.command("mount-target", "create", "late", "--zone", "az-a", "--address", taken)
        wait_for(lambda: f"another machine has its address {taken}" in json.dumps(first.status()), "status names the conflict")
        self.assertFalse(first.holds(taken))
        advice, = set(re.findall(r"openefs (mount-target create fs-\w+)", json.dumps(first.status())))
        self.assertNotIn(taken, first.command(*advice.split()))
        wait_for(lambda: first.status()["verdict"] == "healthy", "the conflict is over")

    def start_writer(self, fs):
        first, directory = self.hosts[0], pathlib.Path(self.directory)
        (directory / "mount.key").write_text(first.command("access", "create", "client"))
        (directory / "mount.yaml").write_text(
            "front_ends: [fd00:99::11, '[fd00:99::12]:2050']\nca: ca.pem\ncredentials: mount.key\nstate_dir: /run/relay\n")
        (directory / "writer.py").write_text(WRITER)
        script = GUEST_NETWORK + f"""
mount -t nfs4 -o vers=4.1,port={NFS_PORT},hard,timeo=50 {fs}.efs.us-east-1.amazonaws.com:/ /mnt/nfs
mkdir /mnt/tunnel
{join_test.OPENEFS} mount {fs}:/ /mnt/tunnel -o config={directory}/mount.yaml
grep ' /mnt/nfs ' /proc/mounts >/mnt/nfs/mount
/usr/bin/python3 {directory}/writer.py
umount /mnt/tunnel"""
        guest = subprocess.Popen([GUEST, "--net", "clients", "-", "bash", "-c", "cd /;" + script], stdout=subprocess.PIPE,
                                 stderr=subprocess.STDOUT, text=True)
        self.addCleanup(guest.communicate)
        self.addCleanup(guest.terminate)
        return guest

    def lose_a_zone_under_a_lock(self):
        first, second, third = self.hosts
        created = json.loads(first.command("fs", "create", "web", "--json"))
        addresses = {each["AvailabilityZoneName"]: each["Ipv6Address"] for each in created["MountTargets"]}
        guest = self.start_writer(created["FileSystemId"])
        other = nfs_client.Client((addresses["az-c"], NFS_PORT))
        root = other.mount()

        def running(look):
            self.assertIsNone(guest.poll(), guest.poll() is not None and guest.stdout.read())
            return look()
        wait_for(lambda: running(lambda: "log" in other.names(root)), "the writer has begun")
        log, stateid = other.open(root, "log")

        def check_the_writer_goes_on():
            goal = other.attributes(log, 4).take("Q") + 20 * RECORD_BYTES
            wait_for(lambda: running(lambda: other.attributes(log, 4).take("Q") >= goal), "the writer goes on")
            self.assertEqual(nfs_client.status_of(other.lock, log, stateid), nfs_client.DENIED)
        check_the_writer_goes_on()
        self.assertIn(f",addr={addresses['az-a']}", other.read(other.lookup(root, "mount")).decode())

        ip(f"link set {first.namespace} nomaster")  # as if its power failed: it says nothing more
        first.stop(signal.SIGKILL)
        wait_for(lambda: second.holds(addresses["az-a"]) or third.holds(addresses["az-a"]), "another zone takes the address")
        check_the_writer_goes_on()

        ip(f"link set {first.namespace} master br0")
        first.restart()
        wait_for(lambda: first.holds(addresses["az-a"]) and not second.holds(addresses["az-a"]) and not third.holds(addresses["az-a"]),
                 "the address returns")
        check_the_writer_goes_on()
        other.put(root, "stop", b"")
        self.assertEqual((guest.communicate(timeout=300)[0].strip(), guest.returncode), ("intact", 0))
        other.lock(log, stateid)


if __name__ == "__main__":
    os.environ["no_proxy"] = "*"
    own_network.enter()
    for step in ("-4 address flush dev lo", "link add br0 address 02:99:00:00:00:01 type bridge", "link set br0 up",
                 "address add fd00:99::1/64 dev br0 nodad", f"netns attach clients {os.getpid()}"):
        ip(step)
    join_test.OPENEFS = os.path.abspath(sys.argv.pop(1))
    unittest.main()
