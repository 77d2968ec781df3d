#!/usr/bin/python3
"""What a release stored opens whole, and what it offered to programs is still there.

usage: releases_test.py OPENEFS
"""

import contextlib
import json
import os
import re
import subprocess
import sys
import time
import unittest

import boto3

import audit
import interface
from blobs import Blobs
from nfs_client import ACCESS, NOENT, ROFS, STALE, Client, status_of
from clock import DAY_S
from cluster import API_PORT, DATA, METADATA, NFS_PORT, NODES, Cluster, role_of, zone_of
from leases import Leases
from one_host import OneHost
from protection import Protection
from shared import FEATURE_VERSIONS, FIRST, FOURTH, HERE, SECOND, SOURCE, THIRD, wait_for

OPENEFS = ""
BRIDGE = "10.77.0.1"
FOLDERS = ("cli", "common", "control", "csi", "datastore", "host", "metadata", "replication", "server")


class Release(unittest.TestCase):
    maxDiff = None
    release = ""
    kind = Cluster

    def setUp(self):
        self.cluster = self.enterContext(self.kind(OPENEFS, self.release))

    def promised(self, *kinds):
        lines = {line for line in (HERE / self.release / "interface.txt").read_text().splitlines() if line.split()[0] in kinds}
        self.assertTrue(lines)
        return lines

    def assert_refused(self, why, *words):
        done = self.cluster.attempt(*words)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(why, done.stderr)

    def assert_does_not_start(self, node):
        self.assert_refused("allow_plaintext: true", role_of(node), "--config", self.cluster.config(node))

    def check_names(self):
        self.assertEqual(self.promised("command", "flag", "variable") - interface.commands(self.cluster), set())
        config = self.cluster.config("control-1")
        for key in [line.split()[1] for line in self.promised("key")] + ["wrong", "kms.wrong", "api_limits.wrong"]:
            outer, _, inner = key.partition(".")
            config.write_text(f"{outer}: {{{inner}: 1}}" if inner else f"{outer}: 1")
            said = self.cluster.attempt("control", "--config", config).stderr
            self.assertEqual(bool(re.search("unknown key|there is no", said)), "wrong" in key, said)
        source = "".join(file.read_text() for folder in FOLDERS
                         for pattern in ("*.cc", "*.h") for file in (SOURCE / folder).rglob(pattern))
        self.assertEqual([line for line in self.promised("rare-metric") if f'"{line.split()[1]}"' not in source], [])

    def check_json_and_metrics(self, first):
        client = Client(self.cluster.server)
        self.assertEqual(status_of(client.mount, "/missing"), NOENT)
        missing = self.promised("json", "metric", "label") - interface.changes(self.cluster)
        deadline = time.monotonic() + 120
        while missing and time.monotonic() < deadline:
            missing -= interface.observe(self.cluster, first)
        self.assertEqual(missing, set())

    def check_files(self, mounts):
        """By path, and by the handle that a client kept from the release."""
        for mount in mounts:
            client = Client((mount["address"], NFS_PORT))
            for root in {client.mount(mount["path"]), bytes.fromhex(mount["handle"])}:
                self.assertEqual(client.tree(root), mount["tree"])

    def add_files(self, mounts, name):
        data = name.encode() * 5000
        for mount in mounts:
            client = Client((mount["address"], NFS_PORT))
            root = client.mount(mount["path"])
            self.assertEqual(client.read(client.put(root, name, data)), data)
            mount["tree"][name] = client.tree(root)[name]

    def assert_contains(self, now, then):
        """Objects may have gained members."""
        if isinstance(then, dict):
            for key in then:
                self.assert_contains(now[key], then[key])
        elif isinstance(then, list):
            for pair in zip(now, then, strict=True):
                self.assert_contains(*pair)
        else:
            self.assertEqual(now, then)

    def assert_no_alarm(self, *names):
        for name in names:
            alarms = re.findall(r"(?m)^.*(?:DATA_LOSS|Z error ).*", self.cluster.log(name))
            # The replacement of a replica is refused until it is added.
            self.assertEqual([line for line in alarms if "node 6 is not a member" not in line], [], name)

    def check_upgrade(self, mounts):
        cluster, rules = self.cluster, FEATURE_VERSIONS[self.release]
        self.assertEqual(cluster.rules(), {rules})
        finding = cluster.await_upgrade_finding(f"in effect. Because of {cluster.hold} on ")
        self.assertEqual((finding["verdict"], finding["command"]), ("degraded", "openefs cluster upgrade"))
        self.add_files(mounts, "before")
        self.assertEqual(cluster.rules(), {rules})
        cluster.admin("cluster", "upgrade")
        self.assertEqual(cluster.rules(), {cluster.newest_rules()})
        cluster.hold.unlink()
        self.assert_no_alarm(*cluster.nodes)
        cluster.kill("frontend-1")  # and its cache of file data
        cluster.start("frontend-1")
        self.check_files(mounts)
        self.add_files(mounts, "after")
        cluster.admin("fsck")
        cluster.admin("fsck", "--data")


