"""The driver's processes, called over their sockets as the sidecars and kubelet call them."""

import functools
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/cli"))
from waiting import wait_for  # noqa: E402

MIB = 1 << 20
CLUSTER = "prod"  # the name in the manual's policies
PATIENCE_S = 120
Code = grpc.StatusCode


def manual_policy(role):
    """The policy that the manual gives the controller or the nodes."""
    blocks = (ROOT / "docs/users/volumes.md").read_text().split("```json\n")[1:]
    return blocks[("controller", "node").index(role)].split("```")[0]


def manual_commands(heading):
    """The arguments of each openefs command that this section of the manual runs in a pod."""
    section = (ROOT / "docs/users/volumes.md").read_text().split(f"# {heading}\n")[1].split("\n#")[0]
    return re.findall(r"^kubectl .* -- openefs ([^#\n]*)", section, re.M)


def row_of_claim(table, claim):
    row, = (line.split() for line in table.splitlines() if claim in line.split())
    return row


def claim_parameters(namespace, name):
    return {"csi.storage.k8s.io/pvc/namespace": namespace, "csi.storage.k8s.io/pvc/name": name}


@functools.cache
def methods():
    """The path, request class and response class of each method, by its name."""
    with tempfile.NamedTemporaryFile() as file:
        subprocess.run(["protoc", "--include_imports", "-o", file.name, "csi/protocol/csi.proto",
                        "csi/protocol/registration.proto"], cwd=ROOT, check=True)
        protos = descriptor_pb2.FileDescriptorSet.FromString(file.read()).file
    pool = descriptor_pool.DescriptorPool()
    for proto in protos:
        pool.Add(proto)
    class_of = getattr(message_factory, "GetMessageClass", None) or message_factory.MessageFactory(pool).GetPrototype
    return {method.name: (f"/{service.full_name}/{method.name}", class_of(method.input_type), class_of(method.output_type))
            for proto in protos for service in pool.FindFileByName(proto.name).services_by_name.values()
            for method in service.methods}


def call(socket, method, timeout=PATIENCE_S, **fields):
    path, request, response = methods()[method]
    with grpc.insecure_channel(f"unix:{socket}", [("grpc.use_local_subchannel_pool", 1)]) as channel:
        stub = channel.unary_unary(path, request.SerializeToString, response.FromString)
        return stub(json_format.ParseDict(fields, request()), timeout=timeout)


def capability(mode="MULTI_NODE_MULTI_WRITER", **mount):
    return {"mount": mount, "access_mode": {"mode": mode}}


def volume_request(name, size=8 * MIB, snapshot=None, clone=None, mode="MULTI_NODE_MULTI_WRITER", **parameters):
    request = {"name": name, "capacity_range": {"required_bytes": size}, "volume_capabilities": [capability(mode)],
               "parameters": parameters}
    if snapshot:
        request["volume_content_source"] = {"snapshot": {"snapshot_id": snapshot}}
    if clone:
        request["volume_content_source"] = {"volume": {"volume_id": clone}}
    return request


class Process:
    def __init__(self, command, socket, log):
        self.command, self.socket, self.log = [str(word) for word in command], socket, log
        self.process = None

    def spawn(self):
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(self.command, stderr=log)
        return self

    def start(self):
        self.spawn()
        wait_for(self.answers, "the driver's socket")
        return self

    def answers(self):
        assert self.process.poll() is None, self.log.read_text()
        try:
            self.call("Probe")
        except grpc.RpcError:
            return False
        return True

    def stop(self, how=signal.SIGTERM):
        self.process.send_signal(how)
        return self.process.wait(PATIENCE_S)

    def call(self, method, **fields):
        return call(self.socket, method, **fields)

    def refusal(self, method, **fields):
        try:
            reply = self.call(method, **fields)
        except grpc.RpcError as error:
            return error.code(), error.details()
        raise AssertionError(f"{method} succeeded: {reply}")

    def create(self, name, **options):
        return self.call("CreateVolume", **volume_request(name, **options)).volume

    def snapshot(self, name, volume):
        return self.call("CreateSnapshot", name=name, source_volume_id=volume).snapshot


def controller(openefs, directory, *options, cluster=CLUSTER):
    """Not yet started. It has a directory of its own below the given one."""
    directory = pathlib.Path(tempfile.mkdtemp(dir=directory))
    socket = directory / "csi.sock"
    return Process([openefs, "csi", "controller", "--endpoint", f"unix://{socket}", "--cluster-name", cluster, *options],
                   socket, directory / "log")


def node(openefs, kubelet, *options):
    """Not yet started."""
    (kubelet / "pods").mkdir(exist_ok=True)
    return Process([openefs, "csi", "node", "--node-id", "node1", "--kubelet-dir", kubelet, *options],
                   kubelet / "plugins/openefs.csi/csi.sock", kubelet / "log")
