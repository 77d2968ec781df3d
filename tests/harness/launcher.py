"""Starts openefs for a Python test.

`Dev` is `openefs dev`. `Host` is a loopback address on which `cluster init` or `cluster join` runs. `start_role` starts
one role with a configuration that the test has written.
"""

import contextlib
import http.client
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

from ports import free_port
from violations import logged_violations

PATIENCE_S = 60
LIMIT_SECONDS = 120
NFS_PORT = 12049  # of a Host

OPENEFS = ""


def run_tests():
    """The main program of a test: its first argument is the program that is tested."""
    global OPENEFS
    OPENEFS = os.path.abspath(sys.argv.pop(1))
    unittest.main(module="__main__", verbosity=2)


def start(command, log_path, cwd=None, **variables):
    """Returns the process, which ends with the calling thread at the latest."""
    with open(log_path, "a") as log:
        # Linux shares the processors between sessions. In the test's session all roles together would get as much
        # as one process of another test's cluster, and time out.
        return subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *map(str, command)], cwd=cwd,
                                env={**os.environ, **variables}, stdout=log, stderr=log, start_new_session=True)


def start_role(program, role, config, log_path, **variables):
    return start([program, role, "--config", config], log_path, **variables)


def is_free(host, port):
    with socket.socket() as probe:
        try:
            probe.bind((host, port))
            return True
        except OSError:
            return False


def free_net():
    """A number N such that no other test has hosts in 127.N.0.0/16."""
    return next(net for net in random.sample(range(20, 250), 200) if is_free("127.%d.1.11" % net, 7001))


class Dev:
    """`openefs dev`, and what it prints for a shell."""

    def __init__(self, *options, metrics="", program=None, api_host="127.0.0.1", **variables):
        self.program = program or OPENEFS
        self.directory = tempfile.mkdtemp(prefix="openefs-test-")
        self.options = options
        self.metrics = metrics
        self.variables = variables
        self.api_host = api_host
        self.api_port = free_port()  # which others may know it by
        self.start()

    def start(self, nfs_port=None):
        self.nfs_port = nfs_port or free_port()
        self.log = open(os.path.join(self.directory, "log"), "a")
        self.process = subprocess.Popen(
            [self.program, "dev", "--data-dir", os.path.join(self.directory, "data"), "--nfs-port", str(self.nfs_port),
             "--api-listen", f"{self.api_host}:{self.api_port}", "--metrics-listen", self.metrics, *self.options],
            env={**os.environ, **self.variables}, stdout=subprocess.PIPE, stderr=self.log, text=True)
        self.mount_line = self.process.stdout.readline()
        exports = self.process.stdout.readline().split()
        if exports[:1] != ["export"]:
            with open(self.log.name) as log:
                said = log.read()[-500:]
            self.stop()
            raise AssertionError("openefs dev did not start: " + said)
        self.environment = dict(word.split("=", 1) for word in exports[1:])
        self.console_url = self.process.stdout.readline().split()[0]

    def client(self, service, **changes):
        """boto3's, which tries everything once."""
        import boto3
        import botocore.config
        given = {"endpoint_url": self.environment["AWS_ENDPOINT_URL"],
                 "region_name": self.environment["AWS_DEFAULT_REGION"],
                 "aws_access_key_id": self.environment["AWS_ACCESS_KEY_ID"],
                 "aws_secret_access_key": self.environment["AWS_SECRET_ACCESS_KEY"],
                 "config": botocore.config.Config(retries={"total_max_attempts": 1})}
        return boto3.client(service, **{**given, **changes})

    def request(self, method, path, members=None, key=None, service="elasticfilesystem", url=None, headers=None, **connection):
        """A signed request, also with members that boto3 does not know. Returns the status and the JSON of the answer."""
        import botocore.auth
        import botocore.awsrequest
        import botocore.credentials
        key = key or self.environment
        url = url or self.environment["AWS_ENDPOINT_URL"]
        request = botocore.awsrequest.AWSRequest(method, url + path, data="" if members is None else json.dumps(members))
        credentials = botocore.credentials.Credentials(key["AWS_ACCESS_KEY_ID"], key["AWS_SECRET_ACCESS_KEY"])
        botocore.auth.SigV4Auth(credentials, service, self.environment["AWS_DEFAULT_REGION"]).add_auth(request)
        scheme, host = url.split("://")
        connect = http.client.HTTPSConnection if scheme == "https" else http.client.HTTPConnection
        with contextlib.closing(connect(host, timeout=PATIENCE_S, **connection)) as server:
            server.request(method, path, request.body, {**dict(request.headers), **(headers or {})})
            answer = server.getresponse()
            return answer.status, json.loads(answer.read() or "{}")

    def new_key(self, user, *statements):
        """With a policy that allows everything, besides these statements."""
        path = os.path.join(self.directory, user + ".json")
        with open(path, "w") as file:
            json.dump({"Statement": [{"Resource": "*", **each} for each in ({"Effect": "Allow", "Action": "*"}, *statements)]}, file)
        made = self.run("access", "create", user, "--policy", path)
        assert made.returncode == 0, made.stderr
        return dict(re.findall(r"(AWS_\w+)=(\S+)", made.stdout))

    def run(self, *command):
        return subprocess.run([self.program, *command, "--data-dir", os.path.join(self.directory, "data")],
                              capture_output=True, text=True, timeout=PATIENCE_S)

    @contextlib.contextmanager
    def load(self, address):
        """One client writes 50 small files a second meanwhile."""
        with subprocess.Popen([self.program, "bench", "small-write", "--server", f"{address}:{self.nfs_port}", "--sessions", "1",
                               "--in-flight", "1", "--rate", "50", "--seconds", "600", "--quiet", "--keep"],
                              stdout=subprocess.DEVNULL) as bench:
            try:
                yield
            finally:
                bench.kill()

    def restart(self, meanwhile):
        """Stops it, does something, and starts it again with the same data."""
        self.end()
        meanwhile()
        self.start()

    def end(self):
        if not self.process.stdout.closed:
            self.process.send_signal(signal.SIGTERM)
            self.process.communicate(timeout=PATIENCE_S)
        self.log.close()

    def kill(self):
        self.process.kill()
        self.end()

    def stop(self):
        self.end()
        violations = logged_violations(self.directory, "log")
        shutil.rmtree(self.directory, ignore_errors=True)
        assert not violations, violations