class FirstRelease(Release):
    release = FIRST

    def test_commands_flags_and_keys(self):
        self.check_names()

    def test_cluster(self):
        cluster = self.cluster
        mounts = cluster.unpack("cluster")["mounts"]
        cluster.launch(*NODES[3:])  # hosts boot in any order
        for node in NODES[3:]:
            cluster.await_line(node, "cli.waits_for_plaintext_cluster")
        cluster.launch(*METADATA)
        for node in NODES:
            cluster.await_line(node, "cli.serving")
            self.assertIn("NOT ENCRYPTED", cluster.log(node))
        self.check_files(mounts)
        self.check_paths(mounts)
        self.check_json_and_metrics(mounts[0]["id"])
        self.check_fs_commands(mounts)
        self.check_replica_commands()
        self.check_upgrade(mounts)
        self.check_fs_commands(mounts)
        self.check_policies(mounts)

    def check_paths(self, mounts):
        """Linux needs an fsid for each. "/" is the oldest file system, and lists no other."""
        client = Client(self.cluster.server)
        paths = ["/", *(mount["path"] for mount in mounts)]
        self.assertEqual(len({client.fsid(client.mount(path)) for path in paths}), len(paths))
        self.assertEqual(client.tree(client.mount()), mounts[0]["tree"])
        self.assertEqual(client.lookup(client.mount(), mounts[1]["id"]), client.mount(mounts[1]["path"]))
        for directory in ("/flushed", *paths[1:]):
            self.assertEqual(status_of(client.lookup, client.mount(directory), mounts[1]["id"]), NOENT)

    def check_fs_commands(self, mounts):
        made, = self.cluster.admin("fs", "create").split()
        client = Client(self.cluster.server)
        wait_for(lambda: status_of(client.mount, made) == 0, "the new file system is served")
        mounts.append({"id": made, "address": self.cluster.server[0], "path": "/" + made, "handle": client.mount(made).hex(), "tree": {}})
        self.assertCountEqual(self.cluster.admin("fs", "list").split(), [mount["id"] for mount in mounts])
        self.assert_refused("`openefs c", "fs", "create", "--max-io", "--config", self.cluster.config("control-1"))

    def check_replica_commands(self):
        cluster = self.cluster
        cluster.stop("metadata-3")
        cluster.join("metadata-6")
        config = cluster.config("metadata-6")
        config.write_text(config.read_text().replace("allow_plaintext: true\n", "").replace("calls_listen", "rpc_listen"))
        cluster.start("metadata-6")
        self.assert_refused("no metadata node 9", "cluster", "replace-replica", "--node", 9, "--with", 6, "--config", config)
        for _ in range(2):
            cluster.admin("cluster", "replace-replica", "--node", 3, "--with", 6, "--address", cluster.address("metadata-6") + ":7001")
        cluster.admin("cluster", "remove-replica", "--node", 3)
        self.assertEqual([sorted(group["voters"]) for group in cluster.await_healthy()["groups"]], [[1, 2, 6]] * 2)

    def start_api(self):
        cluster = self.cluster
        cluster.stop("control-1")
        cluster.configure("control-1", {"allow_plaintext": True, **cluster.api_keys()})
        cluster.start("control-1")
        key = dict(re.findall(r"(AWS_\w+)=(\S+)", cluster.admin("access", "create", "admin")))
        return [self.enterContext(contextlib.closing(boto3.client(
            service, endpoint_url=f"http://{cluster.address('control-1')}:{API_PORT}", region_name="us-east-1",
            aws_access_key_id=key["AWS_ACCESS_KEY_ID"], aws_secret_access_key=key["AWS_SECRET_ACCESS_KEY"])))
            for service in ("efs", "ec2")]

    def check_policies(self, mounts):
        cluster, (efs, ec2) = self.cluster, self.start_api()
        ids = [mount["id"] for mount in mounts]
        new, address = cluster.create_file_system()
        self.assertCountEqual(cluster.admin("fs", "list", "--quiet").split(), [*ids, new])
        client, at_mount_target = Client(cluster.server), Client((address, NFS_PORT))
        roots = [client.mount(each) for each in ids]
        self.assertEqual(status_of(client.mount, new), NOENT)
        self.assertEqual(status_of(client.names, at_mount_target.mount()), STALE)
        self.assertEqual(status_of(at_mount_target.mount, ids[1]), NOENT)
        self.assertEqual(status_of(at_mount_target.names, roots[1]), STALE)

        def allow(file_system, *rights):
            efs.put_file_system_policy(FileSystemId=file_system, Policy=json.dumps({"Version": "2012-10-17", "Statement": [
                {"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": ["elasticfilesystem:Client" + right for right in rights]}]}))
        allow(ids[0], "Mount")
        allow(ids[1], "Mount", "Write")
        allow(ids[2], "Write")
        wait_for(lambda: status_of(client.mount, ids[2]) == ACCESS, "the policies hold")
        self.assertEqual(status_of(client.names, roots[2]), ACCESS)
        self.assertEqual(status_of(client.mkdir, roots[0], "new"), ROFS)
        self.assertEqual(client.owner_of(client.mkdir(client.lookup(roots[1], "logged"), "new")), "65534")
        self.assertEqual(client.owner_of(client.mkdir(roots[3], "new")), "0")
        self.assertRaisesRegex(efs.exceptions.FileSystemInUse, "is mounted", efs.delete_file_system, FileSystemId=ids[4])
        client.disconnect()
        efs.delete_file_system(FileSystemId=ids[4])
        wait_for(lambda: status_of(client.mount, ids[4]) == NOENT, "a deleted file system is gone")

        subnet = ec2.describe_subnets()["Subnets"][0]
        closed = ec2.create_security_group(GroupName="closed", Description="closed", VpcId=subnet["VpcId"])["GroupId"]
        efs.create_mount_target(FileSystemId=ids[3], SubnetId=subnet["SubnetId"], SecurityGroups=[closed])
        wait_for(lambda: status_of(client.mount, ids[3]) == ACCESS, "the security group holds")
        self.assertEqual(status_of(client.names, roots[3]), ACCESS)
        ec2.authorize_security_group_ingress(GroupId=closed, IpProtocol="tcp", FromPort=2049, ToPort=2049, CidrIp="127.0.0.0/8")
        wait_for(lambda: status_of(client.mount, ids[3]) != ACCESS, "the security group admits the client")
        self.assertIn("new", client.names(roots[3]))

    def enter_network(self):
        """A network namespace for the cluster's processes, where guests reach the front-end."""
        cluster, net = self.cluster, f"efs-release-{os.getpid()}"
        if subprocess.run(["ip", "netns", "add", net]).returncode:
            self.skipTest("network namespaces cannot be made here")
        self.addCleanup(subprocess.run, ["ip", "netns", "delete", net], check=True)
        for command in ("link set lo up", "link add br0 type bridge", f"addr add {BRIDGE}/16 dev br0", "link set br0 up"):
            subprocess.run(["ip", "-n", net, *command.split()], check=True)
        cluster.launcher = ["nsenter", f"--net=/run/netns/{net}"]
        config = cluster.config("frontend-1")
        config.write_text(config.read_text().replace(cluster.server[0], BRIDGE).replace(f"nfs_port: {NFS_PORT}", ""))
        return net

    def test_linux_mounts_each_by_its_id(self):
        mounts, net = self.cluster.unpack("cluster")["mounts"], self.enter_network()
        self.cluster.start(*NODES)
        script = []
        for mount in mounts:
            here = "/run" + mount["path"]
            script += [f"mkdir {here}", f"mount -t nfs4 -o vers=4.1,addr={BRIDGE} {BRIDGE}:{mount['path']} {here}", f"cd {here}",
                       "test ! -e new", "seq 20000 >new", "flock new true", "dd if=new iflag=direct bs=1M | cmp - <(seq 20000)"]
            script += [f"echo {line.split('sha256=')[1]} {path} | sha256sum -c" for path, line in mount["tree"].items() if "type=1" in line]
        script.append("seq 20000 | cmp - /mnt/nfs/new")
        guest = subprocess.run([SOURCE / "tests/guest/guest", "--net", net, BRIDGE + ":/", "bash", "-ec", "; ".join(script)],
                               capture_output=True, text=True, env={**os.environ, "GUEST_TIMEOUT_S": "120"})
        if guest.returncode == 77:
            self.skipTest(guest.stderr.strip())
        self.assertEqual(guest.returncode, 0, guest.stdout + guest.stderr)

    def test_dev(self):
        cluster = self.cluster
        mounts = cluster.unpack("dev")["mounts"]
        for is_first_start in (True, False):
            cluster.start_dev("--api-listen", "")
            self.check_files(mounts)
            self.assertEqual(bool(re.search(r"dev\.root-key.*SAVE THE KEY FILE", cluster.log("dev"))), is_first_start)
            self.assert_no_alarm("dev")
            self.assert_refused("--no-encryption", "fs", "create", "--data-dir", cluster.directory / "dev")
            cluster.stop("dev")

    def test_dev_without_room_for_a_key_beside_it(self):
        cluster = self.cluster
        mounts = cluster.unpack("dev")["mounts"]
        longest = (cluster.directory / "dev").rename(cluster.directory / ("d" * 255))
        (cluster.directory / "dev").symlink_to(longest)
        cluster.start_dev("--api-listen", "")
        self.check_files(mounts)
        self.assertIn("cli.root_key_among_data", cluster.log("dev"))

    def test_its_configurations_start_no_new_cluster(self):
        cluster = self.cluster
        cluster.unpack("cluster")
        for node in ("metadata-1", "datanode-1"):
            (cluster.directory / node).rename(cluster.directory / ("former-" + node))
            self.assert_does_not_start(node)
            self.assertFalse((cluster.directory / node).exists())
        cluster.configure("metadata-2", {"allow_plaintext": False})
        self.assert_does_not_start("metadata-2")

    def test_its_init_and_join_make_a_cluster(self):
        cluster = self.cluster
        first = cluster.create_plaintext()
        self.add_files([{"address": cluster.server[0], "path": "/", "tree": {}}], "file")
        self.assertEqual(cluster.admin("fs", "list"), first + "\n")
        join = ("cluster", "join", "datanode", "--member", cluster.address("metadata-1"), "--az", "az-a",
                "--address", cluster.address("datanode-7"), *cluster.places("datanode-7"))
        self.assert_refused("belongs to cluster", *join, "--cluster-id", "0" * 32)
        self.assert_refused("already exists", *join, "--node-id", len(DATA))
        self.assert_refused("excludes", *join, "--disk", cluster.directory)
        self.assertIn("WARNING", cluster.attempt(*join).stderr)
        self.assertIn("node_id: 7\n", cluster.config("datanode-7").read_text())
        self.assert_refused("already exists", *join)
        self.assert_refused("--az is required", "cluster", "init", "--config-dir", cluster.directory, "--no-start")


