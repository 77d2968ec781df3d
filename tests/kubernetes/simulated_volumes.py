"""Stands in for a cloud's provisioner and resizer. A volume is a memory file system outside the nodes, in one zone."""

from control_plane import KUBE, api, run

DRIVER = "block.example"
CLASS = "do-block-storage"  # as in the manual
ZONE = "topology.kubernetes.io/zone"


def directory_of(volume):
    return KUBE / "volumes" / volume


def create_class():
    """As some clouds' own, it would delete a volume with its claim, and create it before its pod has a node."""
    api("POST", "/apis/storage.k8s.io/v1/csidrivers", {"metadata": {"name": DRIVER}, "spec": {"attachRequired": False}})
    api("POST", "/apis/storage.k8s.io/v1/storageclasses", {"metadata": {"name": CLASS}, "provisioner": DRIVER, "allowVolumeExpansion": True})


def provision(claim, name, size):
    metadata = claim["metadata"]
    storage_class = api("GET", "/apis/storage.k8s.io/v1/storageclasses/" + claim["spec"]["storageClassName"])
    zone = api("GET", "/api/v1/nodes/" + metadata["annotations"]["volume.kubernetes.io/selected-node"])["metadata"]["labels"][ZONE]
    run("mount", "--mkdir", "-t", "tmpfs", "-o", f"mode=755,size={size[:-1]}", "tmpfs", directory_of(name))
    (directory_of(name) / "lost+found").mkdir(0o700)
    api("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": {
        "capacity": {"storage": size}, "accessModes": claim["spec"]["accessModes"], "storageClassName": claim["spec"]["storageClassName"],
        "persistentVolumeReclaimPolicy": storage_class["reclaimPolicy"], "csi": {"driver": DRIVER, "volumeHandle": name},
        "claimRef": {key: metadata[key] for key in ("namespace", "name", "uid")},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": ZONE, "operator": "In", "values": [zone]}]}]}}}})


def resize(claim, size):
    name, capacity = claim["spec"]["volumeName"], {"capacity": {"storage": size}}
    run("mount", "-o", f"remount,size={size[:-1]}", directory_of(name))
    api("PATCH", "/api/v1/persistentvolumes/" + name, {"spec": capacity})
    api("PATCH", "/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}/status".format(**claim["metadata"]), {"status": capacity})


def destroy(name):
    run("umount", "--lazy", directory_of(name))
    api("DELETE", "/api/v1/persistentvolumes/" + name)


def step():
    volumes = {each["metadata"]["name"]: each for each in api("GET", "/api/v1/persistentvolumes")["items"]
               if each["spec"].get("csi", {}).get("driver") == DRIVER and "deletionTimestamp" not in each["metadata"]}
    for name, volume in volumes.items():
        if (volume["status"].get("phase"), volume["spec"]["persistentVolumeReclaimPolicy"]) == ("Released", "Delete"):
            destroy(name)
    for claim in api("GET", "/api/v1/persistentvolumeclaims")["items"]:
        name, size = "pvc-" + claim["metadata"]["uid"], claim["spec"]["resources"]["requests"]["storage"]
        if claim["spec"].get("volumeName") in volumes:
            if claim["status"].get("capacity", {"storage": size})["storage"] != size:
                resize(claim, size)
        elif claim["metadata"].get("annotations", {}).get("volume.kubernetes.io/storage-provisioner") == DRIVER and not directory_of(name).exists():
            provision(claim, name, size)
