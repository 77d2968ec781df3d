"""A mail server and a webhook on the loopback interface, which keep what they are sent."""

import base64
import email
import email.policy
import http.server
import json
import socketserver
import threading


class Receiver(socketserver.ThreadingTCPServer):
    daemon_threads = allow_reuse_address = True

    def __init__(self, handler, port):
        super().__init__(("127.0.0.1", port), handler)
        self.port, self.received, self.refuses = self.server_address[1], [], False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """A client that distrusts the certificate hangs up."""


class SmtpSession(socketserver.StreamRequestHandler):
    def say(self, line):
        self.wfile.write(line.encode() + b"\r\n")

    def ask(self, challenge):
        self.say("334 " + challenge)
        self.secret = self.rfile.readline().decode().strip()
        return base64.b64decode(self.secret).decode(errors="replace")

    def log_in(self, method):
        """Only PLAIN and LOGIN can succeed, as where the server keeps hashes of passwords."""
        self.server.logins.append(method)
        if method == "LOGIN":
            return (self.ask("VXNlcm5hbWU6"), self.ask("UGFzc3dvcmQ6")) == self.server.login
        return tuple(self.ask("" if method == "PLAIN" else "PDEuMkBtYWlsPg==").split("\0")[1:]) == self.server.login

    def handle(self):
        server, is_secure, is_known = self.server, False, self.server.login is None
        self.say("421 not now" if server.refuses else "220 mail")
        while line := self.rfile.readline().decode():
            verb = line.split()[0].upper()
            if refusal := next((reply for part, reply in server.refusals.items() if part in line), None):
                self.say(refusal)
            elif verb == "EHLO":
                server.greetings.append(line.split()[1])
                self.say("250-mail\r\n250 " + (f"AUTH {server.methods}" if is_secure else "STARTTLS" if server.tls else "HELP"))
            elif verb == "STARTTLS":
                self.say("220 go on")
                self.request, is_secure = server.tls.wrap_socket(self.request, server_side=True), True
                self.setup()
            elif verb == "AUTH":
                is_known = self.log_in(line.split()[1])
                self.say("235 welcome" if is_known else f"535 wrong password {self.secret}")
            elif verb == "DATA" and is_known:
                self.say("354 go on")
                data = b"".join(iter(lambda: self.rfile.readline() or b".\r\n", b".\r\n"))
                server.received.append(email.message_from_bytes(data, policy=email.policy.strict))
                self.say("250 taken")
            else:
                self.say("250 ok" if is_known else "530 sign in")

    def finish(self):
        super().finish()
        self.request.close()


class MailServer(Receiver):
    """With `tls`, an ssl.SSLContext, it offers STARTTLS. Then it can demand `login`, a user and a password.

    `refusals` has the replies to commands that contain its keys.
    """

    def __init__(self, port=0, tls=None, login=None, methods="PLAIN", refusals=()):
        self.tls, self.login, self.methods, self.refusals = tls, login, methods, dict(refusals)
        self.greetings, self.logins = [], []
        super().__init__(SmtpSession, port)


class WebhookCall(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.server.refuses:
            return self.send_error(500, explain=self.path)
        self.server.received.append(body | {"path": self.path})
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Webhook(Receiver):
    def __init__(self, port=0):
        super().__init__(WebhookCall, port)
