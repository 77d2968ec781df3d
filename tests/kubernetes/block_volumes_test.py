"""The chart on a cloud's block volumes, operated as the manual says. The script `chart` runs it."""

import json
import re
import shutil
import sys
import time
import unittest

import boto3

from control_plane import HUB, KUBE, ROOT, api, checked, find, run, wait_for
from manual_case import UPGRADE, WORKERS, ManualCase, client
from simulated_volumes import DRIVER, directory_of
from terminal import Terminal, blocks_of

sys.path += [str(ROOT / "tests/backup"), str(ROOT / "tests/cli")]
import ports  # noqa: E402
from s3_servers import SeaweedFs  # noqa: E402

NOISE = "openssl enc -aes-128-ctr -nosalt -pbkdf2 -k test </dev/zero 2>/dev/null"  # always the same, and it does not compress
WRITE_NOISE = NOISE + " | dd bs=1M iflag=fullblock oflag=direct "


class VolumeCase(ManualCase):
    def claim(self, name):
        return api("GET", f"{self.release.path}/persistentvolumeclaims/{name}")

    def replace_all_nodes(self, prefix):
        """As a managed cluster's upgrade: it waits for nothing but each drain."""
        for old in self.nodes.names:
            self.add_nodes(prefix + old[-1])
            self.paste("Drains and upgrades", names={"worker2": old})
            self.nodes.remove(old)
        self.check("all nodes are replaced")

    def lose_a_node(self, pod):
        node = self.node_of(pod)
        self.nodes.switch_off(node)
        if self.pods > 1:
            self.await_status(f"Host {pod} ")
            self.await_writes()
        self.add_nodes("spare" + node[-1])
        self.paste("A node is down", names={"worker2": node})
        wait_for(lambda: self.nodes.pod(pod).spec["nodeName"] != node, "the pod moves")
        self.time_until_writes("its volumes were attached")
        self.check("a node is down")
        self.nodes.remove(node)

    def create_bucket(self, name, value):
        """For that value of the chart."""
        self.scratch = self.terminal.home
        server = SeaweedFs(self, HUB)
        boto3.client("s3", "us-east-1", endpoint_url=server.endpoint, verify=server.certificate, aws_access_key_id="test",
                     aws_secret_access_key="secret").create_bucket(Bucket=name)
        self.names = {"https://s3.example.com": f"{server.endpoint} --set-file {value}.ca={server.certificate}", "VOLUME": "pvc-1"}

    def time_until_writes(self, what):
        began = time.monotonic()
        self.await_writes()
        checked(f"writes go on {time.monotonic() - began:.0f} s after {what}")

    def lose_a_volume(self, kind, pod):
        self.paste("A block volume is lost", names={"data-": kind + "-", "openefs-1": pod})

    def fill_and_enlarge(self):
        self.may_be_full = True
        self.assertIn("No space left on device", client().shell(WRITE_NOISE + "of=filler"))
        self.assertIn("raise volumes.data", self.await_status("has a full disk"))
        pod = self.nodes.pod("openefs-0")
        self.paste("A volume or disk is full", names={"1Ti": "2Gi"})
        self.time_until_writes("the enlargement")
        self.check("a full volume is enlarged")
        self.assertIn("64+0 records out", client().shell(WRITE_NOISE + "of=more count=64"))
        self.assertIs(self.nodes.pod("openefs-0"), pod)


