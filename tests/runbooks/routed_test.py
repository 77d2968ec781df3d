#!/usr/bin/env python3
"""The commands of docs/operators/routed-networks.md. Each host and the client have a link of their own to a router, which
delivers only the hosts' own addresses, as a cloud does.

usage: routed_test.py BUILD_DIRECTORY OPENEFS_BINARY     OPENEFS_TRANSCRIPT=1 prints all output.
"""

import concurrent.futures
import os
import pathlib
import re
import tempfile

import kit
from kit import lab
from manual_commands_test import ManualCase, blocks, sections

PAGE = "operators/routed-networks.md"
ROUTE = f"ip route add default via {lab.NET}.0.1"
# The client's root is this machine's, so it gets the package's two files and its own /etc in memory.
INSTALL = """mkdir -p /run/etc/openefs /run/sbin
cp -L /etc/passwd /etc/group /etc/nsswitch.conf /etc/ld.so.cache /run/etc
cp -a /etc/alternatives /run/etc
cp {files}/* /run/etc/openefs
chmod 600 /run/etc/openefs/mount.key
sed 's|/usr/bin/openefs|{program}|' {root}/deploy/package/mount.openefs >/run/sbin/mount.openefs
chmod +x /run/sbin/mount.openefs
mount --bind /run/etc /etc
mount --bind /run/sbin /usr/sbin"""
# Linux fails a write under a lock that it has lost.
WRITE_THROUGH_A_FAILOVER = """umount -l /usr/sbin
set +x
cd /mnt/efs/web
exec 3>>journal
flock 3
append() { ((++lines)); echo $lines | dd conv=fsync status=none >&3; }
until grep -qE 'relay.connected .*10.0.[23].11' /run/openefs-relay/*/log; do append; sleep 0.2; done
for _ in $(seq 20); do append; done
seq $lines | cmp - <(dd if=journal iflag=direct status=none)
cat /run/openefs-relay/*/log"""


class RoutedHost(lab.Host):
    def connect(self):
        self.address, gateway, router = f"10.0.{self.number}.11", f"10.0.{self.number}.1", self.hosts.net
        lab.run("ip", "netns", "add", self.net)
        lab.run("ip", "-n", router, "link", "add", self.name, "type", "veth", "peer", "name", "eth0", "netns", self.net)
        for net, command in ((router, f"link set {self.name} up"), (router, f"addr add {gateway} peer {self.address} dev {self.name}"),
                             (self.net, "link set lo up"), (self.net, "link set eth0 up"),
                             (self.net, f"addr add {self.address}/24 dev eth0"), (self.net, f"route add default via {gateway}")):
            lab.run("ip", "-n", net, *command.split())


def document(heading, language):
    return re.search(f"```{language}\n(.*?)```", sections(PAGE)[heading], re.S)[1]


class RoutedNetworks(ManualCase):
    def route(self, *ports):
        """The router forwards only these ports: those between hosts, and those from clients."""
        between, from_clients = ("{%s}" % each for each in ports)
        lab.run(*self.lab.outside("sysctl", "-w", "net.ipv4.ip_forward=1"))
        rules = f"""flush ruleset; table ip cloud {{ chain forward {{ type filter hook forward priority 0; policy drop;
            ct state established,related accept; ip saddr 10.0.0.0/16 tcp dport {between} accept; tcp dport {from_clients} accept; }}; }}"""
        lab.run(*self.lab.outside("nft", rules))

    def form_cluster(self):
        for number in 1, 2, 3:
            host = RoutedHost(self.lab, number)
            self.lab.hosts.append(host)
            host.start()
            for path in "/var/lib/openefs", "/mnt/disk1":
                self.mount(host, path)
            host.install(kit.package())
        init, *joins = blocks(PAGE, "Form the cluster")
        token = self.token(self.paste(self.lab.hosts[0], init))
        for host, join in zip(self.lab.hosts[1:], joins, strict=True):
            self.paste(host, join.replace("TOKEN", token))
        self.await_healthy(self.lab.hosts[0])
        return self.lab.hosts

    def test_a_writer_outlives_its_zone(self):
        self.route("2999, 7001, 7002", "2050")
        first, second, _ = self.form_cluster()
        self.paste(first, f"echo '{document('Create a file system and a key', 'json')}' >tunnel.json")
        said = self.run_all(first, blocks(PAGE, "Create a file system and a key"))
        files = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in "mount.key", "mount-ca.pem":
            (files / name).write_text(first.run("cat", "/root/" + name).stdout)
        (files / "mount.yaml").write_text(document("Mount it", "yaml"))
        mount, = blocks(PAGE, "Mount it", {"fs-0123456789abcdef0": re.search(r"^fs-\w+", said, re.M)[0]})

        self.route("2999, 7001, 7002", "2049, 2050")
        lab.run("ip", "-n", self.lab.net, "route", "add", "10.1.1.0/26", "via", first.address)
        plain = re.search("mount -t nfs4 .*", self.run_all(first, blocks(PAGE, "Clients without the package")))[0]
        self.on_client(ROUTE, plain, "seq 100000 >/mnt/efs/web/plain; sync")
        self.await_healthy(first)

        install = INSTALL.format(files=files, program=kit.package_test.OPENEFS, root=kit.ROOT)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            client = pool.submit(self.on_client, ROUTE, install, mount, "seq 100000 | cmp - /mnt/efs/web/plain", WRITE_THROUGH_A_FAILOVER)
            kit.wait_for(lambda: client.done() or "journal" in second.run("openefs", "fs", "locks", "web", check=False).stdout, "the lock")
            lab.run("ip", "-n", self.lab.net, "route", "replace", "blackhole", first.address)  # it dies without a word
            lab.run("ip", "-n", first.net, "link", "set", "eth0", "down")
            first.stop()
            log = client.result()
        connected = re.findall(r".*relay.connected .*10\.0\.(\d)\.11.*", log)
        if os.environ.get("OPENEFS_TRANSCRIPT"):
            print(log)
        self.assertEqual(connected[0], "1")
        self.assertNotEqual(connected[-1], "1")


if __name__ == "__main__":
    kit.main()
