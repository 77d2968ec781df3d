"""Stands in for the provisioner and the resizer, whose images only a registry has. It has their service account's rights."""

import contextlib

import grpc
from google.protobuf import json_format

from control_plane import api, token_of

import driver  # control_plane has put its folder on the path

DRIVER = "openefs.csi"
SOCKET = "10.77.2.100:9000"  # forward_socket.py


def call(method, **fields):
    path, request, response = driver.methods()[method]
    with grpc.insecure_channel(SOCKET, [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0)]) as channel:
        stub = channel.unary_unary(path, request.SerializeToString, response.FromString)
        return stub(json_format.ParseDict(fields, request()), timeout=60)


@contextlib.contextmanager
def retried_later():
    try:
        yield
    except grpc.RpcError as error:
        if error.code() not in (driver.Code.UNAVAILABLE, driver.Code.ABORTED, driver.Code.DEADLINE_EXCEEDED):
            raise


def size_of(quantity):
    return int(quantity.removesuffix("Mi")) * driver.MIB


class Sidecars:
    """A claim names its source by the annotation snapshot-id, because the snapshot API is not installed."""

    def __init__(self, namespace):
        self.token = token_of(namespace, "openefs-csi-controller")

    def step(self):
        volumes = {each["metadata"]["name"]: each for each in api("GET", "/api/v1/persistentvolumes", token=self.token)["items"]}
        for claim in api("GET", "/api/v1/persistentvolumeclaims", token=self.token)["items"]:
            if claim["metadata"].get("annotations", {}).get("volume.kubernetes.io/storage-provisioner") != DRIVER:
                continue
            name, size = "pvc-" + claim["metadata"]["uid"], claim["spec"]["resources"]["requests"]["storage"]
            with retried_later():
                if name not in volumes:
                    self.provision(claim, name, size)
                elif claim["status"].get("capacity", {"storage": size})["storage"] != size:
                    self.resize(claim, volumes[name], size)

    def provision(self, claim, name, size):
        metadata, spec = claim["metadata"], claim["spec"]
        storage_class = api("GET", "/apis/storage.k8s.io/v1/storageclasses/" + spec["storageClassName"], token=self.token)
        volume = call("CreateVolume", **driver.volume_request(name, size_of(size), metadata["annotations"].get("snapshot-id"),
                                                              **storage_class.get("parameters", {}))).volume
        api("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": {
            "capacity": {"storage": size}, "accessModes": spec["accessModes"], "storageClassName": spec["storageClassName"],
            "claimRef": {key: metadata[key] for key in ("namespace", "name", "uid")},
            "csi": {"driver": DRIVER, "volumeHandle": volume.volume_id, "volumeAttributes": dict(volume.volume_context)}}}, self.token)

    def resize(self, claim, volume, size):
        call("ControllerExpandVolume", volume_id=volume["spec"]["csi"]["volumeHandle"], capacity_range={"required_bytes": size_of(size)})
        capacity = {"capacity": {"storage": size}}
        api("PATCH", "/api/v1/persistentvolumes/" + volume["metadata"]["name"], {"spec": capacity}, self.token)
        api("PATCH", "/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}/status".format(**claim["metadata"]),
            {"status": capacity}, self.token)
