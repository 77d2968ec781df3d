"""The chart in a cluster whose nodes, pods and Services have only IPv6. The script `chart` runs it."""

import unittest

import three_nodes_test
from control_plane import checked, wait_for
from simulated_nodes import Nodes
from three_nodes_test import PODS, Volume


class Ipv6Only(three_nodes_test.ChartCase):
    def test_three_zones_serve_a_volume(self):
        nodes = [{"name": name} for name in NODES.names]
        self.assertIn("not configured on this cluster", self.release.apply(nodes=nodes, check=False).stdout)
        wait_for(lambda: self.release.pods("storage") and NODES.pod(PODS[0]) and "agent" in NODES.pod(PODS[0]).processes, "a pod has begun")
        self.release.helm("uninstall", "openefs")
        self.release.apply(nodes=nodes, ipFamily="IPv6")
        self.await_healthy()
        volume = Volume(self.release, NODES)
        volume.check(*PODS)
        checked("three zones serve a volume")
        volume.check_closed(NODES)
        NODES.cut_power(PODS[0])
        volume.check(*PODS[1:])
        checked("two go on")


if __name__ == "__main__":
    NODES = three_nodes_test.NODES = Nodes("node-a", "node-b", "node-c")
    unittest.main()