class SecondRelease(Release):
    release = SECOND

    def test_commands_flags_and_keys(self):
        self.check_names()

    def test_cluster(self):
        cluster = self.cluster
        manifest = cluster.unpack("cluster")
        mounts = manifest["mounts"]
        cluster.start(*NODES)
        self.check_files(mounts)
        self.assert_contains(interface.records(cluster), manifest["records"])
        self.check_upgrade(mounts)
        self.assert_contains(interface.records(cluster), manifest["records"])
        self.check_json_and_metrics(mounts[0]["id"])
        for mount in mounts:
            self.assertEqual(status_of(Client(cluster.server).mount, mount["id"]), NOENT)
        self.assertRegex(cluster.admin("fs", "create", "--quiet"), r"\Afs-\w{17}\n\Z")
        self.check_no_downgrade()

    def check_no_downgrade(self):
        """No role serves with a file that was cut down to the keys of the first release."""
        cluster, askers = self.cluster, ("datanode-1", "frontend-1", "control-1")
        cluster.kill("metadata-1", *askers)
        for node in ("metadata-1", *askers):
            text = cluster.config(node).read_text().replace("calls_listen", "rpc_listen")
            cluster.config(node).write_text(re.sub(r"(?m)^(certificate|cluster_ca|root_key_file|api_listen|subnets):.*\n", "", text))
        self.assert_does_not_start("metadata-1")
        cluster.launch(*askers)
        for node in askers:
            cluster.await_line(node, "cli.waits_for_plaintext_cluster")
            cluster.processes[node].terminate()
            self.assertEqual(cluster.processes[node].wait(60), 1)
            self.assertNotIn("cli.serving", cluster.log(node))


