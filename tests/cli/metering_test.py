#!/usr/bin/env python3
"""What the command line, CloudWatch and Prometheus tell of the throughput and the storage of `openefs dev`.

usage: metering_test.py OPENEFS_BINARY
"""

import concurrent.futures
import csv
import datetime
import json
import os
import re
import time
import unittest
import urllib.request

import dev
import nfs

try:
    import cbor2
    from botocore.auth import SigV4Auth
    from botocore.awsrequest import AWSRequest
    from botocore.credentials import Credentials
    from botocore.exceptions import ClientError
    from botocore.httpsession import URLLib3Session
except ImportError:
    dev.skip("python3-boto3 or python3-cbor2 is not installed")

FILES = 5
FILE_BYTES = 96 << 10
STORED_BYTES = 6144 + FILES * (FILE_BYTES + 2048)


class Cluster(unittest.TestCase):
    """Has the file system `filled`."""

    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev(metrics=f"127.0.0.1:{dev.free_port()}")
        cls.addClassCleanup(cls.dev.stop)
        cls.efs, cls.watch = cls.dev.client("efs"), cls.dev.client("cloudwatch")
        made = cls.ask("fs create filled --throughput-mode provisioned --provisioned-mibps 10 --ia-after 7")
        cls.fs, cls.address = made["FileSystemId"], made["MountTargets"][0]["IpAddress"]
        with nfs.Client(cls.address, cls.dev.nfs_port) as client:
            for i in range(FILES):
                assert client.write(b"%d" % i, os.urandom(FILE_BYTES)) == nfs.OK
        dev.wait(lambda: [point for point in cls.statistics("DataWriteIOBytes") if point["SampleCount"] == FILES])

    @classmethod
    def say(cls, command):
        done = cls.dev.run(*command.split())
        assert done.returncode == 0, done.stderr
        return done.stdout

    @classmethod
    def ask(cls, command):
        return json.loads(cls.say(command + " --json"))

    @classmethod
    def metric(cls, name):
        return {"Namespace": "AWS/EFS", "MetricName": name, "Dimensions": [{"Name": "FileSystemId", "Value": cls.fs}]}

    def scrape(self):
        with urllib.request.urlopen(f"http://{self.dev.metrics}/metrics") as answer:
            return answer.read().decode()

    @staticmethod
    def this_hour():
        return {"StartTime": time.time() - 1800, "EndTime": time.time() + 1800}

    @classmethod
    def statistics(cls, name, watch=None, **changes):
        request = {**cls.metric(name), **cls.this_hour(), "Period": 3600, "Statistics": ["Sum", "SampleCount", "Maximum"]}
        return (watch or cls.watch).get_metric_statistics(**{**request, **changes})["Datapoints"]

    def refused(self, command, why):
        done = self.dev.run(*command.split())
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(why, done.stderr)


class LimitsTest(Cluster):
    """On a cluster of its own, since a minute that ends without limits changes the metrics of `filled`."""

    def test_a_name_is_found_without_reading_the_meters_of_other_file_systems(self):
        def meters_read():
            return int(re.findall(r'operation_seconds_count{operation="read_meter"} (\d+)', self.scrape())[0])

        def read_by_a_command():
            before = meters_read()
            self.say("snapshot list filled")
            return meters_read() - before

        others = [self.efs.create_file_system()["FileSystemId"] for _ in range(10)]
        dev.wait(lambda: {each["LifeCycleState"] for each in self.efs.describe_file_systems()["FileSystems"]} == {"available"})
        self.assertLess(min(read_by_a_command() for _ in range(5)), len(others))  # jobs read meters too

    def test_limits_follow_the_cluster_unless_they_are_set(self):
        self.say("fs create limited --no-mount-targets")
        for command, mibps in [("fs list", 0), ("cluster set --throughput-limits on", 100),
                               ("fs update limited --limits off", 0), ("fs update limited --throughput-mode bursting", 0),
                               ("fs update limited --limits default", 100),
                               ("cluster set --throughput-limits off", 0), ("fs update limited --highest-mibps 7", 7),
                               ("fs update limited --highest-mibps 0 --throughput-mode elastic", 5120),
                               ("cluster set --throughput-limits never", 0), ("fs update limited --highest-mibps 7", 7),
                               ("fs update limited --highest-mibps 0", 0), ("cluster set --throughput-limits off", 5120)]:
            self.say(command)
            throughput = self.ask("fs describe limited")["Meter"]["Throughput"]
            self.assertEqual(throughput.get("PermittedThroughput", 0), mibps << 20, command)
        self.refused("fs update limited --highest-mibps 2 --guaranteed-mibps 3", "must not be more")
        self.refused("fs update limited --highest-mibps nan", "HighestMibps")
        self.refused("fs update limited", "At least 1")
        self.refused("fs update limited --throughput-mode provisioned --provisioned-mibps 9 --highest-mibps 0.5", "HighestMibps")
        self.assertEqual(self.ask("fs describe limited")["ThroughputMode"], "elastic")


