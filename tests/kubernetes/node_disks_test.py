"""The chart on the nodes' own disks, operated as the manual says. The script `chart` runs it."""

import json
import re
import shutil
import unittest

from control_plane import api, checked, find, is_ready, kubectl, run, wait_for
from manual_case import DISKS, UPGRADE, WORKERS, ManualCase

HOST_PATH = "/var/lib/openefs-pods"


class DiskCase(ManualCase):
    def data_node(self, node, disk):
        return re.search(r"^node=(\d+)", self.path(node, disk + "/openefs/STORE").read_text(), re.M)[1]

    def is_ready(self, pod):
        return is_ready(find(f"{self.release.path}/pods/{pod}"))

    def fail_second_disk(self, pod):
        node = self.node_of(pod)
        number = self.data_node(node, DISKS[1])
        with self.nodes.lock:
            process = self.nodes.pod(pod).processes["disk2"]
            process.kill()
            process.wait()
            shutil.rmtree(self.path(node, DISKS[1] + "/openefs"))
        self.await_status(f"Data node {number} on {pod} is down")
        wait_for(lambda: not self.is_ready(pod), "the pod is unready")
        return number

    def remove_disk(self, node, disk):
        self.paste("Removing a disk", names={"--node 4": "--node " + self.data_node(node, disk)})

    def restart_node(self, node, losing=None):
        self.nodes.switch_off(node)
        if losing:
            shutil.rmtree(self.path(node, losing))
        self.nodes.switch_on(node)

    def mount_disks(self, paths, size):
        """On the first node. Directories of one file system would count as one disk."""
        for path in paths:
            run("mount", "-t", "tmpfs", "-o", f"mode=755,size={size}", "tmpfs", self.path("worker1", path))

    def fill_and_add_a_disk(self, **values):
        self.may_be_full = True
        self.mount_disks(DISKS, "700m")
        self.install_on_disks(**values)
        self.start_writer()
        for path in DISKS:
            disk = self.path("worker1", path)
            run("fallocate", "-l", str(shutil.disk_usage(disk).free - (200 << 20)), disk / "filler")
        self.assertIn("add to `disks`", self.await_status("has a full disk"))
        new = [f"/mnt/disk{nth}" for nth in ((3,) if self.pods > 1 else (3, 4))]
        for node in WORKERS:
            for path in new:
                self.path(node, path).mkdir()
        self.mount_disks(new, "2g")
        self.paste("A volume or disk is full", 1, {"/mnt/disk3": ",".join(new)})
        self.release.await_storage()
        self.check_writer("the update reaches the pod whose disks are full")
        wait_for(lambda: any(self.path("worker1", new[0] + "/openefs/segments").iterdir()), "the new disk takes data")


