"""Real S3 servers on loopback, by default over TLS. Each lives as long as its test case, and has the key "test", and
"reader", which cannot write.
"""

import importlib
import json
import os
import pathlib
import socket
import subprocess
import sys
import uuid

import boto3
from botocore.exceptions import ClientError

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "cli"))
dev = importlib.import_module("dev")

CEPH_CONFIG = """[global]
fsid = {fsid}
mon host = v2:127.0.0.1:{mon_port}/0
public addr = 127.0.0.1
cluster addr = 127.0.0.1
ms bind msgr1 = false
ms mon client mode = crc
auth cluster required = none
auth service required = none
auth client required = none
run dir = {directory}
crash dir = {directory}
admin socket =
log file = {directory}/$name.log
mon cluster log file = {directory}/cluster.log
mon data = {directory}/mon
mon data avail crit = 0
osd data = {directory}/osd
osd objectstore = memstore
memstore device bytes = 12884901888
osd crush chooseleaf type = 0
osd pool default size = 1
osd pool default pg num = 1
rgw data = {directory}
rgw frontends = beast {listener}
rgw dns name = s3.localhost
rgw thread pool size = 8
# Makes every listing paged.
rgw max listing results = 2
"""


def install_seaweedfs():
    """Call it before leaving the machine's network. The output is the folder, and the status that of tests/tools/get."""
    return subprocess.run([pathlib.Path(__file__).resolve().parents[1] / "tools/get", "seaweedfs"], stdout=subprocess.PIPE, text=True)


class Server:
    def __init__(self, case, address="127.0.0.1", tls=True, port=None):
        self.tls = tls
        self.case, self.directory, self.address, self.port = case, case.scratch, address, port or dev.free_port()
        self.endpoint, self.certificate = f"{'https' if tls else 'http'}://{address}:{self.port}", str(self.directory / "certificate")
        self.tool("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=s3 -keyout tls-key -out certificate "
                  f"-addext subjectAltName=IP:{address},DNS:backups.s3.localhost")
        self.prepare()
        self.start()

    def tool(self, command):
        done = subprocess.run(command.split(), cwd=self.directory, capture_output=True, text=True, timeout=300)
        self.case.assertEqual(done.returncode, 0, done.stderr)

    def daemon(self, *command):
        with open(self.directory / "output", "a") as output:
            process = self.case.enterContext(subprocess.Popen(command, cwd=self.directory, stdout=output, stderr=output))
        self.case.addCleanup(process.kill)
        return process

    def start(self):
        def listens():
            self.case.assertIsNone(self.gateway.poll(), (self.directory / "output").read_text()[-2000:])
            with socket.socket() as probe:
                return probe.connect_ex((self.address, self.port)) == 0
        self.gateway = self.daemon(*self.gateway_command)
        dev.wait(listens)

    def create_bucket(self, name):
        """Returns a client."""
        os.environ.update(no_proxy=self.address, AWS_EC2_METADATA_DISABLED="true")
        s3 = boto3.client("s3", endpoint_url=self.endpoint, verify=self.certificate, region_name="us-east-1",
                          aws_access_key_id="test", aws_secret_access_key="secret")

        def create():
            try:
                return s3.create_bucket(Bucket=name)
            except ClientError:  # the server is still starting
                return None
        dev.wait(create)
        return s3


class Radosgw(Server):
    """Ceph, with one OSD in memory."""

    def prepare(self):
        fsid, mon_port = uuid.uuid4(), dev.free_port()
        (self.directory / "osd").mkdir()
        listener = f"endpoint={self.address}:{self.port}"
        if self.tls:
            listener = f"ssl_{listener} ssl_certificate={self.directory}/certificate ssl_private_key={self.directory}/tls-key"
        (self.directory / "ceph.conf").write_text(CEPH_CONFIG.format(fsid=fsid, mon_port=mon_port, listener=listener, directory=self.directory))
        os.environ["CEPH_CONF"] = str(self.directory / "ceph.conf")
        self.tool(f"monmaptool --create --fsid {fsid} --addv a v2:127.0.0.1:{mon_port} monmap")
        self.tool("ceph-mon --mkfs --id a --monmap monmap")
        self.daemon("ceph-mon", "--id", "a", "--foreground")
        self.tool(f"ceph osd new {fsid} 0")
        self.tool(f"ceph-osd --id 0 --mkfs --osd-uuid {fsid}")
        self.daemon("ceph-osd", "--id", "0", "--foreground")
        self.tool("radosgw-admin user create --uid test --display-name test --access-key test --secret secret")
        self.tool("radosgw-admin subuser create --uid test --subuser reader --access read --key-type s3 --access-key reader --secret secret")
        self.gateway_command = ["radosgw", "--foreground"]


class SeaweedFs(Server):
    def prepare(self):
        got = install_seaweedfs()
        if got.returncode == dev.SKIPPED:
            self.case.skipTest("install micromamba to have SeaweedFS installed from conda-forge")
        got.check_returncode()
        weed = [got.stdout.strip() + "/bin/weed", "-logtostderr"]
        identity = {"name": "test", "credentials": [{"accessKey": "test", "secretKey": "secret"}], "actions": ["Admin"]}
        reader = {"name": "reader", "credentials": [{"accessKey": "reader", "secretKey": "secret"}], "actions": ["Read", "List"]}
        (self.directory / "identities").write_text(json.dumps({"identities": [identity, reader]}))
        ports = {f"{role}.{kind}": dev.free_port() for role in ("master", "volume", "filer") for kind in ("port", "port.grpc")}
        self.daemon(*weed, "server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none", "-dir=.",
                    "-filer", "-filer.localSocket=filer.sock", "-volume.max=100", "-volume.minFreeSpace=0",
                    *(f"-{name}={port}" for name, port in ports.items()))
        self.gateway_command = [
            *weed, "s3", f"-ip.bind={self.address}", f"-port={self.port}", f"-port.grpc={dev.free_port()}", "-port.iceberg=0",
            f"-filer=127.0.0.1:{ports['filer.port']}.{ports['filer.port.grpc']}", "-localSocket=s3.sock", "-config=identities",
            *(("-cert.file=certificate", "-key.file=tls-key") if self.tls else ()), "-domainName=s3.localhost"]
