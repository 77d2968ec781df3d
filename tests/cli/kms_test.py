#!/usr/bin/env python3
"""KMS by boto3 before `openefs dev`: the life of a key, its errors, and the file systems that it encrypts.

usage: kms_test.py OPENEFS_BINARY
"""

import json
import os
import socket
import subprocess
import tempfile
import unittest
import unittest.mock

import dev
import launcher

try:
    from botocore.exceptions import ClientError
except ImportError:
    dev.skip("python3-boto3 is not installed")

MISSING = "12345678-1234-1234-1234-123456789012"
MANAGED = "alias/aws/elasticfilesystem"


class KmsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.kms = cls.dev.client("kms")
        cls.efs = cls.dev.client("efs")

    @classmethod
    def tearDownClass(cls):
        cls.dev.stop()

    def create(self, **more):
        return self.kms.create_key(**more)["KeyMetadata"]["KeyId"]

    def state(self, key):
        return self.kms.describe_key(KeyId=key)["KeyMetadata"]["KeyState"]

    def refused(self, code, call, **arguments):
        with self.subTest(code, **arguments), self.assertRaises(ClientError) as caught:
            call(**arguments)
        self.assertEqual(caught.exception.response["Error"]["Code"], code, caught.exception)
        self.assertEqual(caught.exception.response["ResponseMetadata"]["HTTPStatusCode"], 400)
        self.assertIn(" ", caught.exception.response["Error"]["Message"])

    def test_life_of_a_key(self):
        made = self.kms.create_key(Description="ours", Tags=[{"TagKey": "team", "TagValue": "a"}])["KeyMetadata"]
        key = made["KeyId"]
        self.assertEqual((made["KeyState"], made["Description"], made["KeyManager"]), ("Enabled", "ours", "CUSTOMER"))
        self.kms.create_alias(AliasName="alias/ours", TargetKeyId=key)
        alias, = self.kms.list_aliases(KeyId=key)["Aliases"]
        for name in (key, made["Arn"], "alias/ours", alias["AliasArn"]):
            self.assertEqual(self.kms.describe_key(KeyId=name)["KeyMetadata"], made)
        context = {"file": "1", "of": "ann"}
        sealed = self.kms.encrypt(KeyId="alias/ours", Plaintext=b"\0secret", EncryptionContext=context)
        self.assertEqual(sealed["KeyId"], made["Arn"])
        opened = self.kms.decrypt(CiphertextBlob=sealed["CiphertextBlob"], EncryptionContext=context)
        self.assertEqual((opened["Plaintext"], opened["KeyId"]), (b"\0secret", made["Arn"]))
        data_key = self.kms.generate_data_key(KeyId=key, KeySpec="AES_256")
        self.assertEqual(len(data_key["Plaintext"]), 32)
        self.assertEqual(self.kms.decrypt(CiphertextBlob=data_key["CiphertextBlob"])["Plaintext"], data_key["Plaintext"])
        self.assertNotIn("Plaintext", self.kms.generate_data_key_without_plaintext(KeyId=key, NumberOfBytes=5))
        self.kms.update_key_description(KeyId=key, Description="theirs")
        self.kms.tag_resource(KeyId=key, Tags=[{"TagKey": "b", "TagValue": ""}])
        self.kms.untag_resource(KeyId=key, TagKeys=["team"])
        self.assertEqual(self.kms.list_resource_tags(KeyId=key)["Tags"], [{"TagKey": "b", "TagValue": ""}])
        policy = json.loads(self.kms.get_key_policy(KeyId=key, PolicyName="default")["Policy"])
        self.assertEqual(policy["Statement"][0]["Action"], "kms:*")
        self.assertFalse(self.kms.get_key_rotation_status(KeyId=key)["KeyRotationEnabled"])
        if "RotateKeyOnDemand" in self.kms.meta.service_model.operation_names:  # of 2024
            self.kms.rotate_key_on_demand(KeyId=key)
            self.assertEqual(self.kms.decrypt(CiphertextBlob=data_key["CiphertextBlob"])["Plaintext"], data_key["Plaintext"])
        self.kms.disable_key(KeyId=key)
        self.refused("DisabledException", self.kms.encrypt, KeyId=key, Plaintext=b"a")
        self.kms.enable_key(KeyId=key)
        scheduled = self.kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
        self.assertEqual((scheduled["DeletionDate"] - made["CreationDate"]).days, 7)
        self.assertEqual(self.state(key), "PendingDeletion")
        self.refused("KMSInvalidStateException", self.kms.enable_key, KeyId=key)
        self.kms.cancel_key_deletion(KeyId=key)
        self.assertEqual(self.state(key), "Disabled")
        self.kms.delete_alias(AliasName="alias/ours")

    def test_https_at_the_same_port(self):
        authority = os.path.join(self.dev.directory, "ca.pem")
        with open(authority, "w") as file:
            file.write(self.dev.run("fs", "ca").stdout)
        for host in "127.0.0.1", "localhost":
            url = self.dev.environment["AWS_ENDPOINT_URL"].replace("http://127.0.0.1", "https://" + host)
            kms = self.dev.client("kms", endpoint_url=url, verify=authority)
            key, secret = self.create(), os.urandom(4096)
            for _ in range(3):
                blob = kms.encrypt(KeyId=key, Plaintext=secret)["CiphertextBlob"]
                self.assertEqual(kms.decrypt(CiphertextBlob=blob)["Plaintext"], secret)

    def test_lists_in_pages(self):
        keys = {self.create() for _ in range(3)}
        for i, key in enumerate(keys):
            self.kms.create_alias(AliasName=f"alias/page-{i}", TargetKeyId=key)
        pages = self.kms.get_paginator("list_keys").paginate(PaginationConfig={"PageSize": 2})
        self.assertLessEqual(keys, {each["KeyId"] for page in pages for each in page["Keys"]})
        pages = self.kms.get_paginator("list_aliases").paginate(PaginationConfig={"PageSize": 1})
        self.assertLessEqual(keys, {each["TargetKeyId"] for page in pages for each in page["Aliases"]})

    def test_errors(self):
        key, other = self.create(), self.create()
        self.kms.create_alias(AliasName="alias/taken", TargetKeyId=key)
        blob = self.kms.encrypt(KeyId=key, Plaintext=b"a", EncryptionContext={"a": "b"})["CiphertextBlob"]
        for call in (self.kms.describe_key, self.kms.enable_key, self.kms.disable_key, self.kms.schedule_key_deletion,
                     self.kms.cancel_key_deletion, self.kms.list_resource_tags, self.kms.get_key_rotation_status):
            self.refused("NotFoundException", call, KeyId=MISSING)
        self.refused("NotFoundException", self.kms.describe_key, KeyId="alias/nobody")
        self.refused("NotFoundException", self.kms.delete_alias, AliasName="alias/nobody")
        self.refused("AlreadyExistsException", self.kms.create_alias, AliasName="alias/taken", TargetKeyId=other)
        self.refused("ValidationException", self.kms.create_alias, AliasName="taken", TargetKeyId=other)
        self.refused("ValidationException", self.kms.schedule_key_deletion, KeyId=key, PendingWindowInDays=5)
        self.refused("InvalidCiphertextException", self.kms.decrypt, CiphertextBlob=blob)
        self.refused("InvalidCiphertextException", self.kms.decrypt, CiphertextBlob=b"nothing")
        self.refused("IncorrectKeyException", self.kms.decrypt, CiphertextBlob=blob, KeyId=other)
        self.refused("UnsupportedOperationException", self.kms.create_key, KeySpec="RSA_2048", KeyUsage="SIGN_VERIFY")
        self.refused("TagException", self.kms.tag_resource, KeyId=key, Tags=[{"TagKey": "aws:a", "TagValue": ""}])
        stranger = self.dev.client("kms", aws_secret_access_key="wrong")
        self.refused("InvalidSignatureException", stranger.list_keys)

    def test_file_systems(self):
        usual = self.efs.create_file_system(CreationToken="usual", Encrypted=True)
        managed = self.kms.describe_key(KeyId=MANAGED)["KeyMetadata"]
        self.assertEqual((usual["Encrypted"], usual["KmsKeyId"]), (True, managed["Arn"]))
        self.refused("AccessDeniedException", self.kms.disable_key, KeyId=managed["KeyId"])
        made = self.kms.create_key()["KeyMetadata"]
        self.kms.create_alias(AliasName="alias/files", TargetKeyId=made["KeyId"])
        chosen = self.efs.create_file_system(CreationToken="chosen", Encrypted=True, KmsKeyId="alias/files")
        found, = self.efs.describe_file_systems(FileSystemId=chosen["FileSystemId"])["FileSystems"]
        self.assertEqual(found["KmsKeyId"], made["Arn"])
        plain = self.efs.create_file_system(CreationToken="plain", Encrypted=False)
        self.assertEqual((plain["Encrypted"], "KmsKeyId" in plain), (False, False))
        omitted = self.efs.create_file_system(CreationToken="omitted")
        self.assertEqual((omitted["Encrypted"], "KmsKeyId" in omitted), (False, False))
        self.assertIn(managed["Arn"], self.dev.run("fs", "describe", omitted["FileSystemId"]).stdout)

    def test_own_commands(self):
        made = self.kms.create_key()["KeyMetadata"]
        self.kms.create_alias(AliasName="alias/by-hand", TargetKeyId=made["KeyId"])
        usual = self.kms.describe_key(KeyId=MANAGED)["KeyMetadata"]["Arn"]
        for name, options, key in (("a", [], usual), ("b", ["--kms-key", "alias/by-hand"], made["Arn"]),
                                   ("c", ["--no-encryption"], "not encrypted")):
            created = self.dev.run("fs", "create", name, "--no-mount-targets", *options)
            self.assertEqual(created.returncode, 0, created.stderr)
            self.assertIn(key, self.dev.run("fs", "describe", name).stdout)
        self.assertNotIn("PROBLEM", self.dev.run("fs", "describe", "b").stdout)
        self.kms.disable_key(KeyId=made["KeyId"])
        self.assertRegex(self.dev.run("fs", "describe", "b").stdout, "PROBLEM its key .* is disabled")
        refused = self.dev.run("fs", "create", "d", "--kms-key", "alias/nobody")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("alias/nobody", refused.stderr)