class ThreePods(DiskCase):
    def test_disks(self):
        self.assertNotIn("WARNING", self.install_on_disks())
        self.start_writer()
        self.fail_second_disk("openefs-1")
        self.paste("A disk fails")
        self.check("a disk is replaced")

        number = self.fail_second_disk("openefs-1")
        self.paste("A disk fails", 1, {"--node 4": "--node " + number})
        self.paste("Drains and upgrades", names={"worker2": "worker3"})
        kubectl("uncordon", "worker3")
        self.check("a removed disk lets other nodes drain")
        self.paste("A disk fails")
        self.check("a new disk takes the place of a removed one")
        self.assertNotEqual(self.data_node("worker2", DISKS[1]), number)

        shorter = "--reuse-values --set 'disks={/mnt/disk1}'"
        for node in WORKERS:
            self.assert_refused(shorter, "`disks` lacks /mnt/disk2")
            self.remove_disk(node, DISKS[1])
        wait_for(lambda: " " not in self.release.record()["openefs-2.disks"], "the last pod has noticed")
        self.terminal.type(UPGRADE + shorter)
        self.check("a disk is taken off the list")

    def test_full_disks(self):
        self.fill_and_add_a_disk()

    def test_nodes(self):
        self.install_on_disks()
        self.start_writer()
        self.restart_node("worker1")
        self.check("a node was down")
        self.restart_node("worker2", losing=HOST_PATH)
        self.check("a node returns without its metadata")
        self.replace_second_node("worker2", {"name": "new2", "zone": "rack-b"})
        self.replace_second_node("new2", {"name": "other2", "zone": "rack-b"}, is_stolen=True)

        three = self.values["nodes"]
        self.add_nodes("worker4")
        self.write_values(nodes=[*three, {"name": "worker4", "zone": "rack-a"}])
        self.terminal.type(UPGRADE + "--reuse-values -f values.yaml")
        self.check("a fourth node")
        for disk in DISKS:
            self.remove_disk("worker4", disk)
        self.write_values(nodes=three)
        self.paste("Removing a node")
        self.check("the fourth node is removed")

    def replace_second_node(self, old, new, is_stolen=False):
        self.nodes.switch_off(old)
        self.await_status("Host openefs-1 ")
        if is_stolen:
            self.paste("A node is lost with its disks", 1)
        self.add_nodes(new["name"])
        self.write_values(nodes=[new if each["name"] == old else each for each in self.values["nodes"]])
        self.paste("A node is lost with its disks", names={"worker2": old})
        self.nodes.remove(old)
        self.check("a node is replaced")

    def test_metadata_and_namespace(self):
        self.install_on_disks()
        self.start_writer()
        self.nodes.switch_off("worker3")
        self.await_writes()  # the survivor has them all
        for node in "worker1", "worker3":
            self.restart_node(node, losing=HOST_PATH)
        self.recover("openefs-1")
        self.check("two nodes have lost their metadata")
        self.reinstall_without_namespace(self.install_on_disks)


