"""Stands in for the kubelets of several nodes, which one machine could not emulate at a useful speed.

A node is a directory. A pod is a network namespace with a new address, and its containers are processes with the image's files
and the mounts that the pod names. Containers of other images are left out. Everything else of Kubernetes is real.
"""

import base64
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
import tarfile
import threading
import time
import traceback

from control_plane import HUB, KUBE, Refused, api, run, token_of

IMAGE = KUBE / "image-root"
ROUND_S = 0.5
HEARTBEAT_S = 60
ADDRESSES = (f"10.244.{number // 250}.{number % 250 + 2}" for number in itertools.count())


def unpack_image():
    with tarfile.open(KUBE / "openefs.tar") as archive:
        manifest, = json.load(archive.extractfile("manifest.json"))
        IMAGE.mkdir()
        subprocess.run(["tar", "-xC", IMAGE], input=archive.extractfile(manifest["Layers"][0]).read(), check=True)
    return manifest["RepoTags"][0]


class Pod:
    def __init__(self, pod, node_root, image):
        self.pod, self.spec, self.node_root = pod, pod["spec"], node_root
        self.name, self.namespace = pod["metadata"]["name"], pod["metadata"]["namespace"]
        self.path = f"/api/v1/namespaces/{self.namespace}"
        self.address = next(ADDRESSES)
        self.directory = KUBE / "pods" / f"{self.name}.{self.address}"
        self.containers = [each for each in self.spec["containers"] if each["image"] == image]
        self.processes, self.reported, self.restarts = {}, None, 0
        (self.directory / "scratch").mkdir(parents=True, exist_ok=True)
        self.volumes = {volume["name"]: self.make_volume(volume) for volume in self.spec["volumes"]}
        self.connect()

    def connect(self):
        self.sandbox = subprocess.Popen(["unshare", "--net", "--uts", "sh", "-c", 'hostname "$0"; echo; exec sleep infinity', self.name],
                                        stdout=subprocess.PIPE)
        with self.sandbox.stdout:
            self.sandbox.stdout.readline()
        self.enter = ["nsenter", "--target", str(self.sandbox.pid), "--net", "--uts"]
        link = f"pod{self.sandbox.pid}"
        run("ip", "-batch", "-", input=f"link add {link} up type veth peer name eth0 netns {self.sandbox.pid}\n"
                                       f"route add {self.address} dev {link} src {HUB}\n")
        run(*self.enter, "ip", "-batch", "-", input=f"link set lo up\nlink set eth0 up\naddress add {self.address} dev eth0\n"
                                                    f"route add default via {HUB} dev eth0 onlink\n")
        (self.directory / "hosts").write_text(f"127.0.0.1 localhost\n{self.address} {self.name}\n")
        (self.directory / "resolv.conf").write_text(
            f"search {self.namespace}.svc.cluster.local svc.cluster.local cluster.local\nnameserver {HUB}\noptions ndots:5\n")

    def make_volume(self, volume):
        if "persistentVolumeClaim" in volume:
            claim = api("GET", f"{self.path}/persistentvolumeclaims/{volume['persistentVolumeClaim']['claimName']}")
            return self.make_volume(api("GET", "/api/v1/persistentvolumes/" + claim["spec"]["volumeName"])["spec"])
        if "hostPath" in volume:
            directory = self.node_root / volume["hostPath"]["path"].lstrip("/")
            if volume["hostPath"]["type"] == "DirectoryOrCreate":
                directory.mkdir(parents=True, exist_ok=True)
            return directory
        directory = self.directory / volume["name"]
        directory.mkdir(exist_ok=True)
        directory.chmod(0o777)
        settings = volume.get("projected") or volume.get("secret") or volume.get("configMap") or {}
        for source in settings.get("sources", [volume]):
            for name, text in self.files_of(source).items():
                (directory / name).write_text(text)
                (directory / name).chmod(settings["defaultMode"])
                os.chown(directory / name, 0, self.spec["securityContext"]["fsGroup"])
        return directory

    def files_of(self, source):
        if secret := source.get("secret"):
            data = api("GET", f"{self.path}/secrets/{secret.get('secretName') or secret['name']}")["data"]
            return {name: base64.b64decode(value).decode() for name, value in data.items()}
        if "configMap" in source:
            return api("GET", f"{self.path}/configmaps/{source['configMap']['name']}")["data"]
        if "serviceAccountToken" in source:
            return {"token": token_of(self.namespace, self.spec["serviceAccountName"])}
        return {"namespace": self.namespace} if "downwardAPI" in source else {}

    def command_line(self, container, command=None):
        fields = {"metadata.name": self.name, "spec.nodeName": self.spec["nodeName"]}
        environment = {each["name"]: each.get("value") or fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
                       for each in container.get("env", [])}
        environment |= {"KUBERNETES_SERVICE_HOST": "10.96.0.1", "KUBERNETES_SERVICE_PORT": "443"}
        environment |= {name: value for name, value in os.environ.items() if name == "OPENEFS_TEST_SCALE"}
        words = [re.sub(r"\$\((\w+)\)", lambda found: environment[found[1]], word) for word in container["command"] + container.get("args", [])]
        mounts = [(each["mountPath"], str(self.volumes[each["name"]] / each.get("subPath", "")), each.get("readOnly", False))
                  for each in container["volumeMounts"]]
        mounts += [("/etc/" + name, str(self.directory / name), True) for name in ("hosts", "resolv.conf")]
        mounts += [(name, name, False) for name in ("/proc", "/dev/null", "/dev/urandom")]
        security = self.spec["securityContext"] | container["securityContext"]
        specification = dict(image=str(IMAGE), scratch=str(self.directory / "scratch"), mounts=mounts, user=security["runAsUser"],
                             group=security["runAsGroup"], capabilities=security["capabilities"].get("add", []),
                             command=command or words, environment=environment)
        return [*self.enter, "unshare", "--mount", sys.executable, "-BS", pathlib.Path(__file__).with_name("container.py"),
                json.dumps(specification)]

    def execute(self, *command, check=True):
        default = self.pod["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"]
        return run(*self.command_line(next(each for each in self.containers if each["name"] == default), command), check=check)

    def log(self, container):
        file = self.directory / f"{container}.log"
        return file.read_text() if file.exists() else ""

    def keep_running(self, container, until_success=False):
        """Returns the exit code of a container that is not to start again."""
        process = self.processes.get(container["name"])
        code = process.poll() if process else None
        if code is not None and (self.spec["restartPolicy"] == "Never" or until_success and code == 0):
            return code
        if process is None or code is not None:
            self.restarts += process is not None
            with open(self.directory / f"{container['name']}.log", "a") as log:
                self.processes[container["name"]] = subprocess.Popen(self.command_line(container), stdout=log, stderr=log)
        return None

    def passes(self, probe):
        with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection(self.address, probe["port"], timeout=5)) as server:
            server.request("GET", probe["path"])
            return server.getresponse().status == 200
        return False

    def step(self):
        phase, ready = "Pending", False
        if all(self.keep_running(each, until_success=True) == 0 for each in self.spec.get("initContainers", [])):
            codes = [self.keep_running(each) for each in self.containers]
            phase = "Running" if None in codes else "Failed" if any(codes) else "Succeeded"
            ready = phase == "Running" and all(self.passes(each[kind]["httpGet"]) for each in self.containers
                                               for kind in ("readinessProbe", "livenessProbe") if kind in each)
        self.report(phase, ready)

    def report(self, phase, ready):
        if (phase, ready) == self.reported:
            return
        condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
        api("PATCH", f"{self.path}/pods/{self.name}/status",
            {"status": {"phase": phase, "podIP": self.address, "podIPs": [{"ip": self.address}], "conditions": [condition]}})
        self.reported = phase, ready

    def stop(self, grace_s):
        for process in self.processes.values():
            process.terminate() if grace_s else process.kill()
        try:
            for process in self.processes.values():
                process.wait(grace_s or None)
        finally:
            for process in *self.processes.values(), self.sandbox:
                process.kill()
                process.wait()


