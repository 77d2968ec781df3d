#!/usr/bin/env python3
"""Terraform with the provider for AWS before `openefs dev`: apply, a change, a plan without changes, destroy.

usage: terraform_test.py OPENEFS_BINARY
"""

import glob
import json
import os
import shutil
import subprocess
import tempfile
import unittest

import dev
import tools

# The provider polls every few seconds, as it does before AWS.
PATIENCE_S = 300
# Where a provider may have been put by hand; otherwise `terraform init` looks where it always does.
PLUGIN_ROOTS = ["~/.terraform.d/plugins", "/usr/local/share/terraform/plugins", "/usr/share/terraform/plugins", "/opt/*"]


def plugin_options():
    for root in PLUGIN_ROOTS:
        for found in glob.glob(os.path.expanduser(root) + "/*/hashicorp/aws"):
            return ["-plugin-dir=" + os.path.abspath(found + "/../../..")]
    return []


class TerraformTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.directory = tempfile.mkdtemp(prefix="openefs-terraform-")
        shutil.copy(os.path.join(os.path.dirname(os.path.abspath(__file__)), "terraform", "main.tf"), cls.directory)

    @classmethod
    def tearDownClass(cls):
        cls.dev.stop()
        shutil.rmtree(cls.directory, ignore_errors=True)

    def terraform(self, *arguments):
        environment = {**os.environ, **self.dev.environment, "TF_IN_AUTOMATION": "1", "CHECKPOINT_DISABLE": "1",
                       "TF_VAR_revision": "2", "TF_VAR_endpoint": self.dev.environment["AWS_ENDPOINT_URL"]}
        return subprocess.run(["terraform", *arguments, "-no-color"], cwd=self.directory, env=environment,
                              capture_output=True, text=True, timeout=PATIENCE_S)

    def test_apply_plan_destroy(self):
        ready = self.terraform("init", "-input=false", *plugin_options())
        self.assertEqual(ready.returncode, 0, ready.stdout + ready.stderr)
        applied = self.terraform("apply", "-auto-approve", "-input=false", "-var=revision=1")
        self.assertEqual(applied.returncode, 0, applied.stdout + applied.stderr)
        addresses = json.loads(self.terraform("output", "-json", "addresses").stdout)
        self.assertEqual(len(addresses), 3)
        for address in addresses:
            self.assertEqual(dev.nfs_null(address, self.dev.nfs_port), 0)
        changed = self.terraform("apply", "-auto-approve", "-input=false")
        self.assertIn("0 added, 5 changed, 0 destroyed", changed.stdout, changed.stderr)
        # 0: nothing to change, 2: something.
        planned = self.terraform("plan", "-detailed-exitcode", "-input=false")
        self.assertEqual(planned.returncode, 0, planned.stdout + planned.stderr)
        destroyed = self.terraform("destroy", "-auto-approve", "-input=false")
        self.assertEqual(destroyed.returncode, 0, destroyed.stdout + destroyed.stderr)
        self.assertEqual(len(self.dev.client("efs").describe_file_systems()["FileSystems"]), 1)


if __name__ == "__main__":
    if pinned := tools.directory_of("terraform"):
        os.environ["PATH"] = pinned + "/bin" + os.pathsep + os.environ["PATH"]
        PLUGIN_ROOTS = [glob.escape(pinned) + "/plugins"]
    elif shutil.which("terraform") is None:
        dev.skip("install terraform, or micromamba to have it installed from conda-forge")
    dev.run_tests()
