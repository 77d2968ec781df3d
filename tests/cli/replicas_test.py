#!/usr/bin/env python3
"""Metadata replicas as processes: first start, a wiped one, its replacement, a rolling restart, a damaged log, all under load.

usage: replicas_test.py OPENEFS_BINARY

The load makes access keys one after the other through the program itself; every one that was acknowledged must be
there in the end. Times are reported, never judged.
"""

import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import nfs
from launcher import start_role
from ports import free_port
from waiting import wait_for

OPENEFS = ""
LIMIT_SECONDS = 120
CLUSTER_ID = "5f0c2e7a9b1d4c3e8f60718293a4b5c6"
ZONES = ["az-a", "az-b", "az-c", "az-c"]


class Cluster:
    def __init__(self):
        self.directory = tempfile.mkdtemp(prefix="openefs-replicas-test-")
        self.ports = [free_port() for _ in range(7)]
        self.processes = {}

    def config(self, role, node, members):
        """Writes the configuration of one process and returns its path."""
        port = self.ports[node - 1] if role == "metadata" else self.ports[3 + node]
        lines = [
            "cluster_id: " + CLUSTER_ID,
            "az: " + ZONES[node - 1],
            "node_id: %d" % node,
            "data_dir: " + self.data_dir(role, node),
            "calls_listen: 127.0.0.1:%d" % port,
            "allow_plaintext: true",
            "metadata_nodes:",
        ]
        for member in members:
            lines.append('  - {id: %d, az: %s, address: "127.0.0.1:%d"}'
                         % (member, ZONES[member - 1], self.ports[member - 1]))
        path = os.path.join(self.directory, "%s-%d.yaml" % (role, node))
        with open(path, "w") as file:
            file.write("\n".join(lines) + "\n")
        return path

    def data_dir(self, role, node):
        return os.path.join(self.directory, "%s-%d" % (role, node))

    def log_path(self, role, node):
        return os.path.join(self.directory, "%s-%d.log" % (role, node))

    def log(self, role, node):
        with open(self.log_path(role, node)) as file:
            return file.read()

    def start(self, role, node, members=(1, 2, 3)):
        config = self.config(role, node, members)
        process = start_role(OPENEFS, role, config, self.log_path(role, node))
        self.processes[role, node] = process
        return process

    def start_stateless(self, role, *settings):
        with open(self.config("metadata", 1, (1, 2, 3))) as file:
            shared = [line for line in file if not line.startswith(("node_id", "data_dir", "calls_listen"))]
        config = os.path.join(self.directory, role + ".yaml")
        with open(config, "w") as file:
            file.write("".join(shared) + "\n".join(settings))
        self.processes[role, 1] = start_role(OPENEFS, role, config, self.log_path(role, 1))

    def stop(self, role, node, number=signal.SIGTERM):
        process = self.processes.pop((role, node))
        process.send_signal(number)
        process.wait(timeout=LIMIT_SECONDS)
        return process.returncode

    def run(self, *arguments, config=None, typed=None):
        config = config or os.path.join(self.directory, "metadata-1.yaml")
        return subprocess.run([OPENEFS, *arguments, "--config", config], capture_output=True, text=True,
                              input=typed, timeout=LIMIT_SECONDS)

    def status(self):
        return self.run("cluster", "status").stdout

    def groups(self, key):
        """That key of each metadata group."""
        return [group.get(key) for group in json.loads(self.run("cluster", "status", "--json").stdout)["groups"]]

    def close(self):
        for process in self.processes.values():
            process.kill()
            process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)


