"""An S3 server in memory, for what no real server here does: it archives objects, and has any lifecycle rules."""

import collections
import hashlib
import http.server
import re
import threading
import urllib.parse


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def listing(self, bucket, query):
        prefix, after = query.get("prefix", ""), query.get("continuation-token") or query.get("start-after", "")
        objects = self.server.buckets[bucket]

        def shown(key):
            return prefix + "".join(key[len(prefix):].partition("/")[:2]) if "delimiter" in query else key
        names = sorted({shown(key) for key in objects if key.startswith(prefix) and shown(key) > after})
        page = names[:int(query.get("max-keys", 1000))]
        rows = "".join(f"<CommonPrefixes><Prefix>{name}</Prefix></CommonPrefixes>" if name.endswith("/") else
                       f"<Contents><Key>{name}</Key><Size>{len(objects[name])}</Size>"
                       f"<StorageClass>{'GLACIER' if name in self.server.archived else 'STANDARD'}</StorageClass></Contents>" for name in page)
        more = f"<NextContinuationToken>{page[-1]}</NextContinuationToken>" if page != names else ""
        return f"<ListBucketResult><IsTruncated>{'true' if more else 'false'}</IsTruncated>{rows}{more}</ListBucketResult>"

    def answer(self, body):
        """The status and the content, or the status and the code of an error."""
        server, url = self.server, urllib.parse.urlsplit(self.path)
        bucket, _, key = urllib.parse.unquote(url.path)[1:].partition("/")
        query, objects = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True)), server.buckets[bucket]
        if "lifecycle" in query:
            return (200, server.rules.encode()) if server.rules else (404, "NoSuchLifecycleConfiguration")
        if "versioning" in query:
            return 200, b"<VersioningConfiguration>%s</VersioningConfiguration>" % (b"<Status>Enabled</Status>" * server.is_versioned)
        if "list-type" in query:
            return 200, self.listing(bucket, query).encode()
        if not key:
            return (200, b"") if self.command == "PUT" else (501, "NotImplemented")
        if self.command == "PUT":
            objects[key] = body
            return 200, b""
        if self.command == "DELETE":
            objects.pop(key, None)
            return 204, b""
        if key not in objects:
            return 404, "NoSuchKey"
        if key in server.archived:
            return 403, "InvalidObjectState"
        wanted = re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("Range", ""))
        return (206, objects[key][int(wanted[1]):int(wanted[2]) + 1]) if wanted else (200, objects[key])

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with self.server.lock:
            status, content = self.answer(body)
        if isinstance(content, str):
            content = f"<Error><Code>{content}</Code></Error>".encode()
        self.send_response_only(status)
        self.send_header("ETag", f'"{hashlib.md5(body or content).hexdigest()}"')
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_DELETE = serve


class Server(http.server.ThreadingHTTPServer):
    """As those of s3_servers.py, without TLS. It takes any key, and every bucket exists."""

    request_queue_size = 256
    block_on_close = False

    def __init__(self, case):
        super().__init__(("127.0.0.1", 0), Handler)
        self.address, self.port = self.server_address
        self.endpoint = f"http://{self.address}:{self.port}"
        self.buckets = collections.defaultdict(dict)
        self.archived = set()  # keys, in any bucket
        self.rules = ""  # a LifecycleConfiguration
        self.is_versioned = False
        self.lock = threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()
        case.addCleanup(self.server_close)
        case.addCleanup(self.shutdown)

    def handle_error(self, *_):
        """Clients hang up when they are stopped."""
