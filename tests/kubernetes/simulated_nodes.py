"""Stands in for the kubelets of several nodes, which one machine could not emulate at a useful speed.

A node is a directory. A pod is a network namespace with a new address, and its containers are processes with the image's files
and the mounts that the pod names. Containers of other images or of the host's network are left out. Everything else of Kubernetes is real.
"""

import base64
import contextlib
import http.client
import ipaddress
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import threading
import time
import traceback

import simulated_volumes
from control_plane import HAS_IPV6, HUB, KUBE, Refused, api, is_ready, run, token_of

IMAGE = KUBE / "image-root"
ROUND_S = 0.5
HEARTBEAT_S = 60
REFRESH_S = 5
BACK_OFF_S = 3
ADDRESSES = map(str, itertools.islice(ipaddress.ip_network(os.environ["KUBE_PODS"]), 2, None))


def unpack_image(path=KUBE / "openefs.tar", root=IMAGE):
    with tarfile.open(path) as archive:
        manifest, = json.load(archive.extractfile("manifest.json"))
        root.mkdir()
        subprocess.run(["tar", "-xC", root], input=archive.extractfile(manifest["Layers"][0]).read(), check=True)
    return manifest["RepoTags"][0]


class Pod:
    def __init__(self, pod, node_root, images):
        self.pod, self.spec, self.node_root, self.images = pod, pod["spec"], node_root, images
        self.name, self.namespace = pod["metadata"]["name"], pod["metadata"]["namespace"]
        self.path = f"/api/v1/namespaces/{self.namespace}"
        self.address = next(ADDRESSES)
        self.directory = KUBE / "pods" / f"{self.name}.{self.address}"
        self.containers = [each for each in self.spec["containers"] if each["image"] in images and not self.spec.get("hostNetwork")]
        self.processes, self.reported, self.restarts = {}, None, 0
        self.started, self.refreshed, self.attached = {}, time.monotonic(), set()
        (self.directory / "scratch").mkdir(parents=True, exist_ok=True)
        self.volumes = {volume["name"]: self.make_volume(volume) for volume in self.spec["volumes"]}
        self.connect()
        if "agent" in (names := [each["name"] for each in self.containers]):
            (self.directory / "exec").write_text(json.dumps(self.command_line(self.containers[names.index("agent")]), default=str))

    def connect(self):
        self.sandbox = subprocess.Popen(["unshare", "--net", "--uts", "sh", "-c", 'hostname "$0"; echo; exec sleep infinity', self.name],
                                        stdout=subprocess.PIPE)
        with self.sandbox.stdout:
            self.sandbox.stdout.readline()
        self.enter = ["nsenter", "--target", str(self.sandbox.pid), "--net", "--uts"]
        link = f"pod{self.sandbox.pid}"
        # Linux answers ARP for the addresses of all its interfaces, but Neighbor Discovery only for those of the link.
        gateway, flags = ("fe80::1", "nodad") if HAS_IPV6 else (HUB, "")
        run("ip", "-batch", "-", input=f"link add {link} up type veth peer name eth0 netns {self.sandbox.pid}\n"
                                       f"route add {self.address} dev {link} src {HUB}\n"
                                       + f"address add {gateway}/64 dev {link} nodad\n" * HAS_IPV6)
        run(*self.enter, "ip", "-batch", "-", input=f"link set lo up\nlink set eth0 up\naddress add {self.address} dev eth0 {flags}\n"
                                                    f"route add default via {gateway} dev eth0 onlink\n")
        (self.directory / "hosts").write_text(f"127.0.0.1 localhost\n{self.address} {self.name}\n")
        (self.directory / "resolv.conf").write_text(
            f"search {self.namespace}.svc.cluster.local svc.cluster.local cluster.local\nnameserver {HUB}\noptions ndots:5\n")

    def make_volume(self, volume):
        if "persistentVolumeClaim" in volume:
            claim = api("GET", f"{self.path}/persistentvolumeclaims/{volume['persistentVolumeClaim']['claimName']}")
            return self.make_volume(api("GET", "/api/v1/persistentvolumes/" + claim["spec"]["volumeName"])["spec"])
        group = self.spec["securityContext"].get("fsGroup", 0)
        if "csi" in volume:
            directory = simulated_volumes.directory_of(volume["csi"]["volumeHandle"])
            os.chown(directory, -1, group)
            directory.chmod(0o2775)
            self.attached.add(directory)
            return directory
        if "hostPath" in volume:
            directory = self.node_root / volume["hostPath"]["path"].lstrip("/")
            if volume["hostPath"]["type"] == "DirectoryOrCreate":
                directory.mkdir(parents=True, exist_ok=True)
            if volume["hostPath"]["type"] and self.containers and not directory.is_dir():
                raise Refused(404, f"{directory} is not a directory")
            return directory
        directory = self.directory / volume["name"]
        directory.mkdir(exist_ok=True)
        directory.chmod(0o777)
        settings = volume.get("projected") or volume.get("secret") or volume.get("configMap") or {}
        files = {name: text for source in settings.get("sources", [volume]) for name, text in self.files_of(source).items()}
        for name, text in files.items():
            new = self.directory / f"new.{threading.get_ident()}"
            new.write_text(text)
            new.chmod(settings["defaultMode"])
            os.chown(new, 0, group)
            new.rename(directory / name)
        for name in set(os.listdir(directory)) - files.keys():
            (directory / name).unlink()
        return directory

    def refresh(self):
        self.refreshed = time.monotonic()
        for volume in self.spec["volumes"]:
            if volume.keys() & {"secret", "configMap", "projected"} and volume["name"] != "token":
                with ignore_races():
                    self.make_volume(volume)

    def data_of(self, kind, source):
        with ignore_races() if source.get("optional") else contextlib.nullcontext():
            return api("GET", f"{self.path}/{kind}/{source.get('secretName') or source['name']}")["data"]
        return {}

    def files_of(self, source):
        if "secret" in source:
            return {name: base64.b64decode(value).decode() for name, value in self.data_of("secrets", source["secret"]).items()}
        if "configMap" in source:
            return self.data_of("configmaps", source["configMap"])
        if "serviceAccountToken" in source:
            return {"token": token_of(self.namespace, self.spec["serviceAccountName"])}
        return {"namespace": self.namespace} if "downwardAPI" in source else {}

    def command_line(self, container, command=None):
        fields = {"metadata.name": self.name, "spec.nodeName": self.spec["nodeName"]}
        environment = {each["name"]: each.get("value") or fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
                       for each in container.get("env", [])}
        environment |= {"KUBERNETES_SERVICE_HOST": os.environ["KUBE_API_SERVICE"], "KUBERNETES_SERVICE_PORT": "443"}
        environment |= {name: value for name, value in os.environ.items() if name == "OPENEFS_TEST_SCALE"}
        words = [re.sub(r"\$\((\w+)\)", lambda found: environment[found[1]], word) for word in container["command"] + container.get("args", [])]
        mounts = [(each["mountPath"], str(self.volumes[each["name"]] / each.get("subPath", "")), each.get("readOnly", False))
                  for each in container["volumeMounts"]]
        mounts += [("/etc/" + name, str(self.directory / name), True) for name in ("hosts", "resolv.conf")]
        mounts += [(name, name, False) for name in ("/proc", "/dev/null", "/dev/urandom")]
        security = self.spec["securityContext"] | container["securityContext"]
        specification = dict(image=str(self.images[container["image"]]), scratch=str(self.directory / "scratch"), mounts=mounts, user=security["runAsUser"],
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
        if process is None or code is not None and time.monotonic() > self.started[container["name"]] + BACK_OFF_S:
            self.started[container["name"]] = time.monotonic()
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
            phase = "Running" if None in codes or not codes else "Failed" if any(codes) else "Succeeded"
            ready = phase == "Running" and all(self.processes[each["name"]].poll() is None for each in self.containers)
            ready = ready and all(self.passes(each[kind]["httpGet"]) for each in self.containers
                                  for kind in ("readinessProbe", "livenessProbe") if kind in each)
        self.report(phase, ready)
        if phase in ("Pending", "Running") and time.monotonic() > self.refreshed + REFRESH_S:
            self.refresh()

    def report(self, phase, ready):
        if (phase, ready) == self.reported:
            return
        condition = {"type": "Ready", "status": str(ready), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
        api("PATCH", f"{self.path}/pods/{self.name}/status",
            {"status": {"phase": phase, "podIP": self.address, "podIPs": [{"ip": self.address}], "conditions": [condition]}})
        self.reported = phase, ready

    def stop(self, grace_s):
        if not grace_s:  # no peer hears of it
            run(*self.enter, "ip", "link", "set", "eth0", "down")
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
        self.names, self.images = (), {unpack_image(): IMAGE}
        self.lock = threading.RLock()
        self.running, self.history, self.held, self.off = {}, [], set(), set()
        for name in names:
            self.add(name)
        threading.Thread(target=self.run, daemon=True).start()

    def add(self, name):
        """Its zone is the last character of its name."""
        api("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": {
            "kubernetes.io/hostname": "host-" + name, "kubernetes.io/os": "linux", "topology.kubernetes.io/zone": "zone-" + name[-1]}}})
        self.names += (name,)
        self.switch_on(name)

    def switch_off(self, name):
        """Kubernetes hears of it at once, and not after its grace period."""
        with self.lock:
            self.off.add(name)
            for uid, pod in list(self.running.items()):
                if pod.spec["nodeName"] == name:
                    self.running.pop(uid).stop(grace_s=0)
                    with ignore_races():
                        pod.report(pod.reported[0], False)
            self.send_heartbeats()

    def switch_on(self, name):
        with self.lock:
            self.off.discard(name)
            self.send_heartbeats()

    def remove(self, name):
        self.switch_off(name)
        self.names = tuple(each for each in self.names if each != name)
        shutil.rmtree(self.root(name), ignore_errors=True)
        with ignore_races():
            api("DELETE", "/api/v1/nodes/" + name)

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
        size = {"cpu": "16", "memory": "64Gi", "pods": "100"}
        for name in self.names:
            ready = {"type": "Ready", "status": str(name not in self.off), "lastHeartbeatTime": time.strftime("%FT%TZ", time.gmtime())}
            with ignore_races():
                api("PATCH", f"/api/v1/nodes/{name}/status", {"status": {
                    "conditions": [ready], "capacity": size, "allocatable": size, "addresses": [{"type": "InternalIP", "address": HUB}]}})

    def tend(self, pod):
        metadata, node = pod["metadata"], pod["spec"].get("nodeName")
        uid = metadata["uid"]
        if node in self.off:
            return
        if "deletionTimestamp" in metadata:
            if uid in self.running:
                self.running.pop(uid).stop(pod["spec"]["terminationGracePeriodSeconds"])
            api("DELETE", f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}",
                {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
        elif node in self.names and metadata["name"] not in self.held and pod["status"]["phase"] not in ("Succeeded", "Failed"):
            if uid not in self.running:
                new = Pod(pod, self.root(node), self.images)
                assert not any(new.attached & other.attached for other in self.running.values()), "a volume is attached twice"
                self.running[uid] = new
                self.history.append(new)
            if not is_ready(pod) and self.running[uid].reported == ("Running", True):
                self.running[uid].reported = ("Running", False)  # by the node controller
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
                with ignore_races():
                    simulated_volumes.step()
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
