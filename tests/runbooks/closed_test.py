#!/usr/bin/env python3
"""Every way to make a file system on a packaged host, with no options, against a stranger behind a router, an ordinary user of
a client, and Linux. It prints the table. The chart's row is in tests/kubernetes/three_nodes_test.py.

usage: closed_test.py BUILD_DIRECTORY OPENEFS_BINARY [Ipv4|Ipv6]
"""

import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

import boto3

import kit
from kit import lab, wait_for
from manual_commands_test import ManualCase

import browser  # kit has put their folder on the path
import nfs
import nfs_client
import terraform_test
import tools

LAN6 = "fd00:88::"
# Public, and private in another network.
STRANGERS = {4: ("203.0.113.7", "10.99.0.7"), 6: ("2001:db8:bad::7", "fd00:99::7")}
EFS_OPTIONS = "nfsvers=4.1,rsize=1048576,wsize=1048576,hard,timeo=600,retrans=2,noresvport"
GUEST_IPV6 = f'modprobe -d "$MODULES" ipv6; ip address add {LAN6}100/64 dev vec0 nodad'
TERRAFORM = """
terraform {
  required_providers { aws = { source = "hashicorp/aws" } }
}
provider "aws" {
  skip_metadata_api_check = true
  skip_region_validation  = true
}
data "aws_subnet" "only" {}
resource "aws_efs_file_system" "this" {}
resource "aws_efs_mount_target" "this" {
  file_system_id = aws_efs_file_system.this.id
  subnet_id      = data.aws_subnet.only.id
}
output "id" { value = aws_efs_file_system.this.id }
"""


class Unprivileged(nfs.Client):
    privileged = False


def is_admitted(client_class, address, source=""):
    """A timeout is no refusal, and fails the test."""
    try:
        with client_class(address, 2049, source) as client:
            return client.look() == nfs.OK
    except ConnectionResetError:
        return False
    except AssertionError as refusal:
        assert refusal.args in ((nfs_client.ACCESS,), (1,)), refusal
        return False


