#!/usr/bin/env python3
"""The Helm chart, as Helm checks and renders it. tests/kubernetes runs it.

usage: chart_test.py OPENEFS_BINARY
"""

import copy
import json
import pathlib
import re
import runpy
import subprocess
import sys
import tempfile
import unittest

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
CHART = ROOT / "deploy/helm/openefs"
RELEASES = ROOT / "tests/releases"
NODES = [{"name": "node-a"}, {"name": "node-b", "zone": "rack-b"}, {"name": "node-c"}]
EVERYTHING = {"nodes": NODES, "disks": ["/mnt/disk 1", "/mnt/disk2"], "indexDisk": "/mnt/ssd",
              "csi": {"snapshots": True, "clusterName": "prod"},
              "monitoring": {"podMonitor": True, "rules": (ROOT / "deploy/observe/alerts.yml").read_text()},
              "extraEnv": [{"name": "TZ", "value": "UTC"}], "extraVolumes": [{"name": "backups", "hostPath": {"path": "/backups"}}],
              "extraVolumeMounts": [{"name": "backups", "mountPath": "/backups"}]}
VOLUMES = {"volumes": {"storageClass": "block", "data": "200Gi", "pods": 3}, "backups": {"store": "s3://backups/prod"}}
BUCKET = {"url": "s3://cold/prod", "ca": "-----BEGIN CERTIFICATE-----\n", "archiveClass": "GLACIER_IR"}
EXTERNAL = {"external": {"api": ["https://10.0.1.11:2999"], "frontEnds": ["az-a=10.0.1.11"], "ca": "-----BEGIN CERTIFICATE-----\n"},
            "csi": {"clusterName": "prod"}}


def helm(*words, values):
    return subprocess.run([HELM, *words, CHART, "--namespace", "storage", "--values", "-"], input=json.dumps({"nodesArePermanent": True} | values),
                          capture_output=True, text=True)


class Rendered:
    def __init__(self, values, *options):
        done = helm("template", *options, "openefs", values=values)
        assert done.returncode == 0, done.stderr
        self.text = done.stdout
        self.objects = {(each["kind"], each["metadata"]["name"]): each for each in yaml.load_all(self.text, yaml.CSafeLoader) if each}
        self.kinds = {kind for kind, _ in self.objects}
        self.pods = {name: each["spec"]["template"]["spec"] for (kind, name), each in self.objects.items()
                     if kind in ("StatefulSet", "Deployment", "DaemonSet", "Job")}

    def containers(self):
        for name, pod in self.pods.items():
            for container in pod.get("initContainers", []) + pod["containers"]:
                yield f"{name}/{container['name']}", container, pod

    def mounting(self, volume):
        return {name for name, container, _ in self.containers() if any(each["name"] == volume for each in container["volumeMounts"])}


class ChartTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.default, cls.full, cls.external = Rendered({}), Rendered(EVERYTHING), Rendered(EXTERNAL)
        cls.volumes = Rendered(VOLUMES)

    def test_lint(self):
        for values in {}, EVERYTHING, EXTERNAL, VOLUMES, {"coldBucket": BUCKET}:
            done = helm("lint", "--strict", values=values)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_an_installation_must_choose_where_the_data_lives(self):
        for values in [], ["--set", "nodes[0].name=node-a,disks={/mnt/disk1}"]:
            done = subprocess.run([HELM, "template", "openefs", CHART, *values], capture_output=True, text=True)
            self.assertNotEqual(done.returncode, 0)
            choices = [re.findall(r"--set [\w.]+=\w+", sentence) for sentence in done.stderr.split(". ") if "--set" in sentence]
            self.assertEqual(len(choices), 2, done.stderr)
            for choice in choices:
                subprocess.run([HELM, "template", "openefs", CHART, *" ".join(choice).replace("CLASS", "block").split()],
                               stdout=subprocess.DEVNULL, check=True)

    def test_the_keys_have_a_copy_outside_the_namespace(self):
        for root_key, namespaces in ({}, {"kube-system"}), ({"copyNamespace": None}, {"kube-system"}), ({"copyNamespace": ""}, set()):
            rendered = Rendered({"rootKey": root_key})
            job, = rendered.pods["openefs-set-up"]["containers"]
            self.assertEqual({word.split("=")[1] for word in job["args"] if word.startswith("--key-copy-namespace=")}, namespaces)
            self.assertEqual({each["metadata"].get("namespace", "storage") for each in rendered.objects.values()} - {"storage"}, namespaces)

    def test_an_upgrade_is_held_and_released_without_a_restart(self):
        held = Rendered({"holdUpgrade": True})
        self.assertEqual(["hold-upgrade" in each.objects["ConfigMap", "openefs-settings"]["data"] for each in (self.default, held)], [False, True])
        self.assertEqual(held.objects["StatefulSet", "openefs"], self.default.objects["StatefulSet", "openefs"])
        self.assertIn("openefs/metadata", held.mounting("settings"))

    def test_it_has_the_version_of_the_program(self):
        version = subprocess.run([OPENEFS, "--version"], capture_output=True, text=True).stdout.split()[1]
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        self.assertEqual((chart["version"], chart["appVersion"]), (version, version))

    def test_one_node_can_be_drained_and_three_have_a_budget(self):
        self.assertEqual(self.default.objects["StatefulSet", "openefs"]["spec"]["replicas"], 1)
        self.assertFalse(self.default.kinds & {"PodDisruptionBudget", "VolumeSnapshotClass", "PodMonitor", "PrometheusRule"})
        self.assertEqual(self.full.objects["StatefulSet", "openefs"]["spec"]["replicas"], 3)
        self.assertEqual(self.full.objects["PodDisruptionBudget", "openefs"]["spec"]["maxUnavailable"], 1)

    def test_growing_does_not_restart_the_first_pod(self):
        self.assertEqual(*(each.objects["StatefulSet", "openefs"]["spec"]["template"] for each in (self.default, Rendered({"nodes": NODES}))))

    def test_block_volumes_grow_without_a_restart_and_use_nothing_of_the_node(self):
        small = Rendered({"volumes": {"storageClass": "block", "data": "1Gi"}})
        before, after = (copy.deepcopy(each.objects["StatefulSet", "openefs"]["spec"]) for each in (small, self.volumes))
        sizes = [[each["spec"]["resources"]["requests"].pop("storage") for each in spec["volumeClaimTemplates"]] for spec in (before, after)]
        self.assertEqual(sizes, [["20Gi", "1Gi"], ["20Gi", "200Gi"]])  # with which a lost claim returns
        self.assertEqual(before | {"replicas": 3}, after)
        self.assertEqual(["PodDisruptionBudget" in each.kinds for each in (small, self.volumes)], [False, True])
        self.assertEqual({name for name, pod in self.volumes.pods.items() if "hostPath" in json.dumps(pod)}, {"openefs-csi-node"})

    def test_a_bucket_is_set_drained_and_cleared_without_a_restart(self):
        for bucket in BUCKET, BUCKET | {"drain": True}, {"drain": True}, None:
            with self.subTest(bucket=bucket):
                objects = Rendered({"coldBucket": bucket}).objects
                self.assertEqual(objects["StatefulSet", "openefs"], self.default.objects["StatefulSet", "openefs"])
                settings, wanted = objects["ConfigMap", "openefs-settings"]["data"], bucket or {}
                self.assertLessEqual(wanted.items(), (json.loads(settings["coldBucket.json"]) or {}).items())
                self.assertEqual(settings.get("coldBucket-ca.pem"), wanted.get("ca"))

    def test_set_up_requires_the_buckets_secret_only_if_it_is_read(self):
        for change, secret in [({}, "openefs-cold-bucket-key"), ({"credentials": "role"}, None), ({"drain": True}, None), ({"url": ""}, None),
                               ({"credentials": "role", "readProfile": "readers", "secretName": "own"}, "own")]:
            with self.subTest(change=change):
                rendered = Rendered(VOLUMES | {"coldBucket": {"url": "s3://backups/prod-cold"} | change})
                job, = rendered.pods["openefs-set-up"]["containers"]
                required = {word.split("=")[1] for word in job["args"] if word.startswith("--bucket-key-secret=")}
                self.assertEqual(required, {"openefs-bucket-key", secret} - {None})
                readable, = (rule["resourceNames"] for rule in rendered.objects["Role", "openefs-set-up"]["rules"] if rule["resources"] == ["secrets"])
                self.assertLessEqual(required, set(readable))

    def test_no_directory_of_the_node_is_mounted_by_a_sub_path(self):
        self.assertNotIn("subPath", self.full.text)

    def test_it_can_be_a_subchart(self):
        with tempfile.TemporaryDirectory() as directory:
            parent = pathlib.Path(directory)
            (parent / "charts").mkdir()
            (parent / "charts/openefs").symlink_to(CHART)
            (parent / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [
                {"name": "openefs", "version": "*", "alias": "storage", "condition": "storage.enabled"}]}))
            done = subprocess.run([HELM, "template", "shop", parent, "--set", "storage.enabled=true,storage.nodesArePermanent=true"], capture_output=True, text=True)
        self.assertIn("name: shop-openefs-0", done.stdout, done.stderr)

    def test_memory_settings_agree_with_the_manual(self):
        manual = runpy.run_path(str(ROOT / "tests/memory/bounds.py"))
        stated, to_bytes = manual["stated"], manual["to_bytes"]
        resources = yaml.safe_load((CHART / "values.yaml").read_text())["resources"]
        lab = dict(re.findall(r"^(\w+)_MEMORY=(\w+)", (ROOT / "deploy/.env").read_text(), re.M))
        for role, bound in stated("Bound").items():
            self.assertEqual(to_bytes(resources[role]["requests"]["memory"]), stated("Busy")[role], role)
            self.assertNotIn("limits", resources[role])
            self.assertGreaterEqual(to_bytes(lab[role.upper()]), bound, role)
            unit, = (ROOT / "deploy/systemd").glob(f"openefs-{role}*.service")
            self.assertNotRegex(unit.read_text(), r"(?m)^Memory(Max|High)=")

    def test_only_gke_gets_a_quota_for_the_priority_classes(self):
        self.assertIn("kind: ResourceQuota", helm("template", "--kube-version=v1.33.1-gke.100", "openefs", values={}).stdout)
        self.assertNotIn("ResourceQuota", self.default.kinds)

    def test_set_up_checks_settings_before_it_calls_kubernetes(self):
        for size, message in (1 << 30, "runs in a pod"), ("much", "config.frontend is wrong"):
            job, = Rendered({"indexDisk": "/ssd", "config": {"frontend": {"read_cache_bytes": size}}}).pods["openefs-set-up"]["containers"]
            with tempfile.TemporaryDirectory() as directory:
                done = subprocess.run([OPENEFS, *job["command"][1:], *job["args"]], capture_output=True, text=True, env={"TMPDIR": directory})
            self.assertIn(message, done.stderr)

    def test_a_shorter_list_of_disks_keeps_the_ports_of_running_pods(self):
        before, after = (Rendered({"disks": disks}).objects["Service", "openefs-0"]["spec"]["ports"] for disks in (["/a", "/b"], ["/b"]))
        self.assertIn(7003, [each["port"] for each in after])
        self.assertEqual(before, after)

    def test_every_pod_starts_on_a_node_that_volumes_have_filled(self):
        for name, pod in self.default.pods.items():
            self.assertTrue(any(each.get("key") in (None, "node.kubernetes.io/disk-pressure") for each in pod["tolerations"]), name)
            self.assertRegex(pod["priorityClassName"], "^system-.*-critical$", name)

    def test_the_release_owns_neither_keys_nor_data(self):
        self.assertFalse(self.full.kinds & {"Secret", "PersistentVolume", "PersistentVolumeClaim"})
        self.assertNotIn(("ConfigMap", "openefs-cluster"), self.full.objects)
        self.assertEqual(Rendered(EVERYTHING).text, self.full.text)

    def test_an_external_cluster_gets_only_the_driver(self):
        self.assertEqual(set(self.external.pods), {"openefs-csi-controller", "openefs-csi-node", "openefs-check-unused"})
        self.assertIn("--front-end=az-a=10.0.1.11", self.external.pods["openefs-csi-node"]["containers"][0]["args"])

    def test_the_program_knows_every_command_and_flag(self):
        for name, container, _ in *self.full.containers(), *self.external.containers(), *self.volumes.containers():
            if "command" not in container:
                continue
            words = container["command"][1:] + container.get("args", [])
            usage = subprocess.check_output([OPENEFS, *(word for word in container["command"][1:] if word[0] != "-"), "--help"], text=True)
            flags = {word.split("=")[0] for word in words if word.startswith("--")}
            self.assertTrue(flags, name)
            self.assertEqual(flags - set(re.findall(r"--[a-z-]+", usage)), set(), name)

    def test_every_mount_has_a_volume(self):
        for name, container, pod in self.full.containers():
            volumes = {each["name"] for each in pod["volumes"]} | {"state"}
            self.assertLessEqual({each["name"] for each in container["volumeMounts"]}, volumes, name)

    def test_data_nodes_get_the_index_disk(self):
        self.assertEqual(self.full.mounting("index"), {"openefs/prepare", "openefs/disk1", "openefs/disk2"})
        self.assertEqual(self.default.mounting("index"), set())
        settings = [yaml.safe_load(each.objects["ConfigMap", "openefs-settings"]["data"]["datanode.yaml"]) for each in (self.default, self.full)]
        self.assertEqual(settings, [{}, {"index_dir": "/index/openefs-index"}])

    def test_secrets_reach_only_those_who_need_them(self):
        trusted = {"openefs/prepare", "openefs/metadata", "openefs/control", "openefs/agent"}
        self.assertEqual(self.full.mounting("root-key"), trusted)
        whole_state = {name for name, container, _ in self.full.containers()
                       if any(each["name"] == "state" and "subPath" not in each for each in container["volumeMounts"])}
        self.assertEqual(whole_state, trusted)
        for key in "recovery", "bucket", "cold-bucket":
            self.assertEqual(self.full.mounting(f"openefs-{key}-key"), {"openefs/agent"})
        self.assertEqual({name.split("/")[1] for name in self.full.mounting("token")},
                         {"prepare", "agent", "set-up", "check-unused", "provisioner", "resizer", "snapshotter"})
        self.assertEqual({pod["automountServiceAccountToken"] for pod in self.full.pods.values()}, {False})

    def test_privileges(self):
        as_root = {name for name, container, pod in self.full.containers()
                   if (pod.get("securityContext", {}) | container["securityContext"])["runAsUser"] == 0}
        self.assertEqual(as_root, {"openefs/prepare", "openefs-csi-node/driver"})
        for (kind, name), role in self.full.objects.items():
            for rule in role.get("rules", []):
                self.assertNotIn("*", rule["verbs"] + rule["resources"], name)
                if "secrets" in rule["resources"]:
                    self.assertEqual(kind, "Role")
                    if name == "openefs.storage-storage":
                        self.assertEqual((rule["verbs"], rule["resourceNames"]), (["patch"], ["openefs-keys.storage"]))
                    else:
                        self.assertIn(name, ("openefs-set-up", "openefs.storage-set-up"))
                    self.assertTrue(rule["verbs"] == ["create"] or rule["resourceNames"])

    def test_the_policies_are_those_of_the_manual(self):
        def normal(text):
            return [each | {"Action": sorted(each["Action"])} for each in json.loads(text)["Statement"]]
        blocks = re.findall(r"```json\n(.*?)```", (ROOT / "docs/users/volumes.md").read_text(), re.S)
        settings = self.full.objects["ConfigMap", "openefs-settings"]["data"]
        self.assertEqual([normal(settings[f"csi-{role}.json"]) for role in ("controller", "node")], [normal(each) for each in blocks])

    def test_monitoring_has_the_labels_that_the_alerts_need(self):
        ports = {port["name"] for container in self.full.pods["openefs"]["containers"] for port in container.get("ports", [])}
        jobs = {each["port"]: each["relabelings"][0]["replacement"]
                for each in self.full.objects["PodMonitor", "openefs"]["spec"]["podMetricsEndpoints"]}
        self.assertEqual((set(jobs), set(jobs.values())), (ports, {"metadata", "datanode", "frontend", "control"}))
        self.assertEqual(self.full.objects["PrometheusRule", "openefs"]["spec"], yaml.safe_load(EVERYTHING["monitoring"]["rules"]))

    def test_classes(self):
        classes = Rendered({"storageClasses": {"openefs": None, "saved": {"default": True, "parameters": {"backups": True}}}}).objects
        self.assertEqual([(name, each["parameters"]) for (kind, name), each in classes.items() if kind == "StorageClass"],
                         [("saved", {"backups": "true"})])

    def test_the_schema_knows_every_configuration_key(self):
        keys = re.findall(r'^ +{"(\w+)", (?:k[A-Z]|Bit)', (ROOT / "common/config/role_config.cc").read_text(), re.M)
        schema = json.loads((CHART / "values.schema.json").read_text())
        self.assertEqual(schema["definitions"]["roleConfig"]["propertyNames"]["enum"], sorted(keys))

    def test_the_values_of_each_release_are_still_accepted(self):
        accepted = runpy.run_path(str(RELEASES / "chart_values.py"))["accepted"](json.loads((CHART / "values.schema.json").read_text()))
        releases = [path.parent for path in RELEASES.glob("*/chart-keys.txt")]
        self.assertTrue(releases)
        for release in releases:
            with self.subTest(release=release.name):
                self.assertEqual(set((release / "chart-keys.txt").read_text().splitlines()) - accepted, set())
                self.assertIn(("StatefulSet", "openefs"), Rendered(yaml.safe_load((release / "chart-values.yaml").read_text()), "--is-upgrade").objects)

    def test_a_wrong_value_is_named(self):
        for values, message in [
            ({"node": NODES}, "'node' not allowed"),
            ({"nodes": NODES[:2]}, "two nodes have no majority"),
            ({"nodes": NODES + NODES[:1]}, "node-a is listed twice"),
            ({"nodes": [each | {"zone": "one"} for each in NODES]}, "must be in three zones, but are in 1"),
            ({"nodes": [{"name": "node-a", "zone": "rack 1"}]}, "/nodes/0/zone"),
            ({"disks": ["mnt/disk"]}, "/disks/0"),
            ({"disks": ["/var/lib"]}, "overlaps the metadata"),
            ({"indexDisk": "/var/lib"}, "indexDisk: /var/lib overlaps the metadata"),
            ({"config": {"metadata": {"node_id": 7}}}, "config.metadata.node_id: the chart sets this key itself"),
            ({"config": {"frontend": {"read_cache_byte": 1}}}, "read_cache_byte'"),
            ({"storageClasses": {"openefs": {"parameters": {"backup": True}}}}, "backup'"),
            ({"external": EXTERNAL["external"]}, "csi.clusterName"),
            (EXTERNAL | {"nodes": NODES}, "remove nodes and disks"),
            ({"storageClasses": {"openefs": {"reclaimPolicy": "Keep"}}}, "reclaimPolicy"),
            (VOLUMES | {"nodes": NODES}, "remove nodes, disks"),
            ({"volumes": {"storageClass": "block"}}, "volumes.data: give the size"),
            ({"volumes": {"data": "1Ti"}}, "volumes.storageClass is missing"),
            ({"volumes": VOLUMES["volumes"] | {"pods": 2}}, "/volumes/pods"),
            ({"volumes": VOLUMES["volumes"] | {"storageClass": "openefs"}}, "is served by openefs"),
            ({"backups": {"store": "s3://backups/prod/", "attach": "s3://backups/prod"}}, "need another location"),
            ({"backups": {"ca": "ca.pem"}}, "backups.ca: must hold PEM"),
            ({"coldBucket": {"ca": "ca.pem"}}, "coldBucket.ca: must hold PEM"),
            ({"coldBucket": {"url": "/srv/cold"}}, "/coldBucket/url"),
            ({"coldBucket": {"store": "s3://cold"}}, "'store' not allowed"),
            ({"coldBucket": {"endpoint": "s3.example.com"}}, "/coldBucket/endpoint"),
            ({"coldBucket": {"drain": "false"}}, "/coldBucket/drain"),
            ({"coldBucket": {"iaClass": "standard ia"}}, "/coldBucket/iaClass"),
            ({"coldBucket": {"archiveClass": "DEEP_ARCHIVE"}}, "coldBucket.archiveClass: objects in DEEP_ARCHIVE cannot be read"),
            (VOLUMES | {"coldBucket": {"url": "s3://backups"}}, "overlaps the backup store s3://backups/prod"),
            (VOLUMES | {"coldBucket": {"url": "s3://backups/prod/cold/"}}, "overlaps the backup store"),
            (EXTERNAL | {"coldBucket": BUCKET}, "an external cluster has its own bucket"),
            ({"stopMetadataOf": "openefs-1"}, "has no pod openefs-1"),
            ({"monitoring": {"rules": "alerts.yml"}}, "--set-file"),
        ]:
            with self.subTest(values=values):
                done = helm("template", "openefs", values=values)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stderr)

    def test_the_steps_refuse_to_run_outside_a_pod(self):
        done = subprocess.run([OPENEFS, "kubernetes", "prepare-pod", "--pod", "openefs-0", "--disk", "a"], capture_output=True, text=True, env={})
        self.assertEqual(done.returncode, 1)
        self.assertIn("runs in a pod of the Helm chart", done.stderr)


if __name__ == "__main__":
    OPENEFS = sys.argv.pop(1)
    tool = subprocess.run([ROOT / "tests/tools/get", "helm"], stdout=subprocess.PIPE, text=True)
    if tool.returncode != 0:
        sys.exit(tool.returncode)
    HELM = tool.stdout.strip() + "/bin/helm"
    unittest.main()