class OnePod(DiskCase):
    def test_failures(self):
        self.install_on_disks(nodes=[{"name": "worker2"}])
        self.start_writer()
        self.restart_node("worker2")
        self.check("the node was down")
        self.fail_second_disk("openefs-0")
        self.paste("A disk fails", names={"openefs-1": "openefs-0"})
        self.check("one of two disks is replaced")
        self.reinstall_without_namespace(self.install_on_disks, meanwhile=self.move_to_a_new_cluster)

        self.stop_writer()
        self.await_mirror()
        self.terminal.type("helm uninstall openefs -n openefs; kubectl delete namespace openefs")
        shutil.rmtree(self.path("worker2", HOST_PATH))
        self.paste("Reinstalling")
        self.paste("On the nodes' own disks", names={" --wait": ""})
        wait_for(lambda: "cluster recover" in self.nodes.pod("openefs-0").log("metadata"), "a refusal")
        self.recover("openefs-0")
        self.start_writer()
        checked("the data disks and the root key suffice")

    def move_to_a_new_cluster(self):
        kubectl("delete", "persistentvolumes", "--all")
        self.assertNotEqual(self.terminal.paste("On the nodes' own disks", check=False).returncode, 0)
        self.assertIn("a new key would not open the disks", self.nodes.pod("openefs-set-up").log("set-up"))
        kubectl("delete", "namespace", "openefs")

    def test_full_disks(self):
        self.fill_and_add_a_disk(nodes=[{"name": "worker1"}])

    def test_values(self):
        kms = {"kms": {"endpoint": "https://127.0.0.1:1", "region": "us-east-1", "key": "alias/files"}}
        self.install_on_disks(nodes=[], csi={"staticFileSystems": ["fs-01"]})
        notes = self.terminal.type(UPGRADE + "--reuse-values --set nodesArePermanent=false").stdout  # as releases that 0.3.0 installed
        self.assertIn("DELETES\nALL COPIES", notes)
        self.await_status("which deletes all copies")
        self.start_writer()
        self.assert_refused("--set image.repository=localhost/openefs", "`disks` lacks /mnt/disk")
        self.use_static_volume("fs-01")
        for value, reason in [
            ("hostPath=/other", "Keep hostPath"),
            ("region=eu-west-1", "region: is us-east-1"),
            ("rootKey.secretName=other", "rootKey.secretName: is openefs-root-key"),
            ("csi.clusterName=other", "csi.clusterName: is kubernetes"),
            ("csi.driverName=other", "csi.driverName: is openefs.csi"),
            ("csi.node.secretName=other", "csi.node.secretName: is openefs-csi-node"),
            ("csi.staticFileSystems={fs-02}", "lacks fs-01, which the volume shop-data uses"),
            ("csi.enabled=false", "stop shop/user first"),
            ("csi.node.nodeSelector.has=nfs", "stop shop/user first"),
            ("csi.node.kubeletDir=/var/lib/other", "stop shop/user first"),
            ("storageClasses.openefs.reclaimPolicy=Retain", "kubectl delete storageclass openefs"),
            ("config.frontend.read_cache_bytes=much", "config.frontend is wrong"),
        ]:
            with self.subTest(value):
                self.assert_refused(f"--reuse-values --set '{value}'", reason)
        for value, reason in [
            ("volumes.storageClass=do-block-storage,volumes.data=2Gi", "keeps its data in its nodes' directories"),
            ("csi.clusterName=kubernetes,external.api={https://a},external.frontEnds={a},external.ca=-----BEGIN CERTIFICATE-----",
             "stores its own data"),
        ]:
            with self.subTest(value):
                self.assert_refused(f"--reuse-values --set-json 'disks=[]' --set '{value}'", reason)
        for value in "disks={/mnt/disk1,/mnt/disk2,/mnt/typo}", "nodeSelector.pool=none":
            self.assert_refused(f"--reuse-values --set '{value}' --timeout 10s", "openefs-check-start")
        self.check("harmful values are refused")

        for ssd in "/mnt/ssd1", "/mnt/ssd2":
            self.path(self.node_of("openefs-0"), ssd).mkdir()
            self.terminal.type(UPGRADE + f"--reuse-values --set nodesArePermanent=true,indexDisk={ssd}")
            self.check("the indexes move")
        self.assertNotIn("deletes all copies", self.openefs("cluster status"))
        self.replace_the_node_key()
        self.probe_over_ipv6()
        self.terminal.type(UPGRADE + f"--reuse-values --set-json 'config.control={json.dumps(kms)}' --wait")
        self.assert_refused("-f values.yaml", "config.control.kms is missing")

    def use_static_volume(self, handle):
        self.terminal.type("kubectl create namespace shop; kubectl -n shop wait --for=create serviceaccount/default")
        self.paste("Static volumes", names={"$FS": handle})
        self.terminal.type("kubectl -n shop wait --for=jsonpath='{.status.phase}'=Bound pvc/data")
        self.nodes.cut_power("user")
        api("POST", "/api/v1/namespaces/shop/pods", {"metadata": {"name": "user"}, "spec": {
            "nodeName": "worker1", "containers": [{"name": "main", "image": "none"}],
            "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}})
        self.addCleanup(kubectl, "-n", "shop", "delete", "pod", "user")

    def replace_the_node_key(self):
        old = re.search(r"AKIA\w+", self.release.secret("csi-node", "credentials"))[0]
        by_hand = re.search(r"AKIA\w+", self.openefs("access create csi-node"))[0]
        self.assertIn(old, self.openefs("access list"))
        self.paste("Replacing keys")
        wait_for(lambda: "cli.key_replaced" in self.nodes.pod("openefs-0").log("agent"), "the old key is deleted")
        self.assertEqual([key in self.openefs("access list") for key in (old, by_hand)], [False, True])
        for _ in range(5):  # front-ends learn of it within seconds
            self.await_writes()
        self.check("the nodes' key is replaced")

    def probe_over_ipv6(self):
        pod = self.nodes.pod("openefs-0")
        ports = [each["readinessProbe"]["httpGet"]["port"] for each in pod.containers if "readinessProbe" in each]
        self.assertEqual([run(*pod.enter, "curl", "-s", "--noproxy", "*", f"http://[::1]:{port}/readyz").stdout for port in ports], ["ready\n"] * 4)


if __name__ == "__main__":
    unittest.main()