class ThreePods(VolumeCase):
    def test_nodes_are_replaced(self):
        self.assertNotRegex(self.install_on_volumes(3), "WARNING|directories of|in one zone")
        self.start_writer()
        self.replace_all_nodes("second")
        self.replace_all_nodes("third")
        self.lose_a_node("openefs-1")

        for name in self.nodes.names:
            self.nodes.remove(name)
        self.add_nodes(*WORKERS)
        wait_for(lambda: all(self.nodes.pod(f"openefs-{nth}").spec["nodeName"] in WORKERS for nth in range(3)), "the pods move")
        self.time_until_writes("all volumes were attached")
        self.check("all nodes are deleted at once")

    def test_volumes_are_lost(self):
        self.install_on_volumes(3)
        self.start_writer()
        cluster = self.release.record()["cluster-id"]
        for kind, pod, size in ("data", "openefs-1", "2Gi"), ("state", "openefs-0", "20Gi"):
            self.lose_a_volume(kind, pod)
            self.check(f"a {kind} volume is rebuilt")
            self.assertEqual(self.claim(f"{kind}-{pod}")["status"]["capacity"]["storage"], size)
        self.put_old_copies_back("openefs-2")

        self.nodes.cut_power("openefs-0", "openefs-2")
        for pod in "openefs-0", "openefs-2":
            self.lose_a_volume("state", pod)
        self.nodes.restore_power("openefs-0", "openefs-2")
        self.await_status("There is no leader", "openefs-1")
        self.recover("openefs-1")
        self.check("two state volumes are lost")
        self.reinstall_without_namespace(lambda: self.install_on_volumes(3))
        self.assertEqual(self.release.record()["cluster-id"], cluster)
        self.assert_refused("--reuse-values --set volumes.pods=1", "it must stay 3")

    def put_old_copies_back(self, pod):
        volumes = [directory_of(self.claim(f"{kind}-{pod}")["spec"]["volumeName"]) for kind in ("state", "data")]
        for step in "cp -a $0 $0.old", "rm -r $0/* && mv $0.old/* $0":
            self.nodes.cut_power(pod)
            for volume in volumes:
                run("sh", "-c", step, volume)
            self.nodes.restore_power(pod)
            self.check("a pod's volumes are copied, or put back")

    def test_full_volumes(self):
        self.nodes.remove("worker3")
        self.add_nodes("other2")
        self.install_on_volumes(3, "1Gi")
        self.await_status("Several pods run in one zone")
        self.start_writer()
        self.fill_and_enlarge()


