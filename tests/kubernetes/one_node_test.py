"""The chart without a list of nodes, on a real one: kubelet, containerd and Linux's NFS client. The script `chart` runs it."""

import re
import unittest

from control_plane import Release, api, checked, find, is_ready, kubectl, wait_for
import sidecars

APPS = "/api/v1/namespaces/default"
BUSYBOX = "localhost/busybox:test"
# The emulated processor is always busy. With the default requests, the storage pod would starve the chart's jobs.
SHARES = {role: {"requests": {"cpu": "10m", "memory": "64Mi"}} for role in ("metadata", "datanode", "frontend", "control")}
# It appends to an open file, logs each number once it is durable, and exits at the first error.
WRITER = """
exec 3>>/data/numbers
for number in `seq 100000`; do echo $number >&3; sync /data/numbers; echo $number; sleep 3; done
"""


def create_claim(name, size, **annotations):
    api("POST", f"{APPS}/persistentvolumeclaims", {"metadata": {"name": name, "annotations": annotations}, "spec": {
        "storageClassName": "openefs", "accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": size}}}})


def create_pod(name, script="sleep 100000", **claims):
    """It mounts each claim at /KEYWORD."""
    api("POST", f"{APPS}/pods", {"metadata": {"name": name}, "spec": {
        "automountServiceAccountToken": False, "terminationGracePeriodSeconds": 1, "restartPolicy": "Never",
        "securityContext": {"runAsUser": 1000, "fsGroup": 3000},
        "containers": [{"name": "main", "image": BUSYBOX, "command": ["sh", "-ec", script],
                        "volumeMounts": [{"name": path, "mountPath": "/" + path} for path in claims]}],
        "volumes": [{"name": path, "persistentVolumeClaim": {"claimName": claim}} for path, claim in claims.items()]}})


def in_pod(name, script, check=True):
    return kubectl("exec", name, "--", "sh", "-ec", script, check=check).stdout


def acknowledged():
    return len(kubectl("logs", "writer").stdout.split())


class BlockVolumes(unittest.TestCase):
    """Kubelet's rules for owners and sub-paths, and growth, on the ext4 volumes that the script `node` has made."""

    def setUp(self):
        wait_for(lambda: is_ready(find("/api/v1/nodes/node")), "the node is ready")
        api("POST", "/apis/storage.k8s.io/v1/storageclasses", {"metadata": {"name": "block"}, "provisioner": "block.example"})
        for kind in "state", "data":
            api("POST", "/api/v1/persistentvolumes", {"metadata": {"name": kind}, "spec": {
                "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "storageClassName": "block",
                "local": {"path": "/run/volumes/" + kind}, "claimRef": {"namespace": "block", "name": kind + "-openefs-0"},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}]}}}})
        api("POST", f"{APPS}/pods", {"metadata": {"name": "node"}, "spec": {
            "containers": [{"name": "main", "image": BUSYBOX, "volumeMounts": [{"name": "volumes", "mountPath": "/volumes"}]}],
            "volumes": [{"name": "volumes", "hostPath": {"path": "/run/volumes"}}]}})
        self.addCleanup(kubectl, "delete", "pod", "node")

    def await_status(self, pattern):
        status = "-n", "block", "exec", "openefs-0", "--", "openefs", "cluster", "status"
        wait_for(lambda: re.search(pattern, kubectl(*status, check=False).stdout), pattern)

    def test_restart_and_growth(self):
        release = Release("block", resources=SHARES, csi={"enabled": False}, volumes={"storageClass": "block", "data": "1Gi", "state": "1Gi"})
        self.assertIn("a new key would not open the disks", release.apply(check=False).stdout)
        kubectl("-n", "block", "create", "secret", "generic", "openefs-root-key", "--from-literal", "root-key=" + "0123456789abcdef" * 4)
        release.apply()
        release.await_storage()
        modes = "cd /volumes/state; stat -c '%a %n' config/certificates/*.pem metadata/node-key"
        before = in_pod("node", modes)
        kubectl("-n", "block", "delete", "pod", "openefs-0")
        release.await_storage()
        self.assertEqual(in_pod("node", modes), before)
        self.await_status(r"(?s)Cluster: HEALTHY.* datanode/1 +9\d\d\.\d MiB")
        in_pod("node", "touch /volumes/grow")
        self.await_status(r"datanode/1 +1\.9 GiB")
        release.uninstall()
        checked("keys keep their modes on a block volume, and it grows while it is mounted")


