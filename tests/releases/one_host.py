"""What `cluster init --hosts 1` makes on a host with two disks, with the files and ports that it chooses."""

from cluster import NFS_PORT, ROLES, Cluster, id_of, role_of
from shared import FIFTH, FOURTH

DISKS = ("disk1", "disk2")


class OneHost(Cluster):
    networks = {FOURTH: "127.13", FIFTH: "127.15"}
    nodes = ["metadata-1", "datanode-1", "datanode-2", "frontend-1", "control-1"]
    config_directory = "etc"

    def address(self, node):
        return self.network + ".5.1"

    def metrics_address(self, node):
        return f"{self.address(node)}:{9101 + ROLES.index(role_of(node)) + 10 * (id_of(node) - 1)}"

    def config(self, node):
        name = f"datanode-disk{id_of(node)}" if role_of(node) == "datanode" else role_of(node)
        return self.directory / "etc" / f"{name}.yaml"

    def create(self):
        init = ["cluster", "init", "--hosts", 1, "--az", "az-a", "--address", self.server[0], "--nfs-port", NFS_PORT,
                "--config-dir", self.directory / "etc", "--data-dir", self.directory / "data"]
        for disk in DISKS:
            (self.directory / disk).mkdir()
            init += ["--disk", self.directory / disk]
        self.run(*init, "--no-start")
        self.launch(*self.nodes)
        self.run(*init)
        # As a flag of `init`, it would make the front-end add addresses to the loopback interface.
        self.admin("cluster", "add-subnet", f"az-a={self.network}.101.0/24")

    def stores(self):
        return ["etc", "data", *DISKS, *(path.name for path in self.directory.glob("bucket"))]

    def root_key(self):
        return self.directory / "etc" / "root-key"