class Load(threading.Thread):
    """Makes access keys; remembers which were acknowledged and how long each took."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster = cluster
        self.names = []
        self.seconds = []
        self.failures = []
        self.stopping = threading.Event()
        self.start()

    def run(self):
        while not self.stopping.is_set():
            begin = time.monotonic()
            made = self.cluster.run("access", "create", "load")
            self.seconds.append(time.monotonic() - begin)
            if made.returncode == 0:
                self.names.append(re.search("AKIA[A-Z0-9]+", made.stdout).group())
            else:
                self.failures.append(made.stderr)

    def report(self, what, since):
        taken = sorted(self.seconds[since:]) or [0]
        print("%s: %d operations, median %.0f ms, longest %.0f ms"
              % (what, len(taken), taken[len(taken) // 2] * 1e3, taken[-1] * 1e3), file=sys.stderr)

    def go_on(self):
        """A few operations more."""
        target = len(self.names) + 3
        wait_for(lambda: len(self.names) >= target, "the load goes on")

    def stop(self):
        self.stopping.set()
        self.join()


class ReplicasTest(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster()
        self.load = None

    def tearDown(self):
        if self.load is not None:
            self.load.stop()
        self.cluster.close()

    def form(self):
        """The first start: two of three wait for the third, and say so."""
        for node in (1, 2):
            self.cluster.start("metadata", node)
        wait_for(lambda: "raft.waits_to_form" in self.cluster.log("metadata", 1), "it says for whom it waits")
        self.assertNotIn("raft.formed", self.cluster.log("metadata", 1))
        self.cluster.start("metadata", 3)
        for node in (1, 2, 3):
            self.cluster.start("datanode", node)
        made = self.cluster.run("cluster", "format", "--data-nodes", "3")
        self.assertEqual(made.returncode, 0, made.stderr)
        return made.stdout.strip()

    def in_service(self, *nodes):
        def check():
            lines = self.cluster.status().splitlines()
            return all(any(line.startswith("node %d " % node) and line.endswith("in service") for line in lines)
                       for node in nodes) and not any("lags by" in line for line in lines)
        wait_for(check, "nodes %s are in service" % (nodes,))

    def test_a_wiped_replica_is_refused_and_replaced_under_load(self):
        self.form()
        self.load = Load(self.cluster)
        self.load.go_on()

        mark = len(self.load.seconds)
        self.cluster.stop("metadata", 3, signal.SIGKILL)
        shutil.rmtree(self.cluster.data_dir("metadata", 3))
        wiped = self.cluster.start("metadata", 3)
        self.assertEqual(wiped.wait(timeout=LIMIT_SECONDS), 1)
        del self.cluster.processes["metadata", 3]
        said = [line for line in self.cluster.log("metadata", 3).splitlines() if line.startswith("openefs: ")]
        self.assertEqual(len(said), 1)
        self.assertIn("cannot reuse its id", said[0])
        wait_for(lambda: any("raft.refuses_peer" in self.cluster.log("metadata", node) for node in (1, 2)),
                 "the others say so too")
        self.load.go_on()
        self.load.report("one replica killed and wiped", mark)

        mark = len(self.load.seconds)
        self.cluster.start("metadata", 4, members=(1, 2, 3, 4))
        config = os.path.join(self.cluster.directory, "metadata-4.yaml")
        wait_for(lambda: self.cluster.run("cluster", "status", config=config).stdout.count("waits for its peers"),
                 "node 4 answers and waits to be added")
        for _ in range(2):  # what is done stays done
            added = self.cluster.run("cluster", "add-node", "--node", "4", config=config)
            self.assertEqual(added.returncode, 0, added.stderr)
            removed = self.cluster.run("cluster", "remove-replica", "--node", "3", config=config)
            self.assertEqual(removed.returncode, 0, removed.stderr)
            self.assertNotIn("tolerate no failure", removed.stdout)
        self.assertIn([1, 2, 4], self.cluster.groups("voters"))
        self.load.go_on()
        self.load.report("replaced by a new one", mark)

        mark = len(self.load.seconds)
        for node in (1, 2, 4):
            self.assertEqual(self.cluster.stop("metadata", node), 0)
            self.cluster.start("metadata", node, members=(1, 2, 3, 4) if node == 4 else (1, 2, 3))
            self.in_service(1, 2, 4)
        self.load.go_on()
        self.load.report("rolling restart", mark)

        moved = self.cluster.run("cluster", "transfer", "--to", "4", config=config)
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.assertEqual(self.cluster.groups("leader")[0], 4)
        # A configuration of before the change still finds the cluster, through whom it knows.
        removed = self.cluster.run("cluster", "remove-replica", "--node", "1")
        self.assertEqual(removed.returncode, 0, removed.stderr)
        self.load.go_on()
        self.load.stop()
        listed = re.findall("AKIA[A-Z0-9]+", self.cluster.run("access", "list", config=config).stdout)
        self.assertEqual(len(listed), len(set(listed)))
        self.assertLessEqual(set(self.load.names), set(listed))
        # An operation whose outcome its caller never learnt may have taken effect, once.
        self.assertLessEqual(len(listed), len(self.load.names) + len(self.load.failures))
        print("operations whose outcome was not known: %d" % len(self.load.failures), file=sys.stderr)

    def test_a_node_that_is_added_after_the_lost_one_was_removed_can_be_given_a_vote(self):
        self.form()
        self.cluster.stop("metadata", 3, signal.SIGKILL)
        removed = self.cluster.run("cluster", "remove-replica", "--node", "3")
        self.assertIn("have 2 of 3 voters", removed.stdout, removed.stderr)
        self.cluster.start("metadata", 4, members=(1, 2, 4))
        config = os.path.join(self.cluster.directory, "metadata-4.yaml")
        wait_for(lambda: self.cluster.run("cluster", "add-node", "--node", "4", config=config).returncode == 0, "node 4 is added")
        self.assertNotIn([1, 2, 4], self.cluster.groups("voters"))
        added = self.cluster.run("cluster", "add-replica", "--node", "4", config=config)
        self.assertEqual(added.returncode, 0, added.stderr)
        self.assertEqual(self.cluster.groups("voters").count([1, 2, 4]), 2)

    def test_one_replica_is_enough_to_recover(self):
        cluster = self.cluster
        for node in (1, 2, 3):
            cluster.start("metadata", node)
            cluster.start("datanode", node)
        self.assertEqual(cluster.run("cluster", "format", "--data-nodes", "3").returncode, 0)
        self.in_service(1, 2, 3)
        self.assertIn("stop this metadata node first", cluster.run("cluster", "recover", "--yes").stderr)
        cluster.stop("metadata", 3)
        needless = cluster.run("cluster", "recover", "--yes", config=cluster.config("metadata", 3, (1, 2, 3)))
        self.assertIn("no group to recover", needless.stderr)

        # Node 1 has this key in its log alone, and may not know that it is committed.
        key = re.search("AKIA[A-Z0-9]+", cluster.run("access", "create", "last").stdout).group()
        for node in (1, 2):
            cluster.stop("metadata", node, signal.SIGKILL)
        for node in (2, 3):
            shutil.rmtree(cluster.data_dir("metadata", node))
        down = cluster.run("cluster", "status")
        self.assertEqual(down.returncode, 1)
        self.assertRegex(down.stdout, "^Cluster: UNAVAILABLE\nData: +unknown")
        declined = cluster.run("cluster", "recover", typed="no\n")
        self.assertIn("may be lost", declined.stdout)
        self.assertIn("nothing was changed", declined.stderr)
        recovered = cluster.run("cluster", "recover", typed="recover\r\n")
        self.assertEqual(recovered.stdout.count("is recovered"), 2, recovered.stderr)

        cluster.start("metadata", 1)
        wait_for(lambda: key in cluster.run("access", "list").stdout, "the last key is back")

        def recoveries():
            listed = cluster.run("audit", "--event", "cluster recover", "--json")
            return listed.returncode == 0 and json.loads(listed.stdout)["Records"]
        wait_for(recoveries, "the recovery is in the audit log")
        self.assertEqual([(record["requestParameters"]["groups"], record["responseElements"]) for record in recoveries()],
                         [("0 1", {"exitCode": 0})])
        self.assertIn("no deletion waits", cluster.run("cluster", "approve-deletion").stdout)
        self.assertIn("no job is stopped", cluster.run("cluster", "resume-jobs").stdout)
        for node in ("2", "3"):
            removed = cluster.run("cluster", "remove-replica", "--node", node)
            self.assertEqual(removed.returncode, 0, removed.stderr)
        cluster.start("metadata", 4, members=(1, 4))
        config = os.path.join(cluster.directory, "metadata-4.yaml")
        wait_for(lambda: cluster.run("cluster", "add-replica", "--node", "4", config=config).returncode == 0, "node 4 votes")
        self.assertEqual(cluster.groups("voters").count([1, 4]), 2)

    def test_recovery_names_the_replica_whose_entries_it_gives_up(self):
        cluster = self.cluster
        self.form()
        cluster.stop("metadata", 3)
        self.assertEqual(cluster.run("access", "create", "last").returncode, 0)
        cluster.stop("metadata", 2)

        def system_group(node):
            return cluster.run("cluster", "recover", "--group", "0", "--force", "--dry-run", config=cluster.config("metadata", node, (1, 2, 3))).stdout
        wait_for(lambda: "given up: the later entries of node 1" in system_group(3), "node 1 leads no more, and has more")
        cluster.stop("metadata", 1)
        cluster.start("metadata", 3)
        wait_for(lambda: re.search(r"\n  3 .* up\n", system_group(1)), "node 3 answers")
        self.assertRegex(system_group(1), r"may be lost: .*\n\nNode 1 becomes")

    def test_a_wrong_id_removes_nobody(self):
        self.form()
        self.assertIn("there is no metadata node 99", self.cluster.run("cluster", "remove-replica", "--node", "99").stderr)
        self.cluster.stop("metadata", 3, signal.SIGKILL)
        wait_for(lambda: sum(map(bool, self.cluster.groups("leader"))) == 2, "both groups have leaders")
        self.assertIn("without node 2 there is no majority", self.cluster.run("cluster", "remove-replica", "--node", "2").stderr)

    def test_a_command_that_waits_can_be_interrupted(self):
        with socket.create_server(("127.0.0.1", self.cluster.ports[0])) as silent:
            command = subprocess.Popen([OPENEFS, "cluster", "format", "--config", self.cluster.config("metadata", 1, (1, 2, 3))])
            self.addCleanup(command.kill)
            silent.accept()[0].close()
            command.terminate()
            self.assertEqual(command.wait(timeout=LIMIT_SECONDS), -signal.SIGTERM)

    def flip_a_byte(self, node):
        """In the middle of what the node's log holds, far from its end."""
        log = os.path.join(self.cluster.data_dir("metadata", node), "log")

        def used_bytes(name):
            with open(os.path.join(log, name), "rb") as file:
                return len(file.read().rstrip(b"\0"))
        name = max((name for name in os.listdir(log) if name.endswith(".log")), key=used_bytes)
        with open(os.path.join(log, name), "r+b") as file:
            used = len(file.read().rstrip(b"\0"))
            at = 4096 + (used - 4096) // 2
            while True:  # not into padding, which nobody misses
                file.seek(at)
                old = file.read(8)
                if b"\0" not in old:
                    break
                at += 1
            file.seek(at)
            file.write(bytes([old[0] ^ 1]))

    def test_a_replica_with_a_damaged_log_is_rebuilt_under_load(self):
        self.form()
        self.load = Load(self.cluster)
        self.load.go_on()

        mark = len(self.load.seconds)
        self.cluster.stop("metadata", 3, signal.SIGKILL)
        self.load.go_on()
        self.flip_a_byte(3)
        self.cluster.start("metadata", 3)
        # One line for each group when it votes again.
        wait_for(lambda: self.cluster.log("metadata", 3).count("raft.rebuilt ") == 2, "node 3 is rebuilt")
        log = self.cluster.log("metadata", 3)
        self.assertIn("raft.log_damaged", log)
        self.assertEqual(log.count("raft.rebuild_begins"), 2)
        self.assertTrue(os.path.isdir(os.path.join(self.cluster.data_dir("metadata", 3), "log", "damaged-1")))
        self.in_service(1, 2, 3)
        self.assertIn([1, 2, 3], self.cluster.groups("voters"))
        self.load.go_on()
        self.load.report("a damaged log", mark)

        # It stands alone for a majority with either of the others.
        self.cluster.stop("metadata", 1, signal.SIGKILL)
        self.load.go_on()
        self.load.stop()
        moved = self.cluster.run("cluster", "transfer", "--to", "3")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        listed = re.findall("AKIA[A-Z0-9]+", self.cluster.run("access", "list").stdout)
        self.assertEqual(len(listed), len(set(listed)))
        self.assertLessEqual(set(self.load.names), set(listed))

    def test_the_disk_with_the_last_copy_is_not_given_up(self):
        cluster, port, data = self.cluster, free_port(), os.urandom(65536)
        self.form()
        cluster.start_stateless("frontend", "nfs_listen: [127.0.0.1]", "nfs_port: %d" % port)
        with nfs.mount("127.0.0.1", port) as client:
            wait_for(lambda: client.write(b"file", data) == nfs.OK, "the file is written")

        def await_nodes(*states):
            def look():
                status = json.loads(cluster.run("cluster", "status", "--json").stdout)
                return tuple(node["status"] for node in status.get("data_nodes", [])) == states
            wait_for(look, "the data nodes are %s" % (states,))

        def assert_refused(*command):
            wait_for(lambda: "would be unreadable" in cluster.run("cluster", *command, "--node", "1").stderr,
                     command[0] + " is refused", limit_s=30)

        wait_for(lambda: cluster.run("fsck", "--data").returncode == 0, "all three copies are stored")
        for node in (2, 3):  # no control node runs, so nothing is repaired
            cluster.stop("datanode", node)
            shutil.rmtree(os.path.join(cluster.data_dir("datanode", node), "segments"))
            cluster.start("datanode", node)
        assert_refused("replace-disk")
        cluster.stop("datanode", 1)
        await_nodes("down", "up", "up")
        assert_refused("remove", "--lost")

        disk = cluster.data_dir("datanode", 1)
        os.rename(disk, disk + ".unmounted")
        on_empty_disk = cluster.start("datanode", 1)
        cluster.start_stateless("control")
        wait_for(lambda: "would be unreadable" in cluster.log("control", 1), "the empty disk is refused")
        self.assertIn("empty or different disk", cluster.status())
        os.rename(disk, disk + ".mount-point")
        os.rename(disk + ".unmounted", disk)
        self.assertEqual(on_empty_disk.wait(timeout=LIMIT_SECONDS), 1)
        cluster.start("datanode", 1)
        await_nodes("up", "up", "up")
        with nfs.mount("127.0.0.1", port) as client:
            self.assertTrue(client.read(b"file", len(data)) == data)

    def test_a_disk_that_is_mounted_just_after_the_start_is_noticed(self):
        cluster = self.cluster
        self.form()
        cluster.stop("datanode", 1)
        disk, starts = cluster.data_dir("datanode", 1), cluster.log("datanode", 1).count("cli.serving")
        os.rename(disk, disk + ".unmounted")
        on_empty_disk = cluster.start("datanode", 1)
        wait_for(lambda: cluster.log("datanode", 1).count("cli.serving") > starts, "the node serves")
        os.rename(disk, disk + ".mount-point")
        os.rename(disk + ".unmounted", disk)
        self.assertEqual(on_empty_disk.wait(timeout=LIMIT_SECONDS), 1)

    def test_a_lost_file_does_not_keep_a_new_disk_out(self):
        cluster, port = self.cluster, free_port()
        self.form()
        cluster.start_stateless("frontend", "nfs_listen: [127.0.0.1]", "nfs_port: %d" % port)
        with nfs.mount("127.0.0.1", port) as client:
            for name in (b"one", b"two"):
                wait_for(lambda: client.write(name, os.urandom(65536)) == nfs.OK, "the file is written")
        for node in (1, 2, 3):
            cluster.stop("datanode", node)
        shutil.rmtree(cluster.data_dir("datanode", 1))
        for node in (2, 3):
            shutil.rmtree(os.path.join(cluster.data_dir("datanode", node), "segments"))
        for node in (1, 2, 3):
            cluster.start("datanode", node)
        wait_for(lambda: "empty or different disk" in cluster.status(), "the new disk is offered")

        replace = ["cluster", "replace-disk", "--node", "1"]
        wait_for(lambda: "pass --accept-lost-blobs 2" in cluster.run(*replace).stderr, "the refusal names the way on")
        self.assertIn("2 blobs have too few", cluster.run(*replace, "--accept-lost-blobs", "1").stderr)
        self.assertIn("not in range", cluster.run(*replace, "--accept-lost-blobs", "-1").stderr)
        config = os.path.join(cluster.directory, "metadata-1.yaml")
        with subprocess.Popen([OPENEFS, *replace, "--accept-lost-blobs", "2", "--config", config],
                              stdout=subprocess.PIPE, text=True) as accepting:
            first_line = accepting.stdout.readline()
            accepting.kill()  # no control node runs, so the rebuild would never end
        self.assertIn("the new disk is admitted", first_line)
        # The node counts as silent until it has registered again.
        wait_for(lambda: json.loads(cluster.run("cluster", "status", "--json").stdout)["data_nodes"][0]["status"] == "up",
                 "the node is up on its new disk")

    def test_counted_losses_do_not_keep_dead_nodes_in(self):
        cluster, port = self.cluster, free_port()
        self.form()
        cluster.start_stateless("frontend", "nfs_listen: [127.0.0.1]", "nfs_port: %d" % port)
        with nfs.mount("127.0.0.1", port) as client:
            wait_for(lambda: client.write(b"file", os.urandom(65536)) == nfs.OK, "the file is written")
        for node in (1, 2, 3):
            cluster.stop("datanode", node)
        for node in (1, 2, 3):
            shutil.rmtree(cluster.data_dir("datanode", node))
            cluster.start("datanode", node)
        wait_for(lambda: cluster.status().count("empty or different disk") >= 3, "the new disks are offered")

        remove = ["cluster", "remove", "--lost", "--node", "1"]
        wait_for(lambda: "pass --accept-lost-blobs 1" in cluster.run(*remove).stderr, "the refusal names the way on")
        removed = cluster.run(*remove, "--accept-lost-blobs", "1")
        self.assertEqual(removed.returncode, 0, removed.stderr)


if __name__ == "__main__":
    OPENEFS = sys.argv.pop(1)
    unittest.main()