class ThirdRelease(Release):
    release = THIRD
    restores_before_upgrade = True

    def test_commands_flags_and_keys(self):
        self.check_names()

    def test_cluster(self):
        cluster = self.cluster
        manifest = cluster.unpack("cluster")
        cluster.go_back_to_recording()
        mounts = manifest["mounts"]
        protections = [Protection(cluster, mount) for mount in mounts if "stages" in mount]
        self.assertEqual(len(protections), 2)
        self.verify_backups()
        cluster.start(*NODES)
        self.check_files(mounts)
        self.check_records(manifest)
        for protection in protections:
            protection.check_replica()
            self.add_files([protection.mount], "first")
            protection.check(self.restores_before_upgrade)
        self.check_before_upgrade(manifest)
        self.check_upgrade(mounts)
        self.check_records(manifest)
        self.check_after_upgrade(manifest)
        for protection in protections:
            protection.check_restore_in_place("flushed")
            protection.check()
        self.verify_backups()
        self.check_json_and_metrics(mounts[0]["id"])
        for protection in protections:
            protection.check_deletion()
        self.check_files(mounts)
        cluster.admin("fsck")
        self.assert_no_alarm(*NODES)
        self.check_last(manifest)

    def check_before_upgrade(self, manifest):
        """This and the next two are for what later releases add."""

    def check_after_upgrade(self, manifest):
        pass

    def check_last(self, manifest):
        pass

    def verify_backups(self):
        self.cluster.run("backup", "verify", self.cluster.directory / "backups", "--recovery-key", "recovery-key")

    def check_records(self, manifest):
        """Replicas and restored file systems are younger than the manifest's records."""
        records, ids = interface.records(self.cluster), [each["FileSystemId"] for each in manifest["records"]["file systems"]]
        records["file systems"] = [each for each in records["file systems"] if each["FileSystemId"] in ids]
        self.assert_contains(records, manifest["records"])


