#!/usr/bin/python3
"""The region for which the command line signs S3 requests.

usage: s3_region_test.py OPENEFS_BINARY
"""

import http.server
import subprocess
import threading

import disaster


class RegionRecorder(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.regions.append(self.headers["Authorization"].split("/")[2])
        self.send_error(403)

    def log_message(self, *_):
        pass


class Region(disaster.DisasterCase):
    def test_the_order_is_that_of_the_aws_cli(self):
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), RegionRecorder))
        server.regions = []
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)

        def region(*options, **variables):
            subprocess.run([disaster.dev.OPENEFS, "backup", "inspect", "s3://backups", *self.key, *options,
                            "--endpoint", f"http://127.0.0.1:{server.server_port}"], capture_output=True,
                           env={"HOME": self.scratch, "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", **variables})
            return server.regions.pop()
        self.assertEqual(region(), "us-east-1")
        (self.scratch / ".aws").mkdir()
        (self.scratch / ".aws/config").write_text("\ufeff[default]\nregion = eu-west-1\n[profile far]\nregion = ap-south-1\n"
                                                  "aws_access_key_id = a\naws_secret_access_key = b\n", newline="\r\n")
        self.assertEqual(region(), "eu-west-1")
        self.assertEqual(region("--profile", "far"), "ap-south-1")
        self.assertEqual(region(AWS_PROFILE="far"), "ap-south-1")
        self.assertEqual(region(AWS_DEFAULT_REGION="us-west-1"), "us-west-1")
        self.assertEqual(region(AWS_DEFAULT_REGION="us-west-1", AWS_REGION="us-west-2"), "us-west-2")
        self.assertEqual(region("--region", "sa-east-1", AWS_REGION="us-west-2"), "sa-east-1")


if __name__ == "__main__":
    disaster.dev.run_tests()