class ServersTest(unittest.TestCase):
    """API servers and commands of a cluster that are configured by files, as on hosts of one's own."""

    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.data = os.path.join(cls.dev.directory, "data")

    @classmethod
    def tearDownClass(cls):
        cls.dev.stop()

    def configure(self, name, root_key):
        with open(os.path.join(self.data, "cluster-id")) as file:
            cluster = file.read().strip()
        with open(os.path.join(self.data, "metadata-addresses")) as file:
            nodes = [dict(zip(("id", "az", "address"), line.split())) for line in file]
        config = {"cluster_id": cluster, "az": "az-a", "metadata_nodes": [{**node, "id": int(node["id"])} for node in nodes],
                  "api_listen": f"127.0.0.1:{dev.free_port()}", "allow_plaintext": True, "node_id": 1,
                  "certificate": f"{self.data}/certificates/control-1.pem", "cluster_ca": f"{self.data}/certificates/ca.pem",
                  **({"root_key_file": root_key} if root_key else {})}
        path = os.path.join(self.dev.directory, name + ".yaml")
        with open(path, "w") as file:
            json.dump(config, file)
        return path, config["api_listen"]

    def serve(self, name, root_key):
        path, address = self.configure(name, root_key)
        server = launcher.start_role(dev.OPENEFS, "control", path, path + ".log")
        self.addCleanup(server.wait)
        self.addCleanup(server.terminate)
        host, port = address.split(":")

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex((host, int(port))) == 0
        dev.wait(listens)
        return self.dev.client("kms", endpoint_url="http://" + address)

    def other_key(self):
        path = os.path.join(self.dev.directory, "other-key")
        with open(path, "w") as file:
            file.write(64 * "a")
        os.chmod(path, 0o600)
        return path

    def test_servers_with_the_root_key_share_keys(self):
        key = self.dev.client("kms").create_key()["KeyMetadata"]
        server = self.serve("right", self.data + ".root-key")
        self.assertEqual(server.describe_key(KeyId=key["KeyId"])["KeyMetadata"], key)
        for name, root_key in (("none", None), ("wrong", self.other_key())):
            with self.assertRaises(ClientError) as caught:  # the secret of the access key is sealed
                self.serve(name, root_key).list_keys()
            self.assertIn("root_key_file", caught.exception.response["Error"]["Message"])

    def test_dev_answers_nobody_in_clear(self):
        path, _ = self.configure("clear", None)
        with open(path) as file:
            config = {name: value for name, value in json.load(file).items() if name not in ("certificate", "cluster_ca")}
        with open(path, "w") as file:
            json.dump(config, file)
        done = subprocess.run([dev.OPENEFS, "fs", "list", "--config", path], capture_output=True, timeout=dev.PATIENCE_S)
        self.assertEqual(done.returncode, 1)
        certificates = os.stat(f"{self.data}/certificates")
        self.assertEqual((certificates.st_uid, certificates.st_mode & 0o777), (os.geteuid(), 0o700))

    def test_commands(self):
        create = [dev.OPENEFS, "fs", "create", "--no-mount-targets", "--config"]
        for name, root_key, code in (("a", self.data + ".root-key", 0), ("b", None, 1), ("c", self.other_key(), 1)):
            done = subprocess.run([*create, self.configure(name, root_key)[0]], capture_output=True, text=True,
                                  timeout=dev.PATIENCE_S)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertEqual("root_key_file" in done.stderr, code != 0, done.stderr)


class OtherPlaceTest(unittest.TestCase):
    def test_a_root_key_outside_the_data(self):
        with tempfile.TemporaryDirectory(prefix="openefs-test-") as directory:
            place = {"OPENEFS_ROOT_KEY_FILE": os.path.join(directory, "key")}
            running = dev.Dev(**place)
            self.addCleanup(running.stop)
            create = ("fs", "create", "web", "--no-mount-targets")
            refused = running.run(*create)
            self.assertEqual(refused.returncode, 1)
            self.assertIn("OPENEFS_ROOT_KEY_FILE", refused.stderr)
            with unittest.mock.patch.dict(os.environ, place):
                created = running.run(*create)
            self.assertEqual(created.returncode, 0, created.stderr)
            found, = running.client("efs").describe_file_systems(FileSystemId=created.stdout.strip())["FileSystems"]
            self.assertTrue(found["Encrypted"])


if __name__ == "__main__":
    dev.run_tests()