class FourthRelease(ThirdRelease):
    release = FOURTH
    restores_before_upgrade = False  # they take long, and the same points are restored afterwards

    def check_before_upgrade(self, manifest):
        blobs = Blobs(self.cluster, manifest["blobs"])
        blobs.check_files()
        blobs.check_classes()
        blobs.change(0)
        Leases(self.cluster, manifest["leases"]).check(0)
        audit.check(self.cluster, manifest["audit"], self.assert_contains, "first")
        self.check_refusals_before_upgrade(manifest)
        self.cluster.admin("fsck")

    def check_refusals_before_upgrade(self, manifest):
        fs = manifest["mounts"][0]["id"]
        for words in (("user-groups", "set", "--passwd", "/etc/passwd", "--group", "/etc/group"), ("fs", "update", fs, "--user-groups", "on"),
                      ("quota", "set", fs, "--each-in", "/", "--files", 9)):
            self.assert_refused("before `openefs cluster upgrade`", *words, "--config", self.cluster.config("control-1"))

    def check_after_upgrade(self, manifest):
        blobs = Blobs(self.cluster, manifest["blobs"])
        blobs.check_files()
        blobs.change(1)
        Leases(self.cluster, manifest["leases"]).check(1)
        audit.check(self.cluster, manifest["audit"], self.assert_contains, "after")

    def check_last(self, manifest):
        """Without a zone, reads of packs and wide blobs need their parity."""
        self.cluster.kill("frontend-1", *(node for node in DATA if zone_of(node) == "az-a"))
        self.cluster.start("frontend-1")
        Blobs(self.cluster, manifest["blobs"]).check_files()


