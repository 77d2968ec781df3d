"""A test that follows the manual on simulated nodes, while a Linux client writes under a lock (linux_client.py)."""

import functools
import json
import os
import re
import shutil
import socket
import threading
import time
import unittest
import xmlrpc.client

import yaml

import simulated_volumes
from control_plane import KUBE, PATIENCE_S, Release, api, checked, find, kubectl, run, wait_for
from simulated_nodes import Nodes
from terminal import Terminal, blocks_of

import driver  # control_plane has put its folder on the path

CLIENT = "http://10.77.100.1:8000"
WORKERS = ["worker1", "worker2", "worker3"]
DISKS = ["/mnt/disk1", "/mnt/disk2"]
UPGRADE = "helm upgrade openefs deploy/helm/openefs -n openefs "


@functools.cache
def cloud():
    socket.setdefaulttimeout(PATIENCE_S)
    simulated_volumes.create_class()
    return Nodes()


def client():
    return xmlrpc.client.ServerProxy(CLIENT, allow_none=True)


class ManualCase(unittest.TestCase):
    def setUp(self):
        self.nodes, self.release, self.terminal = cloud(), Release("openefs"), Terminal()
        self.blocks, self.may_be_full, self.driver = 0, False, None
        self.add_nodes(*WORKERS)
        self.addCleanup(self.lose_everything)
        self.addCleanup(lambda: (KUBE / "driver.log").write_text(client().log()))

    def paste(self, *block, **options):
        return self.terminal.paste(*block, **options).stdout

    def add_nodes(self, *names):
        for name in names:
            self.nodes.add(name)
            for path in DISKS:
                self.path(name, path).mkdir(parents=True)

    def path(self, node, path):
        return self.nodes.root(node) / path.lstrip("/")

    def node_of(self, pod):
        return api("GET", f"{self.release.path}/pods/{pod}")["spec"]["nodeName"]

    def lose_everything(self):
        """All objects, volumes and nodes."""
        self.driver = None
        self.nodes.held.clear()
        self.nodes.off.clear()
        self.release.helm("uninstall", "openefs", "--no-hooks", check=False)
        kubectl("-n", "openefs", "delete", "pods", "--all", "--force")
        kubectl("delete", "namespace", "openefs", "shop", "--ignore-not-found")
        kubectl("delete", "persistentvolumes", "--all")
        self.release.delete_key_copy()
        kubectl("delete", "storageclass", "openefs-volumes.openefs", "--ignore-not-found")
        for mounted in re.findall(rf"^{KUBE}/(?:volumes|nodes)/.*", run("findmnt", "-rno", "TARGET").stdout, re.M):
            run("umount", "--lazy", mounted)
        for name in self.nodes.names:
            self.nodes.remove(name)
        shutil.rmtree(KUBE / "nodes", ignore_errors=True)

    def install_on_volumes(self, pods, size="2Gi"):
        self.pods = pods
        return self.paste("On block volumes", names={"200Gi": size + " --set volumes.pods=3" * (pods == 3)})

    def write_values(self, **values):
        self.values = getattr(self, "values", yaml.safe_load(blocks_of("On the nodes' own disks", "yaml")[0])) | values
        (self.terminal.home / "values.yaml").write_text(yaml.safe_dump(self.values))
        self.pods = max(1, len(self.values["nodes"]))

    def install_on_disks(self, **values):
        self.write_values(**values)
        return self.paste("On the nodes' own disks")

    def openefs(self, command, pod="openefs-0", check=True):
        return self.terminal.type(f"kubectl -n openefs exec {pod} -- openefs {command}", check=check).stdout

    def status(self, pod="openefs-0"):
        said = self.nodes.pod(pod).execute("openefs", "cluster", "status", "--json", check=False).stdout
        (KUBE / "status.log").write_text(said)
        return json.loads(next((line for line in said.splitlines() if line.startswith("{")), "{}"))

    def await_status(self, text, pod="openefs-0"):
        """Then runs the command that status advises."""
        wait_for(lambda: text in json.dumps(self.status(pod)), "status says: " + text)
        said = self.openefs("cluster status", pod, check=False)
        self.assertNotRegex(said, "systemctl|journalctl|cluster join")
        if advice := self.status(pod)["next_command"]:
            self.terminal.type(advice)
        return said

    def await_healthy(self):
        wanted = {"verdict": "healthy", "data_safety": "safe" if self.pods > 1 else "at risk"}
        self.release.await_storage()
        wait_for(lambda: wanted.items() <= self.status().items(), "a healthy cluster")

    def await_mirror(self):
        written = time.monotonic()

        def is_mirrored():
            asked, mirror = time.monotonic(), self.status()["metadata_nodes"][0].get("mirror", {})
            return mirror.get("state") == "following" and asked - mirror["lag_ms"] / 1000 > written
        wait_for(is_mirrored, "the mirror has the last write")

    def assert_refused(self, arguments, reason):
        """Nothing restarts. Simulated nodes do not give Helm the logs of jobs."""
        before = len(self.nodes.history)
        done = self.terminal.type(UPGRADE + arguments, check=False)
        self.assertNotEqual(done.returncode, 0, arguments)
        self.assertIn(reason, done.stdout + "".join(pod.log(pod.spec["containers"][0]["name"]) for pod in self.nodes.history[before:]))
        self.assertLessEqual({pod.spec["restartPolicy"] for pod in self.nodes.history[before:]}, {"Never"})

    def create_claim(self):
        """shop/data, as the provisioner would."""
        controller = next(pod for pod in list(self.nodes.running.values()) if "csi-controller" in pod.name)
        directory = os.open(controller.volumes["socket"], os.O_PATH)  # the whole path is too long for a socket
        self.addCleanup(os.close, directory)
        claim = {"csi.storage.k8s.io/pvc/namespace": "shop", "csi.storage.k8s.io/pvc/name": "data"}
        self.volume = driver.call(f"/proc/self/fd/{directory}/csi.sock", "CreateVolume",
                                  **driver.volume_request("pvc-1", 1 << 40, **claim)).volume.volume_id

    def follow_driver(self, session):
        """Gives the client's node service the image, arguments and files of the DaemonSet's newest pod."""
        pod = next((pod for pod in reversed(list(self.nodes.running.values())) if "csi-node" in pod.name), None)
        if pod is None:
            return
        files = {name: (pod.volumes["access"] / name).read_text() for name in ("ca.pem", "credentials")}
        container, = pod.spec["containers"]
        command = str(self.nodes.images[container["image"]]), [word for word in container["args"] if "--front-end" in word]
        if files != session.get("files"):
            client().deliver(files)
        if command != session.get("command"):
            client().run_driver(*command)
        session.update(files=files, command=command)

    def start_writer(self):
        """On a new node. It continues the file of the writer before it."""
        def keep_following():
            while self.driver is session:
                self.follow_driver(session)
                time.sleep(1)
        if not hasattr(self, "volume"):
            self.create_claim()
        client().reset()
        session = self.driver = {}
        self.follow_driver(session)
        threading.Thread(target=keep_following, daemon=True).start()
        client().start(self.volume, self.blocks)
        self.check_writer("the writer has started")

    def writer(self):
        state = client().state()
        self.assertEqual(state["error"], "")
        self.assertTrue(self.may_be_full or not state["full"], "the writer got ENOSPC")
        return state

    def await_writes(self):
        before = self.writer()["blocks"]
        wait_for(lambda: self.writer()["blocks"] > before + 2, "the writer goes on")

    def check_writer(self, what, pod="openefs-0"):
        self.await_writes()
        client().check_all()
        wait_for(lambda: not self.writer()["checks"], "all blocks are read")
        self.assertIn("write 0-EOF", self.openefs(f"fs locks {self.volume} /blocks", pod))
        checked(f"{what} ({self.writer()['blocks']} blocks, longest pause {client().take_longest_pause():.1f} s)")

    def check(self, what):
        self.await_healthy()
        self.check_writer(what)

    def stop_writer(self):
        client().stop()
        self.blocks, self.driver = self.writer()["blocks"], None

    def recover(self, pod):
        heading, names = "The metadata is lost or damaged", {"openefs-1": pod}
        self.paste(heading, 0, names)
        self.assertNotIn("systemctl", self.paste(heading, 1, names, typed="recover\n"))
        self.paste(heading, 2)
        self.await_healthy()

    def reinstall_without_namespace(self, install, meanwhile=lambda: None):
        self.paste("Saving the root key")
        key = self.release.secret("root-key", "root-key")
        self.stop_writer()
        if self.pods == 1:
            self.await_mirror()
        self.terminal.type("helm uninstall openefs -n openefs; kubectl delete namespace openefs")
        install()
        self.assertEqual(self.release.secret("root-key", "root-key"), key)
        self.await_healthy()
        checked("a reinstallation finds the copy of the root key")

        self.terminal.type("helm uninstall openefs -n openefs; kubectl delete namespace openefs")
        self.release.delete_key_copy()
        with self.assertRaisesRegex(AssertionError, "INSTALLATION FAILED"):
            install()
        self.assertIn("a new key would not open the disks", self.nodes.pod("openefs-set-up").log("set-up"))
        self.assertIsNone(find(f"{self.release.path}/secrets/openefs-root-key"))
        self.terminal.type("kubectl delete namespace openefs")
        meanwhile()
        self.paste("Reinstalling")
        save, = re.findall(r"^ +(\(umask.*root-key\))$", install(), re.M)
        self.assertIn("cannot overwrite", self.terminal.type(save, check=False).stdout)
        self.assertEqual((self.terminal.home / "root-key").read_text(), key)
        self.await_healthy()
        self.start_writer()
        checked("a reinstallation with the saved root key")