class OnePod(VolumeCase):
    def deployed_revision(self):
        history = json.loads(self.terminal.type("helm history openefs -n openefs -o json").stdout)
        deployed, = (each["revision"] for each in history if each["status"] == "deployed")
        return deployed

    def test_it_moves_and_grows(self):
        self.install_on_volumes(1)
        self.start_writer()
        self.replace_all_nodes("second")
        self.lose_a_node("openefs-0")
        self.assert_refused("--set image.repository=localhost/openefs", "this release has block volumes")
        self.assert_refused("--reuse-values --set volumes.data=1Gi", "cannot shrink to 1Gi")
        self.assert_refused("--reuse-values --set volumes.storageClass=other", "the data is on volumes of do-block-storage")
        before = self.deployed_revision()
        self.terminal.type(UPGRADE + "--reuse-values --set volumes.state=21Gi")
        self.terminal.type(f"helm rollback openefs {before} -n openefs")
        self.assert_refused("--reuse-values", "add --set volumes.state=21Gi")
        self.terminal.type(UPGRADE + "--reuse-values --set volumes.state=21Gi")
        self.check("a rollback keeps an enlarged volume")
        self.paste("On block volumes", 1, {"1Ti": "3Gi"})
        self.pods = 3
        self.check("one pod grows to three")
        refused = self.terminal.type("helm rollback openefs -n openefs", check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("in progress", self.terminal.type(UPGRADE + "--reuse-values", check=False).stdout)
        self.terminal.type(f"helm rollback openefs {self.deployed_revision()} -n openefs")
        self.terminal.type(UPGRADE + "--reuse-values")
        self.check("a refused rollback is cleared")
        self.nodes.switch_off(self.node_of("openefs-0"))
        self.check_writer("they survive the first", "openefs-1")

    def test_failures(self):
        self.install_on_volumes(1, "1Gi")
        self.start_writer()
        self.fill_and_enlarge()
        self.stop_writer()  # the mirror is behind a running writer
        self.await_mirror()
        self.lose_a_volume("state", "openefs-0")
        wait_for(lambda: "docs/operators/kubernetes.md" in self.nodes.pod("openefs-0").log("metadata"), "a refusal")
        self.recover("openefs-0")
        self.start_writer()
        self.damage_a_store()
        self.reinstall_without_namespace(lambda: self.install_on_volumes(1))

    def damage_a_store(self):
        self.await_mirror()
        self.nodes.cut_power("openefs-0")
        current, = self.nodes.pod("openefs-0").volumes["state"].glob("metadata/group-1/*/CURRENT")
        current.write_text("damaged")
        self.nodes.restore_power("openefs-0")
        self.await_status("has replaced a store")
        self.check("a damaged store is replaced, and removed as status advises")

    def test_a_deleted_claim(self):
        self.install_on_volumes(1)
        self.start_writer()
        self.stop_writer()
        real = self.claim("data-openefs-0")["spec"]["volumeName"]
        self.lose_a_volume("data", "openefs-0")
        self.await_status("empty or different disk")
        older, later = re.findall(r"^(\S+) .* openefs/data-openefs-0 ", self.paste("A claim of the chart was deleted"), re.M)
        self.assertEqual(older, real)
        self.terminal.type("kubectl delete pv " + later)
        self.install_on_volumes(1)
        self.await_healthy()
        self.start_writer()

    def test_a_lost_claim_returns_with_its_size(self):
        self.install_on_volumes(1)
        pod = self.nodes.pod("openefs-0")
        self.paste("A volume or disk is full", names={"1Ti": "3Gi --set holdUpgrade=true"})
        templates = api("GET", "/apis/apps/v1/namespaces/openefs/statefulsets/openefs")["spec"]["volumeClaimTemplates"]
        self.assertEqual([each["spec"]["resources"]["requests"]["storage"] for each in templates], ["20Gi", "2Gi"])  # for a rollback
        self.await_status("because of the chart's value `holdUpgrade`")
        self.paste("Drains and upgrades", 2)
        wait_for(lambda: "holdUpgrade" not in str(self.status()), "the hold has ended")
        self.await_healthy()
        self.assertIs(self.nodes.pod("openefs-0"), pod)
        self.nodes.cut_power("openefs-0")  # so that no pod enlarges the claim
        lost = self.claim("data-openefs-0")["metadata"]["uid"]
        self.lose_a_volume("data", "openefs-0")
        path = f"{self.release.path}/persistentvolumeclaims/data-openefs-0"
        claim = wait_for(lambda: (now := find(path)) and now["metadata"]["uid"] != lost and now, "the claim returns")
        self.assertEqual(claim["spec"]["resources"]["requests"]["storage"], "3Gi")
        self.nodes.restore_power("openefs-0")

    def test_the_keys_outlive_the_namespace(self):
        def copy():
            return api("GET", "/api/v1/namespaces/kube-system/secrets/openefs-keys.openefs")["data"]
        self.install_on_volumes(1)
        self.await_healthy()
        cluster, first = self.release.record()["cluster-id"], copy()["root-key"]
        rotated = self.release.secret("root-key", "root-key") + "ab" * 32 + "\n"
        api("PATCH", f"{self.release.path}/secrets/openefs-root-key", {"stringData": {"root-key": rotated}})
        wait_for(lambda: copy()["root-key"] != first, "the copy follows a rotation")
        self.assertIn(first, copy().values())
        self.terminal.type("kubectl delete namespace openefs")
        self.install_on_volumes(1)
        self.await_healthy()
        self.assertEqual((self.release.secret("root-key", "root-key"), self.release.record()["cluster-id"]), (rotated, cluster))

    def test_values_that_do_not_fit_the_cloud(self):
        for name, provisioner, reason in ("fixed", DRIVER, "lacks allowVolumeExpansion"), ("lvm", "topolvm.io", "tied to their nodes"):
            api("POST", "/apis/storage.k8s.io/v1/storageclasses", {"metadata": {"name": name}, "provisioner": provisioner})
            self.assertIn("INSTALLATION FAILED", self.paste("On block volumes", names={"do-block-storage": name}, check=False))
            self.assertIn(reason, self.nodes.pod("openefs-set-up").log("set-up"))
            self.terminal.type("helm uninstall openefs -n openefs --no-hooks")
        self.nodes.remove("worker3")
        self.install_on_volumes(1)
        self.assert_refused("--reuse-values --set volumes.pods=3", "there are 2 for them")
        other_zone, = set(self.nodes.names) - {self.node_of("openefs-0")}
        self.terminal.type(f"kubectl label node {other_zone} pool=new")
        self.assert_refused("--reuse-values --set nodeSelector.pool=new --timeout 10s", "openefs-check-start")

    def test_the_cluster_is_lost(self):
        self.install_on_volumes(1)
        self.back_up()
        self.lose_everything()
        lost, self.terminal = self.terminal, Terminal()
        for name in "recovery-key", "credentials":
            shutil.copy(lost.home / name, self.terminal.home)
        self.add_nodes("new1")
        self.terminal.type("kubectl create namespace shop")
        self.restore()

        self.paste("Saving the root key")
        self.stop_writer()
        self.terminal.type("helm uninstall openefs -n openefs; kubectl delete namespace openefs")
        self.release.delete_key_copy()
        self.paste("Reinstalling")
        self.terminal.type("kubectl -n openefs create secret generic openefs-bucket-key --from-file credentials")
        self.paste("On block volumes", names={"200Gi": "2Gi --set backups.store=s3://backups/prod2"}, check=False)
        self.assertIn("a new key would not open the backups", self.nodes.pod("openefs-set-up").log("set-up"))

    def test_it_starts_again_from_backups(self):
        """First from the only disk of a node that is lost, which is also the move to block volumes."""
        self.install_on_disks(nodes=[{"name": "worker2"}], disks=["/mnt/disk1"])
        self.back_up()
        self.driver = None
        self.nodes.remove("worker2")
        self.paste("Starting again from backups")
        self.terminal.type("kubectl create namespace shop")
        self.restore()

        self.stop_writer()
        self.openefs("backup create " + self.volume)
        self.lose_a_volume("data", "openefs-0")
        self.await_status("empty or different disk")
        self.paste("Starting again from backups")
        self.terminal.type("kubectl -n shop delete pvc data; kubectl delete pv shop-data")
        self.restore({"prod2": "prod3", "attach=s3://backups/prod": "attach=s3://backups/prod2"})

    def back_up(self):
        self.create_bucket("backups", "backups")
        self.start_writer()
        self.set_backups_up(self.names)
        self.blocks = self.writer()["blocks"]
        wait_for(lambda: "are on" in self.openefs("backup policy pvc-1"), "the volume has daily backups")
        self.paste("Backups", 1, self.names)

    def restore(self, stores={}):
        self.paste("The Kubernetes cluster is lost", names=stores | self.names)
        point = wait_for(lambda: re.search(r"^(\S+) .* shop/data", self.openefs("backup list"), re.M), "the store is attached")[1]
        restored = re.search(r"to (fs-\w+):/", self.paste("Restoring a claim from a backup", names={"$POINT": point}))[1]
        self.paste("Static volumes", names={"$FS": restored})
        self.terminal.type("kubectl -n shop wait --for=jsonpath='{.status.phase}'=Bound pvc/data")
        self.volume = api("GET", "/api/v1/persistentvolumes/shop-data")["spec"]["csi"]["volumeHandle"]
        self.start_writer()
        self.openefs("backup create " + restored)
        self.check("a claim is back from the bucket, and has new backups")

    def set_backups_up(self, names):
        self.assertIn("nobody could fetch", self.openefs("backup set-store s3://backups/prod --recovery-key /tmp/key", check=False))
        self.assert_refused("--reuse-values --set backups.store=s3://backups/prod", "create secret generic openefs-bucket-key")
        keys = blocks_of("Backups", "ini")[0].replace("ACCESS_KEY", "test").replace("SECRET_KEY", "secret")
        (self.terminal.home / "credentials").write_text("\ufeff" + keys, newline="\r\n")
        self.paste("Backups", 0, names)
        wait_for(lambda: "s3://backups/prod" in self.openefs("backup stores"), "the store is set")
        self.terminal.type(UPGRADE + "--reuse-values --set backups.ca=")
        self.assertIn("certificate", self.await_status("`backups` is not in effect"))
        self.terminal.type("helm rollback openefs -n openefs")
        self.check("backups are set up")
        self.assertNotIn((self.terminal.home / "recovery-key").read_text(), (KUBE / "terminal.log").read_text())


class ColdBucket(VolumeCase):
    def setUp(self):
        super().setUp()
        self.install_on_volumes(1, "1Gi")
        self.create_bucket("cold", "coldBucket")
        self.assert_refused("--reuse-values --set coldBucket.url=s3://cold/prod", "create secret generic openefs-cold-bucket-key")
        self.write_keys("reader")
        self.assertIn("no backup", self.paste("Cold data in a bucket", 0, self.names))
        self.await_bucket()

    def write_keys(self, reader):
        keys = blocks_of("Cold data in a bucket", "ini")[0].replace("READ_ONLY_KEY", reader).replace("ACCESS_KEY", "test")
        (self.terminal.home / "cold-credentials").write_text(re.sub(r"\w*SECRET\w*", "secret", keys))

    def replace_keys(self, reader):
        self.write_keys(reader)
        self.terminal.type("kubectl -n openefs create secret generic openefs-cold-bucket-key --from-file credentials=cold-credentials "
                           "--dry-run=client -o yaml | kubectl replace -f -")

    def await_bucket(self):
        wait_for(lambda: self.status().get("bucket"), "the bucket is set")
        self.await_healthy()

    def await_no_bucket(self):
        wait_for(lambda: self.status().get("bucket", "unknown") is None, "the bucket is drained")

    def restart_sets_nothing(self):
        old = self.nodes.pod("openefs-0")
        self.terminal.type("kubectl -n openefs delete pod openefs-0")
        wait_for(lambda: self.nodes.pod("openefs-0") is not old, "the pod starts again")
        self.release.await_storage()
        wait_for(lambda: "value=coldBucket" in self.nodes.pod("openefs-0").log("agent"), "the agent has judged the values")
        self.assertNotIn("are now stored in", self.nodes.pod("openefs-0").log("agent"))

    def test_values_are_applied_once(self):
        self.restart_sets_nothing()
        self.replace_keys("nobody")
        self.assertIn("the key for reading", self.await_status("`coldBucket` is not in effect"))
        self.replace_keys("reader")
        self.await_healthy()
        self.terminal.type(UPGRADE + "--reuse-values --set coldBucket.url=s3://cold/other")
        self.await_status("set coldBucket.drain=true first")
        self.terminal.type("helm rollback openefs -n openefs")
        self.await_healthy()
        checked("wrong keys and another prefix are refused")

        self.openefs("cluster bucket drain --yes")
        self.restart_sets_nothing()
        self.await_status("raise coldBucket.revision")
        self.terminal.type(UPGRADE + "--reuse-values --set coldBucket.revision=1")
        self.await_bucket()
        checked("a restart does not undo a drain by command")

        self.terminal.type(UPGRADE + "--reuse-values --set coldBucket.url=")
        self.restart_sets_nothing()
        self.assertEqual(self.status()["bucket"]["url"], "s3://cold/prod")
        self.paste("Draining the bucket")
        self.await_no_bucket()
        self.terminal.type(UPGRADE + "--reuse-values --set coldBucket.url=s3://cold/prod --set coldBucket.drain=false")
        self.await_bucket()
        checked("cleared values keep the bucket, and it can be drained and used again")

        self.terminal.type("kubectl -n openefs create secret generic openefs-bucket-key --from-file credentials=cold-credentials")
        endpoint, _, ca = self.names["https://s3.example.com"].replace("coldBucket", "backups").partition(" ")
        self.terminal.type(UPGRADE + f"--reuse-values --set backups.store=s3://cold/backups --set backups.endpoint={endpoint}")
        self.assertIn("certificate", self.await_status("`backups` is not in effect: store: "))
        self.terminal.type(UPGRADE + "--reuse-values " + ca)
        wait_for(lambda: "s3://cold/backups" in self.openefs("backup stores"), "the store is set")
        self.await_bucket()
        checked("backups have their own settings")

    def test_a_volume_outgrows_its_disk_and_returns(self):
        self.start_writer()
        self.paste("Cold data in a bucket", 1, self.names)
        self.assertIn("1100+0 records out", client().shell(WRITE_NOISE + "of=large count=1100"))
        self.check("more is written than the disk holds")
        self.assertIn("DOWNLOADS", self.paste("Draining the bucket"))
        self.await_status("have room for")
        self.paste("A volume or disk is full", names={"1Ti": "3Gi"})
        wait_for(lambda: (self.status().get("bucket") or {"draining": True})["draining"], "the drain begins")
        self.restart_sets_nothing()
        self.await_no_bucket()
        self.restart_sets_nothing()
        self.check("the bucket is drained, and stays so")
        self.assertIsNone(self.status()["bucket"])
        self.assertEqual(client().shell(f"bash -c 'dd if=large bs=1M iflag=direct status=none | cmp -n 1100M - <({NOISE})'"), "")


if __name__ == "__main__":
    ports.avoid_other_namespaces()
    unittest.main()
