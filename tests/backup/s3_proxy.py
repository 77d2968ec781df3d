"""An HTTP proxy in front of an S3 server, which counts, delays, drops and corrupts."""

import collections
import http.client
import http.server
import random
import re
import threading
import time


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    upstream = None

    def log_message(self, *_):
        pass

    def forward(self, body):
        """With the client's Host header, which its signature covers."""
        for is_last in (False, True):
            self.upstream = self.upstream or http.client.HTTPConnection(*self.server.upstream, timeout=120)
            try:
                self.upstream.request(self.command, self.path, body or None, dict(self.headers))
                answer = self.upstream.getresponse()
                return answer, answer.read()
            except (OSError, http.client.HTTPException):
                self.upstream.close()
                self.upstream = None
                if is_last:
                    raise
        return None

    def serve(self):
        proxy = self.server
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        is_data = bool(re.search(r"/cold-data/\w{32}$", self.path))
        while proxy.state == "hung":
            time.sleep(0.1)
        with proxy.lock:
            luck = proxy.random.random()
            proxy.data_requests[self.command] += is_data
        self.close_connection = proxy.state == "down" or luck < proxy.drops / 2
        if self.close_connection:
            return
        time.sleep(proxy.delay_s)
        answer, content = self.forward(body)
        self.close_connection = luck < proxy.drops  # the request has taken effect
        if self.close_connection:
            return
        if is_data and answer.status == 206 and luck > 1 - proxy.corruptions:
            content = bytes([content[0] ^ 1]) + content[1:]
        self.send_response_only(answer.status)
        for name, value in answer.getheaders():
            if name.lower() not in ("connection", "content-length", "transfer-encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_DELETE = serve

    def finish(self):
        super().finish()
        if self.upstream:
            self.upstream.close()


class Proxy(http.server.ThreadingHTTPServer):
    """`server` is one of s3_servers.py, without TLS. The attributes may be changed at any time."""

    request_queue_size = 256
    block_on_close = False

    def __init__(self, server, address="127.0.0.1"):
        super().__init__((address, 0), Handler)
        self.upstream = server.address, server.port
        self.endpoint = f"http://{address}:{self.server_port}"
        self.state = "up"  # or "down": it hangs up; or "hung": it does not answer
        self.delay_s = 0
        self.drops = 0  # the share of requests that get no answer
        self.corruptions = 0  # the share of reads of data that get a flipped bit
        self.data_requests = collections.Counter()  # by method
        self.lock, self.random = threading.Lock(), random.Random(1)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """Clients hang up on a proxy that is slow, and are killed."""

    def __exit__(self, *_):
        self.state = "down"
        self.shutdown()
        self.server_close()