class Host:
    """An address, its directories, and the processes that `init` and `join` ask for."""

    def __init__(self, net, number, directory, program=None):
        self.program = program or OPENEFS
        self.address = "127.%d.%d.11" % (net, number)
        self.directory = os.path.join(directory, "host%d" % number)
        self.roles = {}

    def path(self, *names):
        return os.path.join(self.directory, *names)

    def options(self, zone):
        return ["--az", zone, "--address", self.address, "--nfs-port", str(NFS_PORT),
                "--config-dir", self.path("etc"), "--data-dir", self.path("data")]

    def set_up(self, *words, typed=""):
        """Runs a command and, as it asks for them, the roles. Returns how it ended and what it said."""
        errors = []
        with subprocess.Popen([self.program, "cluster", *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as process:
            process.stdin.write(typed)
            process.stdin.close()
            for line in process.stderr:
                asked = re.fullmatch(r"  openefs (\w+) --config (\S+)\n", line)
                if asked:
                    self.start(*asked.groups())
                else:
                    errors.append(line.rstrip("\n"))
            said = process.stdout.read()
        return process.returncode, said, [line for line in errors if line]

    def start(self, role, config):
        running = self.roles.get(config)
        if running is not None and running.poll() is None:
            return
        self.roles[config] = start_role(self.program, role, config, config + ".log")

    def stop(self, number=signal.SIGTERM):
        for process in self.roles.values():
            process.send_signal(number)
        for process in self.roles.values():
            process.wait(timeout=LIMIT_SECONDS)

    def restart(self):
        self.stop()
        for config in list(self.roles):
            self.start(re.match(r"[a-z]+", os.path.basename(config))[0], config)

    def run(self, *words, typed=""):
        """Runs a command with this host's control node's configuration. Returns the same as set_up."""
        ended = subprocess.run([self.program, *words, "--config", self.path("etc/control.yaml")], input=typed,
                               capture_output=True, text=True, timeout=LIMIT_SECONDS)
        return ended.returncode, ended.stdout, ended.stderr.splitlines()

    def status(self):
        said = subprocess.run([self.program, "cluster", "status", "--json", "--config", self.path("etc/control.yaml")],
                              capture_output=True, text=True, timeout=LIMIT_SECONDS)
        return json.loads(said.stdout) if said.returncode == 0 else {"serving": False, "whole": False, "error": said.stderr}