class OneNode(unittest.TestCase):
    def test_life(self):
        self.addCleanup(lambda: print(kubectl("get", "pods,events", "--all-namespaces").stdout[-6000:]))
        self.install()
        self.share_a_claim()
        self.fill_and_expand()
        self.restore_a_snapshot()
        self.upgrade()
        self.reinstall()

    def await_with_sidecars(self, look, what):
        return wait_for(lambda: self.sidecars.step() or look(), what)

    def await_pods(self, *names):
        self.await_with_sidecars(lambda: all(is_ready(find(f"{APPS}/pods/{name}")) for name in names), f"{names} run")

    def install(self):
        wait_for(lambda: is_ready(find("/api/v1/nodes/node")), "the node is ready")
        checked("the node is ready")
        self.release = Release("storage", resources=SHARES, csi={"sidecars": {"provisioner": BUSYBOX, "resizer": BUSYBOX}})
        self.release.apply()
        self.release.await_storage()
        self.sidecars = sidecars.Sidecars("storage")
        status = "-n", "storage", "exec", "openefs-0", "--", "openefs", "cluster", "status"
        wait_for(lambda: "Cluster: HEALTHY" in kubectl(*status, check=False).stdout, "the cluster is healthy")
        checked("the chart is installed")

    def share_a_claim(self):
        create_claim("shared", "8Mi")
        create_pod("writer", WRITER, data="shared")
        create_pod("reader", data="shared")
        self.await_pods("writer", "reader")
        self.check_numbers()
        self.assertEqual(in_pod("reader", "stat -c %g /data /data/numbers").split(), ["3000", "3000"])
        checked("two pods share a claim")

    def check_numbers(self):
        wanted = acknowledged() + 2
        wait_for(lambda: not is_ready(find(f"{APPS}/pods/writer")) or acknowledged() >= wanted, "the writer goes on")
        self.assertTrue(is_ready(find(f"{APPS}/pods/writer")), kubectl("logs", "writer").stdout[-500:])
        self.assertEqual(in_pod("reader", f"head -n {wanted} /data/numbers").split(), [str(n + 1) for n in range(wanted)])

    def fill_and_expand(self):
        create_claim("small", "2Mi")
        create_pod("filler", data="small")
        self.await_pods("filler")
        fill = "dd if=/dev/urandom of=/data/large bs=1M count=3 conv=fsync"
        self.assertIn("quota exceeded", in_pod("filler", fill, check=False))
        claim = f"{APPS}/persistentvolumeclaims/small"
        api("PATCH", claim, {"spec": {"resources": {"requests": {"storage": "4Mi"}}}})
        self.await_with_sidecars(lambda: find(claim)["status"]["capacity"]["storage"] == "4Mi", "the claim has grown")
        self.checksum = in_pod("filler", f"{fill} 2>/dev/null; md5sum </data/large")
        self.assertEqual(in_pod("filler", "df -m /data").split()[-5], "4")
        checked("a claim's size is a quota, and grows")

    def restore_a_snapshot(self):
        volume = find("/api/v1/persistentvolumes/" + find(f"{APPS}/persistentvolumeclaims/small")["spec"]["volumeName"])

        def take():
            with sidecars.retried_later():
                snapshot = sidecars.call("CreateSnapshot", name="before", source_volume_id=volume["spec"]["csi"]["volumeHandle"]).snapshot
                return snapshot.ready_to_use and snapshot.snapshot_id

        snapshot = wait_for(take, "a snapshot")
        in_pod("filler", "rm /data/large")
        create_claim("restored", "4Mi", **{"snapshot-id": snapshot})
        api("DELETE", f"{APPS}/pods/filler")
        self.check_restored()
        checked("a snapshot is restored to a new claim")

    def check_restored(self):
        create_pod("checker", data="restored")
        self.await_pods("checker")
        self.assertEqual(in_pod("checker", "md5sum </data/large"), self.checksum)
        api("DELETE", f"{APPS}/pods/checker")

    def upgrade(self):
        def uids():
            return {pod["metadata"]["uid"] for component in ("storage", "csi-node") for pod in self.release.pods(component)}
        before = uids()
        self.release.apply(config={"control": {"log_level": "warning"}}, csi=self.release.values["csi"] | {"node": {"maxVolumes": 100}})
        wait_for(lambda: not uids() & before, "the storage pod and the node service are replaced")
        self.release.await_storage()
        self.check_numbers()
        checked("an open file survives an upgrade")

    def reinstall(self):
        refused = self.release.helm("uninstall", "openefs", check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("default/reader, default/writer", refused.stdout)
        for name in "reader", "writer":
            api("DELETE", f"{APPS}/pods/{name}")
        wait_for(lambda: not find(f"{APPS}/pods")["items"], "the pods are gone")
        self.release.uninstall()
        self.release.apply()
        self.sidecars = sidecars.Sidecars("storage")
        self.check_restored()
        checked("uninstalling waits for the pods, and a reinstallation adopts the volumes")


if __name__ == "__main__":
    unittest.main()
