"""SeaweedFS behind a faulty proxy, for the tenants' cold data. Both end with the run's PID namespace."""

import importlib
import os
import pathlib
import sys
import unittest

import boto3

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / "cli"), str(TESTS / "backup")]
ports, s3_proxy, s3_servers = map(importlib.import_module, ("ports", "s3_proxy", "s3_servers"))

HUB_ADDRESS = "10.77.0.1"


def install_server():
    """The run itself has no route to the outside. Returns the exit status."""
    return s3_servers.install_seaweedfs().returncode


def set_bucket(cluster):
    """Returns the proxy."""
    owner = unittest.TestCase()
    owner.scratch = cluster.directory / "bucket"
    owner.scratch.mkdir()
    for name in [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]:
        del os.environ[name]
    os.environ.update(AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="secret", AWS_DEFAULT_REGION="us-east-1",
                      AWS_CONFIG_FILE=str(owner.scratch / "none"), AWS_EC2_METADATA_DISABLED="true")
    ports.avoid_other_namespaces()
    server = s3_servers.SeaweedFs(owner, tls=False)
    boto3.client("s3", endpoint_url=server.endpoint).create_bucket(Bucket="cold")
    proxy = s3_proxy.Proxy(server, HUB_ADDRESS)
    result = cluster.admin("cluster", "bucket", "set", "s3://cold/ageing", "--endpoint", proxy.endpoint)
    assert result.returncode == 0, result.stderr
    proxy.delay_s, proxy.drops, proxy.corruptions = 0.03, 0.02, 0.01
    return proxy
