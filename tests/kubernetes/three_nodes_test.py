"""The chart's storage pods on three simulated nodes, under the real controllers. The script `chart` runs it."""

import base64
import contextlib
import hashlib
import itertools
import json
import os
import re
import shutil
import ssl
import struct
import threading
import time
import unittest

from control_plane import KUBE, ROOT, Refused, Release, api, checked, find, is_ready, run, wait_for
from simulated_nodes import Nodes

import driver  # control_plane has put these folders on the path
import nfs

PODS = ["openefs-0", "openefs-1", "openefs-2"]
HOST_PATH = "var/lib/openefs-pods"
# Too large to be stored with the metadata.
FILE_BYTES = 64 << 10


class Volume:
    """Made by the release's controller, and reached through the pods' Services with the nodes' key."""

    def __init__(self, release, nodes):
        self.release, self.written, self.numbers = release, [], itertools.count()
        controller = wait_for(lambda: nodes.pod("openefs-csi-controller"), "the controller")
        directory = os.open(controller.volumes["socket"], os.O_PATH)  # the whole path is too long for a socket
        self.id = driver.call(f"/proc/self/fd/{directory}/csi.sock", "CreateVolume", **driver.volume_request("files", 1 << 30)).volume.volume_id
        os.close(directory)
        self.load_key()

    def load_key(self):
        key, secret = re.findall(r"= (\S+)", self.release.secret("csi-node", "credentials"))
        run(ROOT / "tests/guest/tools/efs_certificate.py", KUBE / "client-key", KUBE / "client-certificate", "--file-system", self.id,
            "--iam", env={**os.environ, "AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret})
        self.tls = ssl.create_default_context(cadata=self.release.record()["ca.pem"])
        self.tls.check_hostname = False
        self.tls.load_cert_chain(KUBE / "client-certificate", KUBE / "client-key")

    def through(self, pod, work):
        """None: the pod does not serve now."""
        try:
            with nfs.TlsClient(api("GET", f"{self.release.path}/services/{pod}")["spec"]["clusterIP"], 2050, self.tls) as client:
                client.create_session()
                return work(client)
        except (OSError, struct.error, AssertionError) as error:
            (KUBE / "client.log").write_text(f"{pod}: {error!r}\n")
            return None

    @staticmethod
    def content(name):
        return hashlib.shake_128(name).digest(FILE_BYTES)

    def try_write(self, pod):
        name = b"file-%d" % next(self.numbers)
        is_durable = self.through(pod, lambda client: client.write(name, self.content(name))) == nfs.OK
        self.written += [name] * is_durable
        return is_durable

    def check_closed(self, nodes):
        """Without a key, no port of a pod gives a session."""
        anonymous = ssl.create_default_context(cadata=self.release.record()["ca.pem"])
        anonymous.check_hostname = False
        for address in (nodes.pod(pod).address for pod in PODS):
            for connect in (lambda: nfs.Client(address, 2049), lambda: nfs.Client(address, 2050),
                            lambda: nfs.TlsClient(address, 2050, anonymous).create_session()):
                with contextlib.suppress(ConnectionError, ssl.SSLError, AssertionError):
                    connect()
                    raise RuntimeError(address + " admits a client without a key")
        checked("nobody gets in without a key")

    def check(self, *pods):
        """Each pod takes a new file, and returns all that were acknowledged."""
        def read_all(client):
            found = [client.read(name, FILE_BYTES) for name in self.written]
            return nfs.DELAY not in found and found
        for pod in pods:
            wait_for(lambda: self.try_write(pod), "a write through " + pod)
            found = wait_for(lambda: self.through(pod, read_all), "reads through " + pod)
            assert [name for name, data in zip(self.written, found) if data != self.content(name)] == []


class ChartCase(unittest.TestCase):
    def setUp(self):
        self.first_pod = len(NODES.history)
        # The node service needs a kernel with NFS; one_node_test.py has one.
        self.release = Release(self._testMethodName.replace("_", "-"), csi={"node": {"nodeSelector": {"has": "nfs"}}})
        self.addCleanup(self.remove)

    def tearDown(self):
        self.assertEqual([(pod.name, pod.restarts) for pod in NODES.history[self.first_pod:] if pod.restarts], [])

    def remove(self):
        NODES.restore_power(*PODS)
        self.release.helm("uninstall", "openefs", "--no-hooks", check=False)
        wait_for(lambda: not self.release.pods("storage"), "the pods are gone")
        shutil.rmtree(KUBE / "nodes")

    def mount_disks(self, *paths):
        for node, path in itertools.product(NODES.names, paths):
            (NODES.root(node) / path.lstrip("/")).mkdir(parents=True, exist_ok=True)

    def status(self, pod="openefs-0"):
        said = NODES.pod(pod).execute("openefs", "cluster", "status", "--json", check=False).stdout
        (KUBE / "status.log").write_text(said)
        return json.loads(next((line for line in said.splitlines() if line.startswith("{")), "{}"))

    def await_healthy(self, safety="safe"):
        def look():
            status = self.status()
            return (status.get("verdict"), status.get("data_safety")) == ("healthy", safety) and status
        self.release.await_storage()
        return wait_for(look, "a healthy cluster")

    def assert_refused(self, reason, **values):
        self.assertNotEqual(self.release.apply(check=False, **values).returncode, 0)
        self.assertIn(reason, NODES.pod("openefs-set-up").log("set-up"))

    def await_waiting(self, reason):
        wait_for(lambda: reason in NODES.pod("openefs-0").log("prepare"), reason)
        self.assertFalse((NODES.pod("openefs-0").volumes["state"] / "config/metadata.yaml").exists())


class ThreeZones(ChartCase):
    def setUp(self):
        super().setUp()
        self.mount_disks("/mnt/disk1", "/mnt/disk2")
        nodes = [{"name": name} for name in NODES.names]
        self.release.apply(nodes=nodes, disks=["/mnt/disk1", "/mnt/disk2"])
        self.await_healthy()
        self.cluster = self.release.record()["cluster-id"]
        self.volume = Volume(self.release, NODES)
        self.volume.check(*PODS)
        checked("three zones serve a volume")
        self.volume.check_closed(NODES)

    def test_new_addresses_and_drains(self):
        self.move_all_pods()
        self.drain()

    def test_upgrade_and_reinstallation(self):
        self.upgrade()
        self.refuse_to_uninstall()
        self.reinstall()
        self.lose_the_namespace()

    def move_all_pods(self):
        before = {NODES.pod(name).address for name in PODS}
        for name in PODS:
            api("DELETE", f"{self.release.path}/pods/{name}")
        self.await_healthy()
        self.assertFalse(before & {NODES.pod(name).address for name in PODS})
        self.volume.check(*PODS)
        checked("all pods have new addresses")

    def evict(self, pod):
        try:
            return api("POST", f"{self.release.path}/pods/{pod}/eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
        except Refused as refusal:
            self.assertEqual(refusal.status, 429)
            return None

    def drain(self):
        for pod, node, other in ("openefs-1", "node-b", "openefs-2"), ("openefs-2", "node-c", "openefs-1"):
            api("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": True}})
            wait_for(lambda: self.evict(pod), "the budget allows an eviction")
            self.assertIsNone(self.evict(other))
            self.volume.check(other)
            api("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": False}})
        self.await_healthy()
        checked("nodes drain one at a time")

    def test_an_emptied_first_node(self):
        NODES.cut_power(*PODS)
        shutil.rmtree(NODES.root("node-a"))
        self.mount_disks("/mnt/disk1", "/mnt/disk2")
        NODES.restore_power("openefs-0")
        self.await_waiting("no other pod of cluster " + self.cluster)
        NODES.restore_power(*PODS)
        self.await_healthy()
        self.assertEqual(NODES.pod("openefs-0").log("agent").count("new=false"), 2, "its disks keep their data nodes")
        wait_for(lambda: re.search(r"metadata/1 .* revoked", NODES.pod("openefs-0").execute("openefs", "cluster", "certificates", "list").stdout),
                 "its former metadata node is revoked")
        NODES.cut_power("openefs-1")
        self.volume.check("openefs-0")
        NODES.restore_power("openefs-1")
        self.await_healthy()
        checked("an emptied first node waits for the others, and is rebuilt")

    def upgrade(self):
        self.assert_refused("`nodes` lacks node-b", nodes=[])
        self.assert_refused("Keep hostPath and the order of nodes", nodes=self.release.values["nodes"][::-1])
        done, fewest_ready = threading.Event(), []

        def write():
            for pod in itertools.cycle(PODS):
                if done.wait(0.5):
                    return
                ready = [each["metadata"]["name"] for each in self.release.pods("storage") if is_ready(each)]
                fewest_ready.append(len(ready))
                if pod in ready:
                    self.volume.try_write(pod)

        before = len(self.volume.written)
        writer = threading.Thread(target=write, daemon=True)
        writer.start()
        self.release.apply(config={"frontend": {"read_cache_bytes": 1 << 30}})
        self.await_healthy()
        done.set()
        writer.join()
        self.assertEqual(min(fewest_ready), 2)
        self.assertGreater(len(self.volume.written), before)
        for name in PODS:
            self.assertIn("read_cache_bytes: 1073741824", (NODES.pod(name).volumes["config"] / "frontend.yaml").read_text())
        self.volume.check(*PODS)
        checked("a rolling upgrade")

    def refuse_to_uninstall(self):
        claim = {"name": "used", "namespace": self.release.namespace}
        api("POST", "/api/v1/persistentvolumes", {"metadata": {"name": "used"}, "spec": {
            "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteMany"], "claimRef": claim,
            "csi": {"driver": "openefs.csi", "volumeHandle": self.volume.id}}})
        api("POST", f"{self.release.path}/pods", {"metadata": {"name": "user"}, "spec": {
            "containers": [{"name": "main", "image": "none"}], "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "used"}}]}})
        revision = re.search(r"REVISION: (\d+)", self.release.apply().stdout)[1]
        self.assertNotEqual(self.release.helm("uninstall", "openefs", check=False).returncode, 0)
        self.assertIn(f"stop {self.release.namespace}/user first", NODES.pod("openefs-check-unused").log("check-unused"))
        self.release.helm("rollback", "openefs", revision)
        self.release.apply()
        api("DELETE", f"{self.release.path}/pods/user")
        checked("a release that is in use stays, and can be upgraded again")

    def reinstall(self):
        self.release.uninstall()
        self.release.apply()
        self.await_healthy()
        self.volume.check(*PODS)
        checked("a reinstallation adopts data and keys")

    def lose_the_namespace(self):
        root_key = self.release.secret("root-key", "root-key")
        self.release.uninstall()
        api("DELETE", f"{self.release.path}/secrets/openefs-root-key")
        self.release.delete_key_copy()
        self.assert_refused("a new key would not open the disks")
        api("DELETE", self.release.path)
        wait_for(lambda: not find(self.release.path), "the namespace is gone")
        api("POST", "/api/v1/namespaces", {"metadata": {"name": self.release.namespace}})
        api("POST", f"{self.release.path}/secrets",
            {"metadata": {"name": "openefs-root-key"}, "data": {"root-key": base64.b64encode(root_key.encode()).decode()}})
        shutil.rmtree(NODES.root("node-a") / HOST_PATH)
        NODES.cut_power("openefs-1", "openefs-2")
        self.release.apply()
        self.await_waiting("may hold an existing cluster")
        NODES.restore_power(*PODS)
        self.await_healthy()
        self.assertEqual(self.release.record()["cluster-id"], self.cluster)
        self.volume.load_key()
        self.volume.check(*PODS)
        checked("disks and root key suffice, even without the first pod's volume")

    def test_recovery(self):
        NODES.cut_power("openefs-0", "openefs-1")
        for node in "node-a", "node-b":
            shutil.rmtree(NODES.root(node) / HOST_PATH)
        NODES.restore_power(*PODS)
        self.release.apply(stopMetadataOf="openefs-2")
        self.restart("openefs-2").execute("openefs", "cluster", "recover", "--yes", "--config", "/var/lib/openefs/config/metadata.yaml")
        wait_for(lambda: "cli.start_waits" in NODES.pod("openefs-2").log("frontend"), "the front-end outwaits its timeout")
        self.release.apply(stopMetadataOf="")
        self.restart("openefs-2")
        self.await_healthy()
        self.volume.check(*PODS)
        checked("recovery from the loss of two metadata disks")

    def restart(self, name):
        before = NODES.pod(name)
        api("DELETE", f"{self.release.path}/pods/{name}")
        wait_for(lambda: NODES.pod(name) is not before and "agent" in NODES.pod(name).processes, name + " runs again")
        return NODES.pod(name)


class OnePod(ChartCase):
    def restart_with(self, **values):
        old = NODES.pod("openefs-0")
        self.release.apply(**values)
        api("DELETE", f"{self.release.path}/pods/openefs-0")
        wait_for(lambda: NODES.pod("openefs-0") is not old and "agent" in NODES.pod("openefs-0").processes, "the pod runs again")

    def test_the_mirror_replaces_a_lost_host_path(self):
        self.mount_disks("/mnt/disk1")
        self.release.apply(disks=["/mnt/disk1"])
        self.await_healthy("at risk")
        volume = Volume(self.release, NODES)
        volume.check("openefs-0")
        written = time.monotonic()

        def is_mirrored():
            asked, mirror = time.monotonic(), self.status()["metadata_nodes"][0].get("mirror", {})
            return mirror.get("state") == "following" and asked - mirror["lag_ms"] / 1000 > written
        wait_for(is_mirrored, "the mirror has that write")

        NODES.cut_power("openefs-0")
        shutil.rmtree(NODES.root(NODES.pod("openefs-0").spec["nodeName"]) / HOST_PATH)
        NODES.restore_power("openefs-0")
        refusing = wait_for(lambda: "cluster recover" in NODES.pod("openefs-0").log("metadata") and NODES.pod("openefs-0"), "a refusal")
        self.restart_with(stopMetadataOf="openefs-0")
        refusing.restarts = 0
        NODES.pod("openefs-0").execute("openefs", "cluster", "recover", "--yes")
        self.restart_with(stopMetadataOf="")
        self.await_healthy("at risk")
        volume.check("openefs-0")
        checked("the only pod has every file again")


class Growth(ChartCase):
    def test_one_node_grows(self):
        nodes = [{"name": name} for name in NODES.names]
        self.assert_refused("there is no node node-x", nodes=nodes[:2] + [{"name": "node-x"}])
        self.assert_refused("must be in three zones", nodes=nodes[:2] + [{"name": "node-c", "zone": "zone-a"}])
        self.release.apply()
        self.await_healthy("at risk")
        volume = Volume(self.release, NODES)
        volume.check("openefs-0")
        checked("one node without values")

        first = NODES.pod("openefs-0").spec["nodeName"]
        data = NODES.root(first) / HOST_PATH
        NODES.cut_power("openefs-0")
        data.rename(data.with_name("unmounted"))
        NODES.restore_power("openefs-0")
        self.await_waiting("this pod's volume is empty")
        NODES.cut_power("openefs-0")
        shutil.rmtree(data)
        data.with_name("unmounted").rename(data)
        NODES.restore_power("openefs-0")
        volume.check("openefs-0")
        checked("the only pod founds no second cluster while its disk is missing")

        self.mount_disks("/mnt/disk1")
        self.release.apply(disks=["/mnt/disk1", f"/{HOST_PATH}/disk"])
        self.await_healthy("at risk")
        volume.check("openefs-0")
        checked("a second disk")

        self.release.apply(nodes=sorted(nodes, key=lambda node: node["name"] != first))
        self.await_healthy()
        NODES.cut_power("openefs-0")
        volume.check("openefs-1", "openefs-2")
        checked("it has grown to three zones, and survives its first node")


if __name__ == "__main__":
    NODES = Nodes("node-a", "node-b", "node-c")
    unittest.main()
