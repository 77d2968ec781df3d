"""From the chart and image of release 0.2.0 to today's. The script `chart` runs it."""

import functools
import os
import sys
import unittest

from control_plane import KUBE, ROOT, run, wait_for
from manual_case import UPGRADE, ManualCase, cloud
from simulated_nodes import unpack_image

sys.path.append(str(ROOT / "tests/releases"))
from build_release import build_release  # noqa: E402


@functools.cache
def released_chart():
    """Its image is released/openefs."""
    program = build_release("373c7fd2")
    build, tree = program.parents[1], program.parents[3]
    run("cmake", "--build", build, "--target", "openefs_package_files", "-j", str(len(os.sched_getaffinity(0))))
    archive = run(tree / "deploy/package/pack", build, KUBE / "released", "image").stdout.split()[-1]
    root = KUBE / "released/root"
    cloud().images[unpack_image(archive, root).replace("localhost/", "released/")] = root
    return str(tree / "deploy/helm/openefs")


class Upgrade(ManualCase):
    def install_release(self, **values):
        self.write_values(**values)
        del self.values["nodesArePermanent"]
        self.write_values()
        self.chart = released_chart()
        self.paste("On the nodes' own disks", names={"localhost/": "released/", "deploy/helm/openefs": self.chart})
        self.start_writer()

    def upgrade_with_hold(self):
        notes = self.paste("Drains and upgrades", 1, {"--reset-then-reuse-values": "--reset-then-reuse-values --set holdUpgrade=true"})
        wait_for(lambda: "in effect. Because of the chart's value `holdUpgrade`" in str(self.status()), "only the hold is left")
        self.check_writer("upgraded, and held")
        return notes

    def finalize(self):
        wait_for(lambda: {group.get("rules", 0) > 29 for group in self.status().get("groups", [])} == {True}, "the upgrade is finalized")
        self.await_status("which deletes all copies")
        self.check("the upgrade is finalized")

    def test_three_pods(self):
        self.install_release()
        self.assertIn("nodesArePermanent", self.upgrade_with_hold())
        self.terminal.type("helm rollback openefs -n openefs --wait")
        self.check("rolled back")
        self.upgrade_with_hold()
        self.paste("Drains and upgrades", 2)
        self.finalize()

    def test_one_pod(self):
        self.install_release(nodes=[])
        self.assert_refused("--set image.tag=0.2.0", "`disks` lacks /mnt/disk")
        self.terminal.type(f"helm upgrade openefs {self.chart} -n openefs --reuse-values --set image.repository=localhost/openefs")
        self.check("the released chart runs today's image")
        self.terminal.type(UPGRADE + "--reuse-values")
        self.check("today's chart takes the released defaults")
        self.finalize()


if __name__ == "__main__":
    unittest.main()
