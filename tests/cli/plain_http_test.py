#!/usr/bin/env python3
"""The API and console take plain HTTP only from loopback and declared proxies, and policies see how a request came.

usage: plain_http_test.py OPENEFS_BINARY

It runs in a network namespace of its own, whose addresses stand for other hosts.
"""

import contextlib
import http.client
import json
import os
import ssl
import subprocess
import unittest

import dev
import own_network

SERVER, CLIENT, PROXY, INNER_PROXY, FAR = "10.9.0.1", "10.9.0.2", "10.9.1.1", "10.9.1.2", "198.51.100.7"
LIST = "/2015-02-01/file-systems"


def deny(action, **condition):
    return {"Effect": "Deny", "Action": action, "Condition": condition}


class PlainHttp(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        for address in SERVER, CLIENT, PROXY:
            own_network.ip(f"address add {address} dev lo")
        cls.dev = dev.Dev("--api-proxies", "10.9.1.0/24", api_host="0.0.0.0")
        cls.addClassCleanup(cls.dev.stop)
        cls.tls = ssl.create_default_context(cadata=cls.dev.run("fs", "ca").stdout)

        def offers_tls():
            with contextlib.suppress(OSError):
                return cls.ask("https", CLIENT)
        dev.wait(offers_tls)

    @classmethod
    def ask(cls, scheme, source, method="GET", path=LIST, members=None, key=None, **forwarded):
        server = "127.0.0.1" if source.startswith("127.") else SERVER
        return cls.dev.request(method, path, members, key, url=f"{scheme}://{server}:{cls.dev.api_port}", source_address=(source, 0),
                               headers={"X-Forwarded-" + name: value for name, value in forwarded.items()},
                               **({"context": cls.tls} if scheme == "https" else {}))

    def page(self, source, path="/console/", **headers):
        with contextlib.closing(http.client.HTTPConnection(SERVER, self.dev.api_port, source_address=(source, 0))) as server:
            server.request("GET", path, headers=headers)
            answer = server.getresponse()
            return answer.status, answer.getheader("Location"), b"<script" in answer.read()

    def findings(self):
        return [each["text"] for each in json.loads(self.dev.run("cluster", "status", "--json").stdout)["findings"] if "plain HTTP" in each["text"]]

    def test_other_hosts_are_refused_and_status_tells_of_it(self):
        self.assertEqual(self.ask("http", CLIENT, key={"AWS_ACCESS_KEY_ID": "AKIANOBODY", "AWS_SECRET_ACCESS_KEY": "x"})[0], 403)
        self.assertEqual(self.findings(), [])
        for source in CLIENT, SERVER:
            status, answer = self.ask("http", source, "POST", members={"CreationToken": "plain"}, For="127.0.0.1", Proto="https")
            self.assertEqual(status, 403)
            self.assertIn("Use https://", answer["Message"])
        self.assertEqual(self.ask("https", CLIENT, path=LIST + "?CreationToken=plain"), (200, {"FileSystems": []}))
        self.assertEqual([self.ask("http", source)[0] for source in ("127.0.0.1", "127.3.2.1", PROXY)], [200] * 3)
        [finding] = self.findings()
        self.assertRegex(finding, rf"from 10\.9\.0\.[12] with the access key {self.dev.environment['AWS_ACCESS_KEY_ID']}")

    def test_the_console_is_not_served_in_the_clear(self):
        for path in "/", "/console", "/console/", "/console/sign_in.js":
            self.assertEqual(self.page(CLIENT, path, **{"X-Forwarded-Proto": "https"}), (303, f"https://{SERVER}:{self.dev.api_port}/console/", False))
        self.assertEqual(self.page(CLIENT, Host="a/b@c"), (403, None, False))
        self.assertEqual(self.page(PROXY), (403, None, False))
        self.assertEqual(self.page(PROXY, **{"X-Forwarded-Proto": "http"}), (403, None, False))
        self.assertEqual(self.page(PROXY, **{"X-Forwarded-Proto": "https"}), (200, None, True))
        self.assertEqual(self.page("127.0.0.1"), (200, None, True))

    def test_secure_transport(self):
        key = self.dev.new_key("careful", deny("*", Bool={"aws:SecureTransport": "false"}))
        for status, scheme, source, forwarded in ((200, "https", CLIENT, {}), (200, "https", CLIENT, {"Proto": "http"}), (403, "http", "127.0.0.1", {}),
                                                  (403, "http", "127.0.0.1", {"Proto": "https"}), (200, "http", PROXY, {"Proto": "https"}),
                                                  (403, "http", PROXY, {}), (403, "https", PROXY, {"Proto": "http"}),
                                                  (403, "http", PROXY, {"Proto": "https, http"})):
            self.assertEqual(self.ask(scheme, source, key=key, **forwarded)[0], status, (scheme, source, forwarded))

    def test_a_file_systems_rule_for_mounts_leaves_loopback_alone(self):
        fs = self.dev.run("fs", "create", "--quiet", "--no-mount-targets").stdout.strip()
        for action, on_loopback in ("*", 200), ("elasticfilesystem:DescribeFileSystems", 403):
            policy = json.dumps({"Statement": {"Principal": "*", **deny(action, Bool={"aws:SecureTransport": "false"})}})
            self.assertEqual(self.ask("http", "127.0.0.1", "PUT", f"{LIST}/{fs}/policy", {"Policy": policy})[0], 200)
            self.assertEqual([self.ask(*way, path=f"{LIST}?FileSystemId={fs}")[0] for way in (("http", "127.0.0.1"), ("http", PROXY), ("https", CLIENT))],
                             [on_loopback, 403, 200])

    def test_source_ip(self):
        key = self.dev.new_key("far", deny("*", NotIpAddress={"aws:SourceIp": FAR + "/32"}))
        for status, source, hops in ((200, PROXY, FAR), (200, PROXY, f"{FAR}:4711, {INNER_PROXY}"), (200, PROXY, f"nonsense, {FAR}"),
                                     (403, PROXY, f"{FAR}, {CLIENT}"), (403, CLIENT, FAR), (403, "127.0.0.1", FAR), (400, PROXY, f"{FAR}, unknown")):
            self.assertEqual(self.ask("https", source, key=key, For=hops)[0], status, (source, hops))

    def test_what_dev_prints_works_beyond_loopback(self):
        save = self.dev.process.stdout.readline().split("#")[0].replace("openefs fs ca", f"{self.dev.program} fs ca --data-dir data")
        exports = " ".join(map("=".join, self.dev.environment.items()))
        done = subprocess.run(f"export {exports}; {save}; /usr/bin/aws --endpoint-url $AWS_ENDPOINT_URL sts get-caller-identity",
                              shell=True, cwd=self.dev.directory, capture_output=True, text=True, env={"PATH": os.environ["PATH"]})
        self.assertIn(":user/admin", done.stdout, done.stderr)
        self.assertTrue(self.dev.console_url.startswith("https://"))


if __name__ == "__main__":
    own_network.enter()
    dev.run_tests()