class Nodes:
    def __init__(self, *names):
        self.names, self.image = names, unpack_image()
        self.lock = threading.Lock()
        self.running, self.history, self.held = {}, [], set()
        for name in names:
            api("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": {
                "kubernetes.io/hostname": "host-" + name, "kubernetes.io/os": "linux", "topology.kubernetes.io/zone": "zone-" + name[-1]}}})
        threading.Thread(target=self.run, daemon=True).start()

    def root(self, node):
        return KUBE / "nodes" / node

    def pod(self, name):
        """The latest whose name begins so."""
        return next((pod for pod in reversed(self.history) if pod.name.startswith(name)), None)

    def cut_power(self, *names):
        """Kills these pods. They do not start until power returns."""
        with self.lock:
            self.held |= set(names)
            for uid, pod in list(self.running.items()):
                if pod.name in names:
                    self.running.pop(uid).stop(grace_s=0)
                    pod.report(pod.reported[0], False)

    def restore_power(self, *names):
        self.held -= set(names)

    def send_heartbeats(self):
        ready = {"type": "Ready", "status": "True", "lastHeartbeatTime": time.strftime("%FT%TZ", time.gmtime())}
        size = {"cpu": "16", "memory": "64Gi", "pods": "100"}
        for name in self.names:
            api("PATCH", f"/api/v1/nodes/{name}/status", {"status": {
                "conditions": [ready], "capacity": size, "allocatable": size, "addresses": [{"type": "InternalIP", "address": HUB}]}})

    def tend(self, pod):
        metadata, node = pod["metadata"], pod["spec"].get("nodeName")
        uid = metadata["uid"]
        if "deletionTimestamp" in metadata:
            if uid in self.running:
                self.running.pop(uid).stop(pod["spec"]["terminationGracePeriodSeconds"])
            api("DELETE", f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}",
                {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
        elif node and metadata["name"] not in self.held:
            if uid not in self.running:
                self.running[uid] = Pod(pod, self.root(node), self.image)
                self.history.append(self.running[uid])
            self.running[uid].step()

    def run(self):
        next_heartbeat = 0
        try:
            while True:
                if time.monotonic() > next_heartbeat:
                    self.send_heartbeats()
                    next_heartbeat = time.monotonic() + HEARTBEAT_S
                with self.lock:
                    pods = api("GET", "/api/v1/pods")["items"]
                    for uid in self.running.keys() - {pod["metadata"]["uid"] for pod in pods}:
                        self.running.pop(uid).stop(grace_s=0)
                    for pod in pods:
                        with ignore_races():
                            self.tend(pod)
                time.sleep(ROUND_S)
        except Exception:
            traceback.print_exc()
            os._exit(1)  # the test would wait in vain


@contextlib.contextmanager
def ignore_races():
    """An object may be gone, or not there yet."""
    try:
        yield
    except Refused as refusal:
        if refusal.status not in (404, 409):
            raise