class Ipv4(ManualCase):
    family, options = 4, f"--subnet az-a={lab.NET}.1.0/24"

    def ip(self, net, *commands):
        for command in commands:
            lab.run("ip", "-n", net, *command.split())

    def add_router(self):
        self.far = self.lab.net + "-far"
        lab.run("ip", "netns", "add", self.far)
        self.addCleanup(lab.run, "ip", "netns", "delete", self.far)
        lab.run(*self.lab.outside("sysctl", "-w", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1"))
        everyone = STRANGERS[4] + STRANGERS[6]
        self.ip(self.lab.net, f"address add {LAN6}1/64 dev br0 nodad", f"link add far type veth peer name eth0 netns {self.far}",
                "link set far up", "address add fe80::1/64 dev far nodad")
        self.ip(self.far, "link set lo up", "link set eth0 up", *(f"address add {each} dev eth0" + " nodad" * (":" in each) for each in everyone),
                f"route add default via {lab.NET}.0.1 dev eth0 onlink", "-6 route add default via fe80::1 dev eth0")
        self.ip(self.lab.net, *(f"route add {each} dev far" for each in everyone))
        self.ip(self.host.net, f"address add {LAN6}11/64 dev eth0 nodad", f"route add default via {lab.NET}.0.1", f"-6 route add default via {LAN6}1")

    def openefs(self, command):
        return self.paste(self.host, "openefs " + command)

    def ids(self):
        return {each["FileSystemId"] for each in json.loads(self.openefs("fs list --json"))}

    def made_by(self, make):
        before = self.ids()
        make()
        made, = wait_for(lambda: self.ids() - before, "a new file system")
        return made

    def connect_to_api(self, console):
        self.directory = self.enterContext(tempfile.TemporaryDirectory())
        ca = pathlib.Path(self.directory, "ca.pem")
        ca.write_text(self.host.run("openefs", "fs", "ca").stdout)
        key = dict(re.findall(r"(AWS_\w*KEY\w*)=(\S+)", self.openefs("access create admin")))
        self.key, self.console = (key["AWS_ACCESS_KEY_ID"], key["AWS_SECRET_ACCESS_KEY"]), console
        self.aws = {**key, "AWS_CA_BUNDLE": str(ca), "AWS_ENDPOINT_URL": console.removesuffix("/console/"), "AWS_DEFAULT_REGION": "us-east-1",
                    "no_proxy": "*", "NO_PROXY": "*"}
        os.environ.update(self.aws)

    def by_api(self):
        efs, ec2 = (boto3.client(service, endpoint_url=self.aws["AWS_ENDPOINT_URL"], aws_access_key_id=self.key[0],
                                 aws_secret_access_key=self.key[1], verify=self.aws["AWS_CA_BUNDLE"]) for service in ("efs", "ec2"))
        fs = efs.create_file_system()["FileSystemId"]
        wait_for(lambda: efs.describe_file_systems(FileSystemId=fs)["FileSystems"][0]["LifeCycleState"] == "available", fs)
        efs.create_mount_target(FileSystemId=fs, SubnetId=ec2.describe_subnets()["Subnets"][0]["SubnetId"])

    def by_terraform(self):
        pathlib.Path(self.directory, "main.tf").write_text(TERRAFORM)
        for words in ("init", *terraform_test.plugin_options()), ("apply", "-auto-approve"):
            lab.run("terraform", *words, "-input=false", cwd=self.directory, env={**os.environ, "CHECKPOINT_DISABLE": "1"}, timeout=600)

    def by_console(self):
        page = browser.BrowserTest()
        with browser.start_browser(self.directory) as page.browser:
            page.browser.execute_cdp_cmd("Security.setIgnoreCertificateErrors", {"ignore": True})
            page.browser.get(self.console)
            page.sign_in(self.key)
            page.press("Create file system")
            page.see("Name", "dialog")
            page.type("clicked")
            page.submit()
            page.see("mount -t", ".zone-line")

    def by_restore(self):
        self.openefs("backup set-store /mnt/backup --recovery-key key")
        self.openefs("backup create web")
        self.openefs("backup restore " + json.loads(self.openefs("backup list web --json"))[0]["RecoveryPointArn"])

    def printed_mount(self, fs):
        """A replica has no mount target at first."""
        if not json.loads(self.openefs(f"mount-target list {fs} --json")):
            self.openefs("mount-target create " + fs)
        return wait_for(lambda: re.search("mount -t .*", self.openefs("fs describe " + fs)), "a mount command")[0]

    def test_the_table(self):
        self.host = self.boot("disk1", "backup")
        self.add_router()
        said = self.openefs("cluster init --az az-a --hosts 1 --disk /mnt/disk1 " + self.options)
        self.connect_to_api(re.search(r"https://\S+/console/", said)[0])
        ways = {"command line": lambda: self.openefs("fs create web"), "console": self.by_console, "API": self.by_api,
                "Terraform": self.by_terraform, "restore": self.by_restore, "copy": lambda: self.openefs("fs create copy --from web"),
                "replica": lambda: self.openefs("replication create web")}
        mounts = {"init": re.search("mount -t .*", said)[0]} | {way: self.printed_mount(self.made_by(make)) for way, make in ways.items()}

        table, script = {}, [GUEST_IPV6]
        for way, line in mounts.items():
            address, place = re.search(r" '?\[?([\w.:]+?)\]?:/'? (\S+)", line).groups()
            self.assertEqual(":" in address, self.family == 6, line)
            with kit.inside(self.far):
                strangers = any(is_admitted(nfs.Client, address, source) for source in STRANGERS[self.family])
            table[way] = [strangers, is_admitted(Unprivileged, address)]
            script += [line, f"ls {place}" if way == "replica" else f"echo {way} >{place}/linux", f"umount {place}"]
            if way in ("API", "Terraform"):
                script += [f"mount -t nfs4 -o {EFS_OPTIONS} {line.split()[-2]} {place}", f"grep {way} {place}/linux", f"umount {place}"]
        self.on_client(*script)
        print(f"\nIPv{self.family:<11} stranger  ordinary user  Linux", file=sys.stderr)
        for way, row in table.items():
            stranger, user = ("admitted" if each else "refused" for each in row)
            print(f"{way:14} {stranger:9} {user:14} mounted", file=sys.stderr)
        self.assertEqual(table, {way: [False, way in ("API", "Terraform")] for way in mounts})

        # The strangers do reach the host.
        self.openefs("cluster set --client-networks " + ",".join(STRANGERS[self.family]))
        address = re.search(r" '?\[?([\w.:]+?)\]?:/", mounts["command line"])[1]
        with kit.inside(self.far):
            wait_for(lambda: all(is_admitted(nfs.Client, address, source) for source in STRANGERS[self.family]), "named networks are admitted")


class Ipv6(Ipv4):
    family, options = 6, f"--address {LAN6}11 --subnet az-a={LAN6}1:100/120"


if __name__ == "__main__":
    pinned = tools.directory_of("terraform")
    assert pinned or shutil.which("terraform"), "install terraform, or micromamba"
    if pinned:
        os.environ["PATH"] = pinned + "/bin" + os.pathsep + os.environ["PATH"]
        terraform_test.PLUGIN_ROOTS = [pinned + "/plugins"]
    kit.main()
