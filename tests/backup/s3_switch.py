"""One address in front of an S3 server, at which the wrong servers answer at random moments.

Clients name the bucket "right". The buckets "empty" and "stale" stand for the other servers, and keep what they get.
"""

import collections
import http.client
import http.server
import random
import re
import threading

import boto3
import botocore.auth
import botocore.awsrequest
import botocore.credentials

PAGE = b"<html><body>Down for maintenance</body></html>"
WRONG = "empty", "page", "stale"
SIGNER = botocore.auth.S3SigV4Auth(botocore.credentials.Credentials("test", "secret"), "s3", "us-east-1")
# So that a few objects need several pages.
NAMES_IN_PAGE = 20


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def forward(self, bucket, body):
        upstream = self.server.upstream
        path = self.path.replace("/right", "/" + bucket, 1) + (f"&max-keys={NAMES_IN_PAGE}" if "list-type" in self.path else "")
        kept = {name: value for name, value in self.headers.items() if name.lower() in ("range", "if-none-match", "content-md5", "content-type")}
        request = botocore.awsrequest.AWSRequest(self.command, upstream.endpoint + path, kept, body)
        SIGNER.add_auth(request)
        connection = http.client.HTTPConnection(upstream.address, upstream.port, timeout=120)
        try:
            connection.request(self.command, path, body or None, dict(request.headers))
            answer = connection.getresponse()
            return answer.status, [each for each in answer.getheaders() if each[0].lower() in ("etag", "content-type", "content-range")], answer.read()
        finally:
            connection.close()

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        server = self.server.choose(self.command, self.path)
        status, headers, content = (200, [], PAGE) if server == "page" else self.forward(server, body)
        self.send_response_only(status)
        for name, value in headers:
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_DELETE = serve


class Switch(http.server.ThreadingHTTPServer):
    """`upstream` is a server without TLS."""

    request_queue_size = 256
    block_on_close = False

    def __init__(self, upstream, seed):
        super().__init__(("127.0.0.1", 0), Handler)
        self.upstream, self.endpoint = upstream, f"http://127.0.0.1:{self.server_port}"
        self.s3 = boto3.client("s3", endpoint_url=upstream.endpoint)
        for bucket in "right", "empty", "stale":
            self.s3.create_bucket(Bucket=bucket)
        self.is_swapping, self.swaps = False, 0  # that are still to come
        self.swallowed = collections.Counter()  # uploads of files' data and of backups, by the kind of object and the server
        self.lock, self.random = threading.Lock(), random.Random(seed)
        self.wrong, self.wrong_requests = "", 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def choose(self, method, path):
        """A swap begins most often with an upload, and lasts for one request or for several."""
        upload = re.search(r"/(cold-data)/\w{32}$|/(packs|points)/fs-", path) if method == "PUT" else None
        kind = upload and (upload[1] or upload[2])
        with self.lock:
            # Whatever the seed, each wrong server gets cold data, and one gets a manifest.
            missed = [server for server in WRONG if not self.swallowed[kind, server]]
            is_due = self.is_swapping and (kind == "cold-data" and missed or kind == "points" and len(missed) == len(WRONG))
            if not self.wrong_requests and (is_due or self.swaps > 0 and self.random.random() < (0.3 if upload else 0.01)):
                self.swaps -= 1
                self.wrong = min(self.random.sample(WRONG, len(WRONG)), key=lambda server: self.swallowed[kind, server])
                self.wrong_requests = self.random.choice([1, 1, 2, 3, 5, 8])
            if not self.wrong_requests:
                return "right"
            self.wrong_requests -= 1
            self.swallowed[kind, self.wrong] += 1 if upload else 0
            return self.wrong

    def swap(self, times):
        """With 0, the right server answers from now on."""
        with self.lock:
            self.is_swapping, self.swaps, self.wrong_requests = times > 0, times, 0

    def keys(self, bucket):
        return {each["Key"] for page in self.s3.get_paginator("list_objects_v2").paginate(Bucket=bucket) for each in page.get("Contents", [])}

    def copy(self):
        """Makes "stale" a copy of the right bucket. No cluster runs meanwhile."""
        right, stale = self.keys("right"), self.keys("stale")
        for key in stale - right:
            self.s3.delete_object(Bucket="stale", Key=key)
        for key in right - stale:
            self.s3.put_object(Bucket="stale", Key=key, Body=self.s3.get_object(Bucket="right", Key=key)["Body"].read())

    def handle_error(self, *_):
        """Clients hang up when they are stopped."""

    def __exit__(self, *_):
        self.s3.close()
        self.shutdown()
        self.server_close()
