#!/usr/bin/env python3
"""Commands take months and years, and say on standard error when they will delete something.

usage: durations_test.py OPENEFS_BINARY
"""

import datetime
import json
import unittest

import dev

DAY_S = 86_400


def utc(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc)


def days_of(months, start):
    years, month = divmod(start.month - 1 + months, 12)
    return (datetime.date(start.year + years, month + 1, 1) - start.date().replace(day=1)).days


class Durations(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dev = dev.Dev()
        cls.addClassCleanup(cls.dev.stop)

    def setUp(self):
        self.fs = self.must("fs", "create", "--no-mount-targets").stdout.strip()

    def must(self, *words):
        done = self.dev.run(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def json(self, *words):
        return json.loads(self.must(*words, "--json").stdout)

    def test_m_means_minutes_and_says_so(self):
        done = self.must("snapshot", "create", self.fs, "year-end", "--keep", "6m")
        snapshot, = self.json("snapshot", "list", self.fs)
        self.assertAlmostEqual(snapshot["ExpiryTime"] - snapshot["CreationTime"], 360, delta=30)
        self.assertEqual(done.stdout, f"{snapshot['SnapshotId']} is available as .snapshot/year-end\n")
        self.assertEqual(done.stderr, f"It will be deleted in 6 minutes, at {utc(snapshot['CreationTime'] + 360):%F %H:%M} UTC.\n")
        self.assertRegex(self.must("snapshot", "restore", self.fs, "year-end").stderr, "before-restore-.* stays until you delete it")

    def test_snapshots_are_kept_for_calendar_months(self):
        for keep, months in ("6mo", 6), ("1month", 1), ("7y", 84), ("2years", 24):
            before = datetime.datetime.now(datetime.timezone.utc)
            snapshot = self.json("snapshot", "create", self.fs, keep, "--keep", keep)
            self.assertIn(round((snapshot["ExpiryTime"] - snapshot["CreationTime"]) / DAY_S),
                          {days_of(months, before), days_of(months, utc(snapshot["CreationTime"]))})
        for wrong in "6M", "6", "mo", "0y", "1.5y", "1y6mo", "99999999999y":
            self.assertIn("is not a duration", self.dev.run("snapshot", "create", self.fs, "--keep", wrong).stderr)
        self.assertIn("RetainMinutes", self.dev.run("snapshot", "create", self.fs, "--keep", "4000000000y").stderr)

    def test_long_retention_is_spelled_in_years(self):
        for keep, spelled in ("2555d", "7 years"), ("5y", "5 years"), ("400d", "1 year and 5 weeks"):
            self.assertIn(f"deleted in {spelled}, at", self.must("snapshot", "create", self.fs, keep, "--keep", keep).stderr)

    def test_schedules(self):
        done = self.must("snapshot", "policy", self.fs, "--schedule", "oops:1m:12", "--schedule", "monthly:1mo:12")
        self.assertEqual([line.split() for line in done.stdout.splitlines()[1:3]], [["oops", "1m", "12"], ["monthly", "30d", "12"]])
        self.assertEqual(done.stderr, "oops: a snapshot every 1 minute; each will be deleted after about 12 minutes.\n"
                                      "monthly: a snapshot every 30 days; each will be deleted after about 360 days.\n")

    def test_backups(self):
        self.assertIn("will be deleted in 2 days, at 20", self.must("backup", "create", self.fs, "--keep-days", "2", "--no-wait").stderr)
        self.assertIn("--keep is 6 minutes", self.dev.run("backup", "create", self.fs, "--keep", "6m").stderr)
        self.must("backup", "create", self.fs, "--keep", "4y")
        self.assertEqual({point["Lifecycle"]["DeleteAfterDays"] for point in self.json("backup", "list", self.fs)}, {2, 1461})
        self.assertIn("kept 35 days", self.must("backup", "policy", self.fs, "on").stdout)

    def test_replication(self):
        other = self.must("fs", "create", "--no-mount-targets").stdout.strip()
        self.must("replication", "protection", other, "off")
        self.assertRegex(self.must("replication", "create", self.fs, "--to", other).stderr, "old files.* deleted in 5 weeks, at 20")
        self.assertIn("failback will be deleted at about 20", self.must("replication", "delete", self.fs).stderr)

    def test_other_options(self):
        self.assertIn(f"{30 * DAY_S} s", self.must("cluster", "set", "--rebuild-after", "1mo").stdout)
        self.assertIn("900 s", self.must("cluster", "set", "--rebuild-after", "15m").stdout)
        self.must("fs", "update", self.fs, "--ia-after", "6mo")
        self.assertEqual(self.dev.client("efs").describe_lifecycle_configuration(FileSystemId=self.fs)["LifecyclePolicies"],
                         [{"TransitionToIA": "AFTER_180_DAYS"}])


if __name__ == "__main__":
    dev.run_tests()
