#!/usr/bin/env python3
"""An ordinary user of an admitted host cannot claim another's uid, and status explains each refused mount.

usage: source_ports_test.py OPENEFS_BINARY
"""

import json
import os
import pathlib
import re
import shlex
import ssl
import subprocess
import tempfile
import unittest

import dev
import launcher
import nfs
import nfs_client
from copy_access_test import ALLOW, ANN, BOB, Cluster, deny
from nfs import UserClient
from nfs_client import ACCESS, OK, PUTROOTFH, u32
from waiting import wait_for

ROOT = pathlib.Path(__file__).resolve().parents[2]
EVERYBODY, ONLY_ROOT = {"root", "user"}, {"root"}


def mounts(kind, address, port, source=ANN):
    """Whether a new client gets a session and the root."""
    def attempt():
        try:
            with kind(address, port, source) as client:
                status = client.look()
        except ConnectionError:  # the front-end has not heard of the address yet
            return None
        except AssertionError as refusal:
            status, = refusal.args
        assert status in (OK, ACCESS, nfs.DELAY), status
        return None if status == nfs.DELAY else [status == OK]
    return dev.wait(attempt)[0]


def admitted_at(address, port):
    return {who for who, kind in (("root", nfs.Client), ("user", UserClient)) if mounts(kind, address, port)}


class PortsCluster(Cluster):
    def __init__(self, region):
        super().__init__(region)
        self.backup = self.client("backup")

    def admitted(self, fs):
        return admitted_at(self.address_of(fs), self.nfs_port)

    def made_as_in_efs(self):
        fs = self.efs.create_file_system()["FileSystemId"]
        dev.wait(lambda: self.efs.describe_file_systems(FileSystemId=fs)["FileSystems"][0]["LifeCycleState"] == "available")
        self.address_of(fs)
        return fs

    def restore_as_in_aws(self, point):
        backup = self.backup
        arn = f"arn:aws:backup:us-east-1:000000000000:recovery-point:{point}"
        job = backup.start_restore_job(RecoveryPointArn=arn, Metadata={"newFileSystem": "true"})["RestoreJobId"]
        dev.wait(lambda: backup.describe_restore_job(RestoreJobId=job)["Status"] == "COMPLETED")
        return backup.describe_restore_job(RestoreJobId=job)["CreatedResourceArn"].split("/")[-1]

    def findings(self, text):
        return [each for each in json.loads(self.run("cluster", "status", "--json").stdout)["findings"] if text in each["text"]]

    def refusal(self, fs, client=ANN):
        return dev.wait(lambda: self.findings(f"Client {client} was refused by {fs} "))[0]

    def follow(self, command):
        program, *words = shlex.split(command)
        assert program == "openefs", command
        self.command(*words)

    def mounts_over_tls(self, fs, *options):
        """As amazon-efs-utils does: through stunnel, which connects from any port."""
        key, certificate = (os.path.join(self.directory, name) for name in ("client-key", "client-certificate"))
        subprocess.run([ROOT / "tests/guest/tools/efs_certificate.py", key, certificate, "--file-system", fs, *options],
                       env=os.environ | self.environment, check=True)
        context = ssl.create_default_context(cafile=self.ca)
        context.check_hostname = False
        context.load_cert_chain(certificate, key)

        class Stunnel(UserClient):
            def connect(self):
                self.use(context.wrap_socket(nfs_client.connect_unprivileged(self.server, self.timeout_s, self.source)))
        return mounts(Stunnel, self.address_of(fs), self.nfs_port)


