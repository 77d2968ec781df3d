#!/usr/bin/env python3
"""`notices test` against mail servers and webhooks as they are commonly set up, on `openefs dev`.

usage: notice_servers_test.py OPENEFS_BINARY
"""

import pathlib
import ssl
import subprocess
import unittest

import dev
import receivers

LOGIN = "ops", "pass-4711"


class NoticeServers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)
        cls.files = pathlib.Path(cls.dev.directory)
        subprocess.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=mail -keyout key -out ca -addext subjectAltName=IP:127.0.0.1".split(),
                       check=True, capture_output=True, cwd=cls.files)
        cls.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        cls.tls.load_cert_chain(cls.files / "ca", cls.files / "key")

    def send(self, *options, code=0):
        self.dev.run("notices", "clear").check_returncode()
        done = self.dev.run("notices", "set", *options, "--test")
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr

    def mail(self, to="ops@example.com", password=LOGIN[1], code=0, **options):
        (self.files / "password").write_text(password)
        server = self.enterContext(receivers.MailServer(tls=self.tls, login=LOGIN, **options))
        return server, self.send("--smtp", f"127.0.0.1:{server.port}", "--to", to, "--user", LOGIN[0], "--password-file",
                                 str(self.files / "password"), "--ca-file", str(self.files / "ca"), code=code)

    def post(self, path):
        with receivers.Webhook() as hook:
            self.send("--webhook", f"http://127.0.0.1:{hook.port}{path}", "--name", "``` @everyone *a*")
            return hook.received[0]

    def test_the_password_goes_by_a_method_that_takes_passwords(self):
        for methods, chosen in ("GSSAPI NTLM LOGIN", "LOGIN"), ("PLAIN CRAM-MD5", "PLAIN"):
            server, _ = self.mail(methods=methods)
            self.assertEqual((server.logins, len(server.received)), ([chosen], 1))
        self.assertEqual(self.mail(methods="CRAM-MD5", code=1)[0].logins, ["CRAM-MD5"])

    def test_the_greeting_has_a_full_name_or_an_address(self):
        self.assertRegex(self.mail()[0].greetings[-1], r"^([\w-]+\.[\w.-]+|\[[\d.]+\])$")

    def test_a_refusal_has_the_reason_and_no_secret(self):
        server, said = self.mail(password="mistyped", code=1)
        self.assertIn("the server refused the login: 535 wrong password ***", said)
        self.assertEqual(server.logins, ["PLAIN"])
        _, said = self.mail(refusals={"MAIL": "550-sender is\r\n550 not verified"}, code=1)
        self.assertIn("the server refused the sender <ops@example.com>: 550-sender is 550 not verified", said)

    def test_each_refused_recipient_is_named(self):
        server, said = self.mail("ops@example.com,typo@example.com,full@example.com", code=1,
                                 refusals={"typo@": "550 unknown user", "full@": "452 mailbox full"})
        self.assertEqual(len(server.received), 1)
        self.assertRegex(said, "to all: .* <typo@example.com>: 550 unknown user; .* <full@example.com>: 452 mailbox full")

    def test_ports_are_checked(self):
        for port in 0, 65536:
            self.assertIn("from 1 to 65535", self.send("--smtp", f"localhost:{port}", "--to", "ops@example.com", code=1))
            self.assertIn("from 1 to 65535", self.send("--webhook", f"http://localhost:{port}/", code=1))

    def test_chat_services_get_what_they_show(self):
        plain = self.post("/services/T0/B0/token")
        self.assertEqual(set(plain), {"cluster", "time", "subject", "text", "events", "path"})
        discord = self.post("/api/webhooks/1/token")
        self.assertLessEqual(set(plain), set(discord))
        self.assertRegex(discord["content"], r"^```\n[^`]*This is a test[^`]*\n```$")
        self.assertEqual(discord["allowed_mentions"], {"parse": []})
        card = self.post("/workflows/1/triggers/manual/paths/invoke?sig=token")["attachments"][0]["content"]
        self.assertEqual([block["inlines"][0]["text"] for block in card["body"][:2]], [plain["subject"], "This is a test."])


if __name__ == "__main__":
    dev.run_tests()