class MeteringTest(Cluster):
    def watch_as(self, user):
        identity, secret = (word.split("=", 1)[1] for word in self.say("access create " + user).split()[1:])
        return self.dev.client("cloudwatch", aws_access_key_id=identity, aws_secret_access_key=secret)

    def test_describe_says_when_a_limit_slows_a_file_system(self):
        def mount(arguments):
            address = self.ask("fs create " + arguments)["MountTargets"][0]["IpAddress"]
            return nfs.Client(address, self.dev.nfs_port)

        with mount("free --limits off") as free, mount("throttled --highest-mibps 1") as throttled:
            def slowed():
                for client in (free, throttled) * 20:
                    self.assertEqual(client.write(b"file", bytes(FILE_BYTES)), nfs.OK)
                return "SLOWED  a limit delayed" in self.say("fs describe throttled")
            dev.wait(slowed)
        self.assertNotIn("SLOWED", self.say("fs describe free"))

    def test_describe_does_not_call_a_file_system_below_its_limit_slowed(self):
        writes = 500  # The token bucket starts empty, which may delay the first few. They stay below one percent.
        made = self.ask("fs create roomy --highest-mibps 1000")
        with nfs.Client(made["MountTargets"][0]["IpAddress"], self.dev.nfs_port) as client:
            for _ in range(writes):
                self.assertEqual(client.write(b"file", b"data"), nfs.OK)
        roomy = [{"Name": "FileSystemId", "Value": made["FileSystemId"]}]
        dev.wait(lambda: sum(point["SampleCount"] for point in self.statistics("DataWriteIOBytes", Dimensions=roomy)) == writes)
        self.assertEqual(self.ask("fs describe roomy")["Meter"]["Throughput"]["PermittedThroughput"], 1000 << 20)
        self.assertNotIn("SLOWED", self.say("fs describe roomy"))

    def test_a_life_cycle_is_changed_in_parts(self):
        self.say("fs create cold --no-mount-targets --ia-after 30 --back-after-access")
        self.say("fs update cold --archive-after 90 --throughput-mode elastic")
        self.assertIn("to IA after 30 d, to Archive after 90 d, back after one access", self.say("fs describe cold"))
        self.say("fs update cold --archive-after 0 --throughput-mode bursting --no-back-after-access")
        self.assertRegex(self.say("fs describe cold"), r"(?s)to IA after 30 d\n.*credits 2.1 TiB")
        self.say("fs update cold --throughput-mode provisioned --provisioned-mibps 9")
        self.refused("fs update cold --ia-after 7 --provisioned-mibps 4", "TooManyRequests")
        self.assertIn("to IA after 30 d", self.say("fs describe cold"))
        self.refused("fs update cold --name warm --highest-mibps 3 --provisioned-mibps 4", "TooManyRequests")
        self.assertNotRegex(self.say("fs describe cold"), r"\b3(\.0)? MiB/s")
        self.refused("fs create wrong --archive-after 90", "elastic")
        dev.wait(lambda: "wrong" not in self.say("fs list"))

    def test_one_zone(self):
        done = self.dev.run("fs", "create", "--zone", "az-c", "--json")
        self.assertIn("it is lost if", done.stderr)
        made = json.loads(done.stdout)
        target, = made["MountTargets"]
        self.assertEqual((made["AvailabilityZoneName"], made["AvailabilityZoneId"]), ("az-c", target["AvailabilityZoneId"]))
        self.assertRegex(self.say("cluster status"), "standard in az-c .* healthy")

    def test_the_usage_report_has_what_decides_a_price(self):
        made = self.ask("fs create priced --zone az-c --throughput-mode elastic")
        with nfs.Client(made["MountTargets"][0]["IpAddress"], self.dev.nfs_port) as client:
            dev.wait(lambda: client.write(b"file", b"x") == nfs.OK)
        month, *_ = dev.wait(lambda: [month for month in self.ask("fs usage priced") if month["DataWriteIOBytes"]])
        self.assertEqual(month["FileSystemType"], "OneZone")
        self.assertGreaterEqual(month["ElasticWriteBytes"], 32 << 10)
        month = self.ask("fs usage filled")[0]
        self.assertEqual((month["FileSystemType"], month["ElasticWriteBytes"]), ("Regional", 0))

    def test_access_points_have_rates_and_a_size(self):
        point = self.ask("access-point create filled")["AccessPointId"]
        self.say(f"access-point update {point} --guaranteed-mibps 1.5 --highest-mibps 4")
        self.assertIn(f"1.5 MiB/s guaranteed, at most 4 MiB/s for {point}", self.say("fs describe filled"))
        self.assertEqual(self.ask(f"fs du --access-point {point}")["Bytes"], STORED_BYTES)
        self.refused("fs du filled /nowhere", "no such file")

    def test_top(self):
        made = self.ask("fs create busy")
        with self.dev.load(made["MountTargets"][0]["IpAddress"]):
            dev.wait(lambda: "bench" in self.say("top --once"))
            top = self.ask("top busy --once")
        client, = top["Clients"]
        self.assertGreater(client["WrittenBytesPerSecond"], 0)
        self.assertAlmostEqual(sum(one["RequestsPerSecond"] for one in top["Directories"]), client["RequestsPerSecond"], delta=3)

    def test_top_prints_no_controls_of_a_name(self):
        name = nfs.opaque("evil\u009b2J\u202e".encode())
        with nfs.Client(self.ask("fs create hostile")["MountTargets"][0]["IpAddress"], self.dev.nfs_port) as client:
            self.assertEqual(client.call(nfs.u32(24), nfs.u32(6, 2) + name + nfs.u32(0, 0))[0], nfs.OK)  # mkdir

            def shown():
                with concurrent.futures.ThreadPoolExecutor() as pool:
                    top = pool.submit(self.say, "top hostile --once")
                    while concurrent.futures.wait([top], 0.1).not_done:
                        client.call(nfs.u32(24), nfs.u32(15) + name)
                return "evil" in top.result() and top.result()
            self.assertTrue(dev.wait(shown).isascii())

    def test_statistics(self):
        written, = self.statistics("DataWriteIOBytes")
        self.assertEqual((written["Sum"], written["Maximum"], written["Unit"]), (FILES * FILE_BYTES, FILE_BYTES, "Bytes"))
        self.assertEqual(self.statistics("TimeSinceLastSync"), [])
        self.assertEqual(self.statistics("DataWriteIOBytes", Unit="Seconds"), [])
        counted, = self.statistics("DataWriteIOBytes", Unit="Count", Statistics=["SampleCount"])
        self.assertEqual((counted["SampleCount"], counted["Unit"]), (FILES, "Count"))
        self.assertEqual(self.statistics("DataWriteIOBytes", Dimensions=[]), [])
        for code, change in [("Value", {"Period": 90}), ("Value", {"EndTime": 0}), ("Value", {"Statistics": ["Median"]}),
                             ("Combination", {"StartTime": 0})]:
            with self.assertRaisesRegex(ClientError, f"InvalidParameter{code}"):
                self.statistics("DataWriteIOBytes", **change)

    def call_in_cbor(self, action, members, secret=None):
        """Debian's botocore only signs: it is older than this protocol."""
        url = f"{self.watch.meta.endpoint_url}/service/GraniteServiceVersion20100801/operation/{action}"
        request = AWSRequest("POST", url, {"smithy-protocol": "rpc-v2-cbor", "content-type": "application/cbor"},
                             cbor2.dumps(members, datetime_as_timestamp=True))
        key = Credentials(self.dev.environment["AWS_ACCESS_KEY_ID"], secret or self.dev.environment["AWS_SECRET_ACCESS_KEY"])
        SigV4Auth(key, "monitoring", "us-east-1").add_auth(request)
        reply = URLLib3Session().send(request.prepare())
        self.assertEqual(reply.headers["smithy-protocol"], "rpc-v2-cbor")
        return cbor2.loads(reply.content), reply.headers.get("x-amzn-query-error")

    def test_cbor(self):
        hour = {name: datetime.datetime.fromtimestamp(second, datetime.timezone.utc) for name, second in self.this_hour().items()}
        request = {**self.metric("DataWriteIOBytes"), **hour, "Period": 3600, "Statistics": ["Sum"]}
        point, = self.call_in_cbor("GetMetricStatistics", request)[0]["Datapoints"]
        self.assertEqual([point], self.watch.get_metric_statistics(**request)["Datapoints"])
        self.assertIsInstance(point["Sum"], float)
        body, error = self.call_in_cbor("GetMetricStatistics", {**request, "Period": 90})
        self.assertEqual(body["__type"], "com.amazonaws.cloudwatch#InvalidParameterValueException")
        self.assertEqual(error, "InvalidParameterValue;Sender")
        self.assertEqual(self.call_in_cbor("ListMetrics", [])[1], "SerializationException;Sender")
        self.assertEqual(self.call_in_cbor("PutMetricData", {})[1], "InvalidAction;Sender")
        self.assertEqual(self.call_in_cbor("ListMetrics", {}, "wrong")[1], "SignatureDoesNotMatch;Sender")

    def test_utilization_by_metric_math(self):
        def query(name, metric, stat):
            return {"Id": name, "ReturnData": False, "MetricStat": {"Metric": self.metric(metric), "Period": 3600, "Stat": stat}}
        result, = self.watch.get_metric_data(**self.this_hour(), MetricDataQueries=[
            query("m1", "MeteredIOBytes", "Sum"), query("m2", "PermittedThroughput", "Average"),
            {"Id": "e1", "Expression": "(m1/PERIOD(m1))*100/m2", "Label": "<used> & more"}])["MetricDataResults"]
        self.assertEqual(result["Label"], "<used> & more")
        self.assertAlmostEqual(result["Values"][0], self.statistics("MeteredIOBytes")[0]["Sum"] / 36 / (100 << 20))  # it has credits

    def test_a_long_label_is_cut_between_characters(self):
        query = {"Id": "m", "Label": "a" + "é" * 600, "MetricStat": {"Metric": self.metric("TotalIOBytes"), "Period": 3600, "Stat": "Sum"}}
        result, = self.watch.get_metric_data(**self.this_hour(), MetricDataQueries=[query])["MetricDataResults"]
        self.assertEqual(result["Label"], "a" + "é" * 511)

    def test_the_end_of_credits_is_foreseen(self):
        """The file system earns next to nothing, so its credits last as long as its load takes to spend them."""
        throughput = self.ask("fs describe filled")["Meter"]["Throughput"]
        self.assertNotIn("CreditSecondsLeft", throughput)  # its load stays within what is provisioned
        made = self.ask("fs create spending --throughput-mode bursting")
        gauge = f'openefs_efs_burst_credit_left_seconds{{file_system="{made["FileSystemId"]}"}} '
        with self.dev.load(made["MountTargets"][0]["IpAddress"]):
            dev.wait(lambda: gauge in self.scrape())
        throughput = self.ask("fs describe spending")["Meter"]["Throughput"]
        self.assertEqual(throughput["ThroughputWithoutCredits"], 1 << 20)
        spent = throughput["CreditSecondsLeft"] * throughput["MeteredBytesPerSecond"]
        self.assertAlmostEqual(spent / throughput["BurstCreditBalance"], 1, delta=0.05)

    def test_statistics_of_single_samples_have_no_points(self):
        queries = [{"Id": f"m{i}", "MetricStat": {"Metric": self.metric("TotalIOBytes"), "Period": 3600, "Stat": stat}}
                   for i, stat in enumerate(["Sum", "p99", "tm99", "TM(10%:90%)", "IQM"])]
        results = self.watch.get_metric_data(**self.this_hour(), MetricDataQueries=queries)["MetricDataResults"]
        self.assertEqual([len(result["Values"]) for result in results], [1, 0, 0, 0, 0])

    def test_metrics_keep_to_accounts_and_policies(self):
        stranger = self.watch_as("bob --account 111111111111")
        self.assertEqual((stranger.list_metrics()["Metrics"], self.statistics("TotalIOBytes", stranger)), ([], []))
        with open(os.path.join(self.dev.directory, "policy"), "w") as policy:
            json.dump({"Statement": [{"Effect": "Allow", "Action": "cloudwatch:List*", "Resource": "*"}]}, policy)
        lister = self.watch_as("ann --policy " + policy.name)
        self.assertEqual(lister.list_metrics(**self.metric("TotalIOBytes"))["Metrics"], [self.metric("TotalIOBytes")])
        with self.assertRaisesRegex(ClientError, "AccessDenied"):
            self.statistics("TotalIOBytes", lister)

    def test_prometheus(self):
        gauge = f'openefs_efs_storage_bytes{{file_system="{self.fs}",storage_class="Standard"}} {STORED_BYTES}\n'
        dev.wait(lambda: gauge in self.scrape())
        self.assertIn("# TYPE openefs_efs_time_since_last_sync_seconds gauge\n", self.scrape())
        self.assertNotIn("\nopenefs_efs_time_since_last_sync_seconds", self.scrape())  # nothing is replicated
        made = self.ask("fs create scraped --throughput-mode provisioned --provisioned-mibps 130")

        def value(name):
            series = rf'^openefs_efs_{name}{{.*"{made["FileSystemId"]}".*}} (\S+)$'
            return sum(map(float, re.findall(series, self.scrape(), re.MULTILINE)))
        with nfs.Client(made["MountTargets"][0]["IpAddress"], self.dev.nfs_port) as client:
            self.assertEqual(client.write(b"file", bytes(FILE_BYTES)), nfs.OK)
            self.assertEqual(client.read(b"file", FILE_BYTES), bytes(FILE_BYTES))
            self.assertEqual(client.look(), nfs.OK)
            metered = FILE_BYTES + FILE_BYTES // 3 + 4096
            expected = {"data_write_io_bytes_total": FILE_BYTES, "data_read_io_bytes_total": FILE_BYTES,
                        "metadata_io_bytes_total": 4096, "total_io_bytes_total": 2 * FILE_BYTES + 4096,
                        "metered_io_bytes_total": metered, "client_metered_io_bytes_total": metered,
                        "client_requests_total": 3, "request_seconds_count": 3, "client_connections": 1,
                        "permitted_throughput_bytes": 130 << 20}
            dev.wait(lambda: value("permitted_throughput_bytes"))
            self.assertEqual({name: value(name) for name in expected}, expected)

    def test_percent_of_the_io_limit(self):
        # Each request makes a file and writes it: two of the 25,000 changes a second of provisioned throughput.
        used = sum(point["Maximum"] for point in self.statistics("PercentIOLimit", Period=60))
        self.assertAlmostEqual(used, 100 * FILES * 2 / 25_000 / 60)