class SourcePorts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ["no_proxy"] = "127.0.0.1"
        cls.east = PortsCluster("eu-east-1")
        cls.addClassCleanup(cls.east.stop)

    def soon(self, look, expected):
        wait_for(lambda: look() == expected, f"the answer is {expected}", 30)

    def test_a_new_file_system_refuses_users_and_status_says_how_to_admit_them(self):
        east = self.east
        said = east.command("fs", "create")
        fs = said.split()[0]
        self.assertIn("mount -t nfs4", said)
        self.assertNotIn("noresvport", said)
        self.assertEqual(east.admitted(fs), ONLY_ROOT)
        self.assertEqual(east.json("fs", "describe", fs)["SourcePorts"], "privileged")
        refusal = east.refusal(fs)
        self.assertEqual(refusal["verdict"], "healthy")
        self.assertNotIn("--source-ports", east.json("cluster", "status")["next_command"])
        self.assertRegex(refusal["text"], r"source port \d{4,} is not privileged")
        self.assertRegex(pathlib.Path(east.log.name).read_text(),
                         rf"server.mount_refused .*client={ANN} port=\d+ file_system={fs} .*{refusal['command']}")
        east.follow(refusal["command"])
        self.soon(lambda: east.admitted(fs), EVERYBODY)
        self.soon(lambda: east.findings("refused by " + fs), [])
        self.assertNotIn("SourcePorts", east.json("fs", "describe", fs))

    def test_a_file_system_of_the_efs_api_is_as_in_efs_until_it_is_closed(self):
        east = self.east
        fs = east.made_as_in_efs()
        address = east.address_of(fs)
        self.assertEqual(east.admitted(fs), EVERYBODY)
        self.assertEqual(east.findings("can claim any uid"), [])
        advice = re.search(r"^ports .*can claim any uid.*`(.*)`", east.command("fs", "describe", fs), re.M)[1]
        with UserClient(address, east.nfs_port, ANN) as user, nfs.Client(address, east.nfs_port, ANN) as root:
            self.assertEqual(user.write(b"file", b"data"), OK)
            east.follow(advice)
            self.soon(user.look, ACCESS)
            self.assertEqual(root.read(b"file", 4), b"data")
            east.command("fs", "update", fs, "--source-ports", "any")
            self.soon(user.look, OK)

    def test_a_user_gets_nothing_through_the_session_of_root_or_nfs_4_0(self):
        east = self.east
        address = east.address_of(east.filled())
        with nfs.Client(address, east.nfs_port, ANN) as root, UserClient.__new__(UserClient) as user:
            handle = nfs_client.Reader(root.call(PUTROOTFH, nfs_client.GETFH)[1][60:]).opaque()
            self.assertEqual(root.call(nfs_client.putfh(handle))[0], OK)
            user.server, user.source, user.session, user.sequence = root.server, ANN, root.session, root.sequence
            self.assertEqual(user.compound(u32(41) + root.session + u32(7, 0))[0], ACCESS)  # BIND_CONN_TO_SESSION
            self.assertEqual(user.look(), ACCESS)
            self.assertEqual(user.call(nfs_client.putfh(handle))[0], ACCESS)
            user.minor_version = 0
            self.assertEqual(user.compound(PUTROOTFH)[0], ACCESS)
            self.assertEqual(user.compound(nfs_client.putfh(handle))[0], ACCESS)

    def test_only_a_signature_replaces_the_port(self):
        east = self.east
        fs = east.filled()
        point = east.command("access-point", "create", fs, "--user", "1001,1001").strip()
        self.assertTrue(east.mounts_over_tls(fs, "--iam"))
        self.assertTrue(east.mounts_over_tls(fs, "--iam", "--access-point", point))
        self.assertFalse(east.mounts_over_tls(fs))
        self.assertFalse(east.mounts_over_tls(fs, "--access-point", point))
        own = re.search(r"(\S+):/ ", east.command("mount-target", "create", fs, "--access-point", point))[1]
        self.assertEqual(admitted_at(own, east.nfs_port), ONLY_ROOT)

    def test_the_command_line_closes_its_copies_of_an_open_source(self):
        east = self.east
        source = east.json("fs", "create", "--source-ports", "any")["FileSystemId"]
        self.assertEqual(east.admitted(source), EVERYBODY)
        point = east.back_up(source)
        replica = east.replicate(source)
        for copy in east.json("fs", "create", "--from", source)["FileSystemId"], east.restore(point):
            self.assertEqual(east.admitted(copy), ONLY_ROOT)
        self.assertEqual(east.json("fs", "describe", replica)["SourcePorts"], "privileged")
        self.assertEqual(east.admitted(east.restore_as_in_aws(point)), EVERYBODY)

        # A drill in which nobody mounts the replica leaves the source's clients alone.
        east.command("replication", "delete", source)
        east.command("replication", "protection", source, "off")
        east.replicate(replica, "--to", source)
        self.assertEqual(east.admitted(source), EVERYBODY)
        self.assertEqual(east.admitted(replica), ONLY_ROOT)
        east.command("replication", "delete", replica)

    def test_no_copy_by_the_aws_apis_is_more_open_than_its_source(self):
        east, west = self.east, PortsCluster("eu-west-1")
        self.addCleanup(west.stop)
        east.add_peer(west)
        west.add_peer(east)
        source = east.filled()
        point = east.back_up(source)
        replica = east.efs.create_replication_configuration(
            SourceFileSystemId=source, Destinations=[{"Region": west.region}])["Destinations"][0]["FileSystemId"]
        self.soon(lambda: east.destination(source)["Status"], "ENABLED")
        self.assertEqual(west.admitted(replica), ONLY_ROOT)
        opened = east.json("fs", "create", "--from", source, "--source-ports", "any")["FileSystemId"]
        self.assertEqual(east.admitted(opened), EVERYBODY)

        east.command("fs", "update", source, "--source-ports", "any")
        west.command("replication", "sync", source)
        self.soon(lambda: west.admitted(replica), EVERYBODY)
        east.command("replication", "delete", source)
        store, = pathlib.Path(east.directory, "data.backups").iterdir()
        west.command("backup", "attach", store, "--recovery-key", pathlib.Path(east.directory, "data.recovery-key"))
        for site in east, west:
            self.assertEqual(site.admitted(site.restore_as_in_aws(point)), ONLY_ROOT)

    def test_status_explains_refusals_by_network_and_by_a_source(self):
        east = self.east
        source = east.filled("--allow", ANN)
        with self.assertRaises(ConnectionError):
            nfs.Client(east.address_of(source), east.nfs_port, BOB)
        self.assertIn("security group", east.refusal(source, BOB)["text"])

        copy = east.restore(east.back_up(source))
        self.assertEqual(east.readers(copy), {ANN})
        east.follow(east.refusal(copy, BOB)["command"])
        self.soon(lambda: [mounts(nfs.Client, east.address_of(copy), east.nfs_port, each) for each in (ANN, BOB)], [True, True])

    def test_status_explains_a_refusal_by_policy(self):
        east = self.east
        fs = east.filled()
        east.efs.put_file_system_policy(FileSystemId=fs, Policy=deny("ClientMount", Sid="Nobody"))
        self.soon(lambda: east.admitted(fs), set())
        refusal = dev.wait(lambda: [each for each in [east.refusal(fs)] if "Nobody" in each["text"]])[0]
        pathlib.Path(east.directory, "policy.json").write_text(json.dumps({"Statement": ALLOW}))
        subprocess.run(f"/usr/bin/{refusal['command']} --endpoint-url $AWS_ENDPOINT_URL", shell=True, check=True, cwd=east.directory,
                       env=os.environ | east.environment, stdout=subprocess.DEVNULL)
        self.soon(lambda: east.admitted(fs), ONLY_ROOT)

    def test_the_first_file_system_of_dev_takes_any_port(self):
        self.assertEqual(admitted_at("127.0.0.1", self.east.nfs_port), EVERYBODY)

    def test_the_first_file_system_of_a_cluster_refuses_users(self):
        host = launcher.Host(launcher.free_net(), 1, self.enterContext(tempfile.TemporaryDirectory()), dev.OPENEFS)
        self.addCleanup(host.stop)
        code, said, errors = host.set_up("init", "--hosts", "1", *host.options("az-a"))
        self.assertEqual(code, 0, errors)
        self.assertIn("mount -t nfs4", said)
        self.assertNotIn("noresvport", said)
        self.assertEqual(admitted_at(host.address, launcher.NFS_PORT), ONLY_ROOT)


if __name__ == "__main__":
    if os.geteuid() != 0:
        dev.skip("only root can bind a privileged port")
    dev.run_tests()
