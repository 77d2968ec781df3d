"""The Kubernetes API that the script `chart` has started, and a release of the Helm chart in it."""

import base64
import functools
import json
import os
import pathlib
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/cli"), str(ROOT / "tests/csi")]

KUBE = pathlib.Path(os.environ["KUBE"])
HUB = os.environ["KUBE_HUB"]
HAS_IPV6 = ":" in HUB
API_URL = f"https://[{HUB}]:6443" if HAS_IPV6 else f"https://{HUB}:6443"
TLS = ssl.create_default_context(cafile=KUBE / "certificate")
ADMIN = (KUBE / "tokens").read_text().split(",")[0]
BEGAN = time.monotonic()
# An emulated node on a busy machine is slow.
PATIENCE_S = int(os.environ.get("KUBE_PATIENCE_S", 1200))


class Refused(Exception):
    def __init__(self, status, text):
        super().__init__(f"{status} {text}")
        self.status = status


def api(method, path, body=None, token=ADMIN):
    media_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
    request = urllib.request.Request(API_URL + path, None if body is None else json.dumps(body).encode(),
                                     {"Authorization": "Bearer " + token, "Content-Type": media_type}, method=method)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=TLS))
    try:
        with opener.open(request, timeout=PATIENCE_S) as reply:
            return json.load(reply)
    except urllib.error.HTTPError as error:
        with error:
            raise Refused(error.code, error.read().decode()) from None


def find(path):
    try:
        return api("GET", path)
    except Refused as refusal:
        if refusal.status == 404:
            return None
        raise


def token_of(namespace, account):
    return api("POST", f"/api/v1/namespaces/{namespace}/serviceaccounts/{account}/token",
               {"spec": {"expirationSeconds": 86400}})["status"]["token"]


def kubectl(*words, check=True):
    return run(os.environ["PROGRAMS"] + "/bin/kubectl", "--kubeconfig", KUBE / "config", "--cache-dir", KUBE / "cache", *words, check=check)


def run(*command, check=True, **options):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
    assert not check or done.returncode == 0, f"{command}: {done.stdout}"
    return done


def wait_for(look, what):
    deadline = time.monotonic() + PATIENCE_S
    while not (found := look()):
        assert time.monotonic() < deadline, "never: " + what
        time.sleep(1)
    return found


def checked(what):
    print(f"checked after {time.monotonic() - BEGAN:.0f} s: {what}")


def is_ready(pod):
    conditions = pod["status"].get("conditions", []) if pod and "deletionTimestamp" not in pod["metadata"] else []
    return any((each["type"], each["status"]) == ("Ready", "True") for each in conditions)


@functools.cache
def helm_program():
    return subprocess.check_output([ROOT / "tests/tools/get", "helm"], text=True).strip() + "/bin/helm"


class Release:
    """The release `openefs` in a namespace."""

    def __init__(self, namespace, **values):
        self.namespace, self.values = namespace, {"nodesArePermanent": True} | values
        self.path = f"/api/v1/namespaces/{namespace}"

    def helm(self, *words, check=True, **options):
        return run(helm_program(), "--kubeconfig", KUBE / "config", "-n", self.namespace, *words, "--timeout", f"{PATIENCE_S}s",
                   check=check, env={**os.environ, "HELM_CACHE_HOME": str(KUBE / "cache")}, **options)

    def apply(self, check=True, **values):
        """Installs or upgrades. The values stay, unless Helm fails."""
        done = self.helm("upgrade", "--install", "--create-namespace", "openefs", ROOT / "deploy/helm/openefs", "--values", "-",
                         input=json.dumps(self.values | values), check=check)
        if done.returncode == 0:
            self.values |= values
        return done

    def delete_key_copy(self):
        kubectl("-n", "kube-system", "delete", "secret", f"openefs-keys.{self.namespace}", "--ignore-not-found")

    def uninstall(self):
        self.helm("uninstall", "openefs")
        wait_for(lambda: not self.pods(), "the pods are gone")

    def pods(self, component=None):
        selector = f"?labelSelector=app.kubernetes.io/component%3D{component}" if component else ""
        return api("GET", f"{self.path}/pods{selector}")["items"]

    def await_storage(self):
        def is_current():
            pods = api("GET", f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets/openefs")
            if pods["status"].get("observedGeneration") != pods["metadata"]["generation"]:
                return False
            current = [pod for pod in self.pods("storage")
                       if is_ready(pod) and pod["metadata"]["labels"]["controller-revision-hash"] == pods["status"]["updateRevision"]]
            return len(current) == pods["spec"]["replicas"]
        wait_for(is_current, "all storage pods are ready")

    def record(self):
        return api("GET", f"{self.path}/configmaps/openefs-cluster")["data"]

    def secret(self, name, key):
        return base64.b64decode(api("GET", f"{self.path}/secrets/openefs-{name}")["data"][key]).decode()