class MonthsLaterTest(Cluster):
    def size(self):
        return self.ask("fs describe filled")["SizeInBytes"]

    def go_to_day(self, day):
        self.dev.options = ("--days-ahead", str(day))
        self.dev.restart(lambda: None)

    def total(self, column):
        return sum(month[column] for month in self.ask("fs usage filled"))

    def check_cold_bill(self, name, day):
        """All files are in that class. A read of one byte, and a file, cost 128 KiB there."""
        with nfs.mount(self.address, self.dev.nfs_port) as client:
            client.read(b"0", 1)
        dev.wait(lambda: self.total(f"{name}ReadBytes") == 128 << 10)
        dev.wait(lambda: f'file_system="{self.fs}",storage_class="{name}SizeOverhead"}} {FILES * (32 << 10)}\n' in self.scrape())
        months = len(self.ask("fs usage filled"))
        self.go_to_day(day + 70)
        dev.wait(lambda: len(self.ask("fs usage filled")) >= months + 2)
        self.assertAlmostEqual(self.ask("fs usage filled")[months][f"{name}GiBMonths"], FILES * (128 << 10) / 2**30)

    def test_classes_and_the_usage_report(self):
        self.go_to_day(70)
        dev.wait(lambda: self.size()["ValueInIA"] == FILES * FILE_BYTES)
        self.assertEqual(self.size()["ValueInStandard"], STORED_BYTES - FILES * FILE_BYTES)
        self.assertEqual(self.ask("fs du filled")["Classes"][1],
                         {"Name": "IA", "Bytes": FILES * FILE_BYTES, "Objects": FILES, "OverheadBytes": FILES * (32 << 10)})
        dev.wait(lambda: len(self.ask("fs usage filled")) >= 3)
        months = self.ask("fs usage filled")
        self.assertEqual(sum(month["DataWriteIOBytes"] for month in months), FILES * FILE_BYTES)
        whole, = csv.DictReader(self.say(f"fs usage filled --csv --month {months[1]['Month']}").splitlines())
        self.assertAlmostEqual(float(whole["StandardGiBMonths"]), STORED_BYTES / 2**30)
        self.assertAlmostEqual(float(whole["ProvisionedMibpsMonths"]), 10, delta=0.01)
        self.assertIn(self.fs, self.say("fs usage"))
        self.check_cold_bill("IA", 70)
        self.say("fs update filled --throughput-mode elastic --archive-after 90")
        dev.wait(lambda: self.size()["ValueInArchive"] == FILES * FILE_BYTES)
        self.check_cold_bill("Archive", 140)


if __name__ == "__main__":
    dev.run_tests()
