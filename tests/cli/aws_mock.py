"""A KMS with a key policy, STS, a bucket that denies everything and an instance metadata service, all on one loopback port."""

import base64
import http.server
import json
import os
import re
import threading
import urllib.parse

ROLES = "/latest/meta-data/iam/security-credentials/"
WEB_IDENTITY = """<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
<AccessKeyId>WEB</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>{}</SessionToken>
<Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>"""


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self, status, body):
        text = (body if isinstance(body, str) else json.dumps(body)).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def do_PUT(self):
        self.server.metadata_requests += 1
        self.answer(200, "token")

    def record_signer(self):
        signer = re.search("Credential=([^/]*)", self.headers["Authorization"])[1]
        self.server.signers.append((signer, self.headers["X-Amz-Security-Token"]))

    def do_GET(self):
        if self.path.startswith("/whoami"):
            self.record_signer()
            return self.answer(403, "<Error><Code>AccessDenied</Code></Error>")
        self.server.metadata_requests += 1
        self.answer(200, "files" if self.path == ROLES else {
            "AccessKeyId": "ROLE", "SecretAccessKey": "s", "Token": "role", "Expiration": "2100-01-01T00:00:00Z"})

    def do_POST(self):
        text = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if text.startswith("Action=AssumeRoleWithWebIdentity"):
            return self.answer(200, WEB_IDENTITY.format(*urllib.parse.parse_qs(text)["WebIdentityToken"]))
        body = json.loads(text)
        if body["KeyId"] == "alias/whoami":
            self.record_signer()
            return self.answer(400, {"__type": "NotFoundException"})
        file_system = body.get("EncryptionContext", {}).get("aws:elasticfilesystem:filesystem:id")
        self.server.checked.append(file_system)
        if file_system in self.server.denied:
            return self.answer(400, {"__type": "AccessDeniedException"})
        if file_system in self.server.not_found:
            return self.answer(400, {"__type": "NotFoundException"})
        key = body.get("CiphertextBlob") or base64.b64encode(os.urandom(32)).decode()
        self.answer(200, {"KeyId": "arn:aws:kms:us-east-1:111122223333:key/1", "CiphertextBlob": key, "Plaintext": key})


class AwsMock(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.denied = set()  # file systems
        self.not_found = set()  # the same
        self.checked = []  # the file system of each request
        self.signers = []  # access key and token of each request for alias/whoami or the bucket whoami
        self.metadata_requests = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
