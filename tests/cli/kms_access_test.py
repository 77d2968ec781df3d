#!/usr/bin/env python3
"""Which identity signs requests to an external KMS, compared with botocore, and what a key policy stops.

usage: kms_access_test.py OPENEFS_BINARY
"""

import contextlib
import os
import pathlib
import re
import tempfile
import unittest
import unittest.mock

import dev
import nfs
from aws_mock import AwsMock

try:
    import botocore.exceptions
    import botocore.session
except ImportError:
    dev.skip("python3-boto3 is not installed")

KEYS = "aws_access_key_id = FILE\naws_secret_access_key = s\n"
DEFAULT = "[default]\n" + KEYS
VARIABLES = {"AWS_ACCESS_KEY_ID": "ENV", "AWS_SECRET_ACCESS_KEY": "s"}
FILE, ROLE = ("FILE", None), ("ROLE", "role")

# The access key and token that sign, or a part of the error; and the arguments of `host`.
AS_BOTOCORE = [
    (ROLE, {}),
    (ROLE, dict(config="[profile web]\nregion = us-east-1\n", profile="web")),
    (("ENV", None), dict(credentials=DEFAULT, **VARIABLES)),
    (("ENV", "t"), dict(AWS_SECURITY_TOKEN="t", **VARIABLES)),
    (FILE, dict(credentials=DEFAULT, profile="default", **VARIABLES)),
    (FILE, dict(credentials="[default]\n" + KEYS.upper())),
    (FILE, dict(credentials="; ours\n[default] # comment\n" + KEYS)),
    (FILE, dict(credentials=DEFAULT.replace("\n", "\r\n").replace(" =", ":"))),
    (FILE, dict(credentials="[DEFAULT]\n" + KEYS + "[web]\n", AWS_DEFAULT_PROFILE="web")),
    (FILE, dict(credentials=DEFAULT, config=DEFAULT.replace("FILE", "CONFIG"))),
    (FILE, dict(credentials=DEFAULT, AWS_SHARED_CREDENTIALS_FILE="~/.aws/credentials")),
    (FILE, dict(config='[profile "a b"]\ns3 =\n  aws_access_key_id = NESTED\n' + KEYS, AWS_PROFILE="a b")),
    (("FILE", "t=="), dict(credentials=DEFAULT + "aws_security_token=t==")),
    ("profile wbe was not found", dict(credentials=DEFAULT, profile="wbe")),
    ("profile wbe was not found", dict(AWS_PROFILE="wbe")),
    ("has no aws_secret_access_key", dict(credentials="[default]\naws_access_key_id = FILE\n")),
    ("has no AWS_SECRET_ACCESS_KEY", dict(credentials=DEFAULT, AWS_ACCESS_KEY_ID="ENV")),
    ("several lines", dict(credentials=DEFAULT.replace("aws_secret", "  aws_secret"))),
    ("credentials:1: expected a section header", dict(credentials=KEYS)),
    ("credentials:2: expected KEY = VALUE", dict(credentials="[default]\r\nTOPSECRET\r\n")),
    ("credentials:4: duplicate section", dict(credentials=DEFAULT + DEFAULT)),
    ("config:4: duplicate key", dict(config=DEFAULT + KEYS)),
    ("AWS_EC2_METADATA_DISABLED", dict(AWS_EC2_METADATA_DISABLED="True")),
]
UNLIKE_BOTOCORE = [
    (FILE, dict(credentials="\ufeff" + DEFAULT)),
    ("has no aws_access_key_id", dict(credentials=DEFAULT.replace("key_id", "keyid"))),
    ("has no AWS_ACCESS_KEY_ID", dict(AWS_SECRET_ACCESS_KEY="s")),
    ("sets role_arn", dict(config="[default]\nrole_arn = arn:aws:iam::111122223333:role/files\n")),
    ("sets credential_process", dict(credentials="[default]\ncredential_process = false\n")),
    ("AWS_ROLE_ARN is not", dict(AWS_WEB_IDENTITY_TOKEN_FILE="token")),
]


def signer_of_botocore(profile):
    try:
        found = botocore.session.Session(profile=profile).get_credentials()
    except botocore.exceptions.BotoCoreError:
        return None
    return found and (found.access_key, found.token)


class KmsAccessTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.aws = cls.enterClassContext(AwsMock())
        cls.files = cls.enterClassContext(cls.host(credentials=DEFAULT, key="alias/files"))
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)

    @classmethod
    @contextlib.contextmanager
    def host(cls, credentials=None, config=None, profile="", key="alias/whoami", **variables):
        """An environment with these files in ~/.aws, whose only KMS and metadata service are the mock."""
        with tempfile.TemporaryDirectory() as home:
            files = pathlib.Path(home, ".aws")
            files.mkdir()
            for name, text in ("credentials", credentials), ("config", config):
                if text is not None:
                    (files / name).write_bytes(text.encode())
            environment = {name: value for name, value in os.environ.items()
                           if not name.startswith("AWS_") and not name.lower().endswith("_proxy")}
            environment.update(
                variables, HOME=home, BOTO_CONFIG=os.devnull, AWS_EC2_METADATA_SERVICE_ENDPOINT=cls.aws.url + "/",
                OPENEFS_KMS=f"endpoint={cls.aws.url},region=us-east-1,key={key},profile={profile},check_seconds=1")
            with unittest.mock.patch.dict(os.environ, environment, clear=True):
                yield files

    def test_credentials(self):
        for expected, setup in AS_BOTOCORE + UNLIKE_BOTOCORE:
            with self.subTest(**setup), self.host(**setup):
                signer = None if isinstance(expected, str) else expected
                if (expected, setup) in AS_BOTOCORE:
                    self.assertEqual(signer_of_botocore(setup.get("profile")), signer, "botocore")
                self.aws.signers, self.aws.metadata_requests = [], 0
                said = self.dev.run("fs", "create", "refused").stderr
                self.assertEqual(self.aws.signers, [signer] if signer else [], said)
                self.assertEqual(self.aws.metadata_requests > 0, signer == ROLE)
                self.assertEqual("control.kms_uses_machine_role" in said, signer == ROLE)
                self.assertNotIn("TOPSECRET", said)
                if not signer:
                    self.assertIn(expected, said)

    def test_web_identity(self):
        with tempfile.NamedTemporaryFile("w") as token:
            print("a token", file=token, flush=True)
            with self.host(AWS_WEB_IDENTITY_TOKEN_FILE=token.name, AWS_ROLE_ARN="arn:aws:iam::111122223333:role/files",
                           AWS_ENDPOINT_URL_STS=self.aws.url):
                self.aws.signers, self.aws.metadata_requests = [], 0
                self.dev.run("fs", "create", "refused")
                self.assertEqual((self.aws.signers, self.aws.metadata_requests), ([("WEB", "a token")], 0))
                self.aws.signers = []
                self.dev.run("backup", "attach", "s3://whoami", "--endpoint", self.aws.url, "--machine-role",
                             "--recovery-key", os.path.join(self.dev.directory, "data.recovery-key"))
                self.assertEqual((set(self.aws.signers), self.aws.metadata_requests), ({("WEB", "a token")}, 0))

    def test_a_key_that_is_briefly_not_found_gives_no_errors(self):
        file_system, client = self.mount_new("d")
        self.aws.not_found = {file_system}
        self.addCleanup(self.aws.not_found.clear)
        self.assertEqual(dev.wait(client.look), nfs.DELAY)
        self.aws.not_found.clear()
        dev.wait(lambda: client.look() == nfs.OK)

    def mount_new(self, name):
        done = self.dev.run("fs", "create", name)
        self.assertEqual(done.returncode, 0, done.stderr)
        client = self.enterContext(nfs.Client(re.search(r"(127[.\d]+):", done.stdout)[1], self.dev.nfs_port))
        dev.wait(lambda: client.look() == nfs.OK)
        return done.stdout.split()[0], client

    def checked_meanwhile(self, file_system):
        """The file systems that the KMS is asked about during one whole check period."""
        self.aws.checked = []
        dev.wait(lambda: self.aws.checked.count(file_system) >= 2)
        return self.aws.checked

    def test_permission_is_per_file_system(self):
        clients = dict(self.mount_new(name) for name in "ab")
        low, high = sorted(clients)
        for denied, allowed in (high, low), (low, high):
            self.aws.denied = {denied}
            dev.wait(lambda: clients[denied].look() == nfs.DELAY)
            self.checked_meanwhile(allowed)
            self.assertEqual((clients[denied].look(), clients[allowed].look()), (nfs.DELAY, nfs.OK))

        efs = self.dev.client("efs")
        for target in efs.describe_mount_targets(FileSystemId=low)["MountTargets"]:
            efs.delete_mount_target(MountTargetId=target["MountTargetId"])
        dev.wait(lambda: not efs.describe_mount_targets(FileSystemId=low)["MountTargets"])
        efs.delete_file_system(FileSystemId=low)
        dev.wait(lambda: low not in self.checked_meanwhile(high))
        self.assertEqual(clients[high].look(), nfs.OK)

    def test_vanished_keys_are_not_replaced_by_the_role(self):
        _, client = self.mount_new("c")
        self.aws.metadata_requests = 0
        self.addCleanup((self.files / "credentials").write_text, DEFAULT)
        (self.files / "credentials").unlink()
        log = pathlib.Path(self.dev.directory, "log")
        dev.wait(lambda: self.aws.metadata_requests or "no credentials for the KMS" in log.read_text())
        self.assertEqual((self.aws.metadata_requests, client.look()), (0, nfs.OK))


if __name__ == "__main__":
    dev.run_tests()