class FourthReleaseOnOneHost(Release):
    release = FOURTH
    kind = OneHost

    def unpack(self):
        return self.cluster.unpack("host")

    def test_host(self):
        host, manifest = self.cluster, self.unpack()
        mounts, leases = manifest["mounts"], Leases(host, manifest["leases"])
        seconds_ahead = manifest["killed_at"] - time.time()  # the day of the kept file has only begun
        host.set_clock(seconds_ahead)
        host.start(*host.nodes)
        self.check_files(mounts)
        self.assertEqual(self.count_nameless(mounts, leases), 2)  # "kept" and "registered"
        leases.check(0)
        self.check_upgrade(mounts)
        leases.check_kept_is_stale()
        leases.check(1)
        leases.check_registered_open(then_close=True)
        host.admin("fsck")
        self.assert_no_alarm(*host.nodes)

        host.restart(seconds_ahead + 2 * DAY_S)
        wait_for(lambda: self.count_nameless(mounts, leases) == 0, "the removed files are freed")
        leases.check_all_is_gone()
        self.check_files(mounts)
        host.admin("fsck", "--data")
        self.assert_no_alarm(*host.nodes)

    def test_it_finalizes_the_upgrade_by_itself(self):
        host, manifest = self.cluster, self.unpack()
        host.hold.unlink()
        host.set_clock(manifest["killed_at"] - time.time())
        host.start(*(node for node in host.nodes if node != "frontend-1"))
        host.await_upgrade_finding("It waits for an answer from a front-end.")
        host.start("frontend-1")
        host.await_finalized()
        self.assertNotIn("upgrade", str(host.await_healthy()["findings"]))
        self.check_files(manifest["mounts"])
        self.assert_no_alarm(*host.nodes)

    def count_nameless(self, mounts, leases):
        """Of the inodes that a clean fsck finds."""
        trees = [mount["tree"] for mount in (*mounts, leases.mount)]
        named = sum(1 + len({line.split()[2] for line in tree.values()}) for tree in trees)
        return sum(map(int, re.findall(r"(\d+) inodes", self.cluster.admin("fsck")))) - named


if __name__ == "__main__":
    OPENEFS = os.path.abspath(sys.argv.pop(1))
    unittest.main()
