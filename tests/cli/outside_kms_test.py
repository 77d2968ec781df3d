#!/usr/bin/env python3
"""A cluster whose file systems get their keys from the KMS of another one: two `openefs dev`, clients of NFS, and keys
that are disabled, brought back and scheduled for deletion, and a KMS that goes and comes.

usage: outside_kms_test.py OPENEFS_BINARY
"""

import os
import re
import unittest
import unittest.mock

import dev
import nfs
from aws_mock import AwsMock

try:
    from botocore.exceptions import ClientError
except ImportError:
    dev.skip("python3-boto3 is not installed")

DATA = os.urandom(100_000)  # more than lies in the metadata


class OutsideKmsTest(unittest.TestCase):
    def setUp(self):
        metadata_service = self.enterContext(AwsMock()).url
        self.enterContext(unittest.mock.patch.dict(os.environ, AWS_EC2_METADATA_SERVICE_ENDPOINT=metadata_service))
        self.other = dev.Dev(OPENEFS_KMS="")
        self.addCleanup(self.other.stop)
        self.kms = self.other.client("kms")
        self.key = self.kms.create_key()["KeyMetadata"]
        self.kms.create_alias(AliasName="alias/files", TargetKeyId=self.key["KeyId"])
        self.endpoint = self.other.environment["AWS_ENDPOINT_URL"]
        credentials = os.path.join(self.other.directory, "credentials")
        with open(credentials, "w") as file:
            file.write("[default]\n" + "".join(f"{name} = {self.other.environment[name.upper()]}\n"
                                               for name in ("aws_access_key_id", "aws_secret_access_key")))
        # For `openefs dev`, and for commands beside it.
        variables = {"OPENEFS_KMS": f"endpoint={self.endpoint},region=us-east-1,key=alias/files,"
                                    f"credentials_file={credentials},check_seconds=1"}
        self.enterContext(unittest.mock.patch.dict(os.environ, variables))
        self.dev = dev.Dev()
        self.addCleanup(self.dev.stop)

    def succeeds(self, *command):
        done = self.dev.run(*command)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def mount(self):
        return nfs.Client(self.address, self.dev.nfs_port)

    def log(self):
        with open(os.path.join(self.dev.directory, "log")) as file:
            return file.read()

    def await_status(self, client, status, *said):
        dev.wait(lambda: client.look() == status)
        for text in said:
            self.assertIn(text, self.log())

    def refused(self, code, call, **arguments):
        with self.assertRaises(ClientError) as caught:
            call(**arguments)
        self.assertEqual(caught.exception.response["Error"]["Code"], code)
        self.assertIn(self.endpoint, caught.exception.response["Error"]["Message"])

    def test_keys_of_another_cluster(self):
        created = self.succeeds("fs", "create", "web")
        self.address = re.search(r"(127\.\d+\.\d+\.\d+):", created).group(1)
        self.assertIn(self.key["Arn"], self.succeeds("fs", "describe", "web"))
        with self.mount() as client:
            self.assertEqual(client.write(b"a", DATA), nfs.OK)
            self.keys_come_and_go(client)
            self.new_data_key(client)
        self.requests()
        self.the_kms_is_away()

    def keys_come_and_go(self, client):
        key = {"KeyId": self.key["KeyId"]}
        self.kms.disable_key(**key)
        self.await_status(client, nfs.DELAY, "control.kms_key_refused", "server.data_waits_for_key", "DisabledException")
        self.kms.enable_key(**key)
        self.await_status(client, nfs.OK, "control.kms_key_is_back", "server.data_is_back")
        self.assertEqual(client.read(b"a", len(DATA)), DATA)
        self.kms.schedule_key_deletion(**key)
        self.await_status(client, nfs.DELAY, "KMSInvalidStateException")
        self.kms.cancel_key_deletion(**key)
        self.kms.enable_key(**key)
        self.await_status(client, nfs.OK)

    def new_data_key(self, client):
        self.succeeds("fs", "update", "web", "--new-data-key")
        dev.wait(lambda: client.write(b"b", DATA) == nfs.OK)  # writes wait while the new key is being opened
        for name in (b"a", b"b"):
            self.assertEqual(client.read(name, len(DATA)), DATA)

    def requests(self):
        """By the API of the cluster whose keys are elsewhere."""
        efs, own = self.dev.client("efs"), self.dev.client("kms")
        for name in (self.key["KeyId"], self.key["Arn"], "alias/files", "alias/aws/elasticfilesystem"):
            made = efs.create_file_system(CreationToken=name[-64:], Encrypted=True, KmsKeyId=name)
            self.assertEqual(made["KmsKeyId"], self.key["Arn"])
        self.refused("BadRequest", efs.create_file_system, CreationToken="a", Encrypted=True, KmsKeyId="alias/nobody")
        with unittest.mock.patch.dict(os.environ, {"OPENEFS_KMS": ""}):
            without = self.dev.run("fs", "create", "a", "--no-mount-targets")
        self.assertEqual(without.returncode, 1)
        self.assertIn(self.endpoint, without.stderr)
        self.refused("UnsupportedOperationException", own.create_key)
        self.refused("UnsupportedOperationException", own.describe_key, KeyId=self.key["KeyId"])
        self.assertEqual(own.list_keys()["Keys"], [])

    def the_kms_is_away(self):
        self.dev.restart(lambda: None)  # so that the front-end has heard of the new data key
        with self.mount() as client:
            dev.wait(lambda: client.write(b"b", DATA) == nfs.OK)
            self.other.end()
            dev.wait(lambda: "control.kms_silent" in self.log())
            self.assertEqual(client.write(b"c", DATA), nfs.OK)
            self.assertEqual(client.read(b"a", len(DATA)), DATA)
        self.refused("ServiceUnavailable", self.dev.client("efs").create_file_system, CreationToken="b")
        self.dev.restart(lambda: None)
        with self.mount() as client:  # the program that could have known the key is gone
            self.assertEqual(client.look(), nfs.DELAY)
            self.other.start()
            self.await_status(client, nfs.OK, "control.kms_answers")
            for name in (b"a", b"b", b"c"):  # the versions of the data key are opened one after the other
                dev.wait(lambda: client.read(name, len(DATA)) != nfs.DELAY)
                self.assertEqual(client.read(name, len(DATA)), DATA)


if __name__ == "__main__":
    dev.run_tests()
