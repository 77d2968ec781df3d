#!/usr/bin/env python3
"""Three hosts tell a mail server and a webhook of trouble, once each, and their consoles agree with status.

usage: notices_test.py OPENEFS_BINARY
"""

import json
import os
import pathlib
import re
import signal
import ssl
import subprocess
import sys
import urllib.request

import botocore.auth
import botocore.awsrequest
import botocore.credentials

import receivers
from waiting import wait_for

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "damage"))
import single_host

PASSWORD, TOKEN = "pass-4711", "token-0815"
NAME = "Zürich Bcc: other@example.com =?UTF-8?Q?x?="
SUBJECT = f"[openefs {NAME}] "


class Notices(single_host.Case):
    def setUp(self):
        super().setUp()
        os.chdir(self.directory)
        subprocess.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=mail -keyout key -out ca -addext subjectAltName=IP:127.0.0.1".split(),
                       check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain("ca", "key")
        self.mail = self.enterContext(receivers.MailServer(tls=tls, login=("ops", PASSWORD)))
        self.hook = self.enterContext(receivers.Webhook())
        self.expected, self.output = [], ""

        self.hosts = [self.new_host(number, data=2048) for number in (1, 2, 3)]
        token = self.hosts[0].set_up("init", *self.hosts[0].options("az-a"))[1].split()[1]
        for host, zone in zip(self.hosts[1:], ("az-b", "az-c")):
            self.assertEqual(host.set_up("join", token, *host.options(zone))[0], 0)
        wait_for(lambda: self.hosts[1].status()["verdict"] == "healthy", "healthy")

    def notices(self, *words, code=0):
        ended, said, errors = self.hosts[1].run("notices", *words)
        self.assertEqual(ended, code, errors)
        self.output += said + str(errors)
        return said + str(errors)

    def expect(self, title):
        """It is the only new message on both channels."""
        self.expected.append(SUBJECT + title)
        wait_for(lambda: min(len(self.mail.received), len(self.hook.received)) >= len(self.expected), title)
        self.assertEqual([each["subject"] for each in self.hook.received], self.expected)
        self.assertEqual([each["Subject"] for each in self.mail.received], self.expected)
        return self.mail.received[-1].get_content()

    def set_channels(self):
        def set_mail(port, password, code):
            pathlib.Path("password").write_text(f"\ufeff{password}\r\n")
            return self.notices("set", "--smtp", f"127.0.0.1:{port}", "--to", "ops@example.com,it@example.com", "--user", "ops",
                                "--password-file", "password", "--ca-file", "ca", "--name", NAME, *["--test"] * code, code=code)
        self.assertIn("no mail server or webhook", self.notices("test", code=1))
        self.assertIn("not a mail address", self.notices("set", "--smtp", "localhost", "--to", "a@example.com>\r\nRSET", code=1))
        self.assertIn("without a user", self.notices("set", "--smtp", f"ops:{PASSWORD}@localhost", "--to", "a@example.com", code=1))
        self.assertIn("must be an https", self.notices("set", "--webhook", "file:///" + TOKEN, code=1))
        with receivers.MailServer() as without_tls:
            self.assertIn("no STARTTLS", set_mail(without_tls.port, PASSWORD, 1))
        self.assertIn("the server refused the login: 535 wrong password", set_mail(self.mail.port, "mistyped", 1))
        set_mail(self.mail.port, PASSWORD, 0)
        self.notices("set", "--webhook", f"http://127.0.0.1:{self.hook.port}/{TOKEN}?a=b", "--test")
        self.expect("This is a test.")
        self.assertEqual((self.mail.received[0]["Bcc"], self.mail.received[0]["To"]), (None, "ops@example.com, it@example.com"))
        self.assertEqual(self.hook.received[0]["path"], f"/{TOKEN}?a=b")

    def console_verdict(self, host):
        key = re.search(r"KEY_ID=(\S+) .*ACCESS_KEY=(\S+)", host.must("access", "create", "admin")).groups()
        request = botocore.awsrequest.AWSRequest("GET", f"http://{host.address}:2999/openefs/2026-12-01/cluster")
        botocore.auth.SigV4Auth(botocore.credentials.Credentials(*key), "elasticfilesystem", "us-east-1").add_auth(request)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(urllib.request.Request(request.url, headers=dict(request.headers))) as answer:
            return json.load(answer)["verdict"]

    def test_each_trouble_is_told_once(self):
        first, second, third = self.hosts
        self.set_channels()

        # The second host's configuration names only the first, and nobody has opened its console yet.
        first.stop(signal.SIGKILL)
        self.assertIn(f"Host {first.address} is reachable, but its roles are down", self.expect("The cluster is degraded."))
        self.assertEqual(self.console_verdict(second), "degraded")

        # Two control nodes that have never seen a quorum since their start.
        for host in second, third:
            host.systemctl("stop", "openefs-control")
        third.systemctl("stop", "openefs-metadata")
        for host in second, third:
            host.systemctl("start", "openefs-control")
        self.assertNotIn("recover", self.expect("The cluster is unavailable."))
        third.systemctl("start", "openefs-metadata")
        self.expect("The cluster is degraded.")

        self.hook.refuses = True
        first.systemctl("start", "openefs.target")
        wait_for(lambda: "could not be sent by webhook: the server answered with HTTP 500" in str(second.status()), "status says it")
        self.hook.refuses = False
        self.expect("The cluster is healthy again.")

        self.output += second.must("audit", "--json") + second.must("cluster", "status") + self.notices("list")
        kept = [*pathlib.Path().glob("host*/etc/*.log"), *pathlib.Path().glob("host*/data/members/*")]
        self.assertNotRegex(self.output + "".join(path.read_text(errors="replace") for path in kept), f"{PASSWORD}|{TOKEN}")
        self.assertIn("no notices", self.notices("clear"))


if __name__ == "__main__":
    single_host.main()
