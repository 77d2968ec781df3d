#!/usr/bin/python3
"""Transfers keep many requests under way to a distant bucket, backup store or peer, and few to one that throttles.

usage: distant_test.py OPENEFS_BINARY [Bucket|Elsewhere]
"""

import unittest

import distant
from distant import KIB, MIB, OBJECT, PACK


class DistantCase(unittest.TestCase):
    def setUp(self):
        self.s3 = distant.WatchedServer(self)
        self.site = distant.Site(self)

    def check_files(self):
        self.assertEqual(self.site.wrong_files(self.site.sizes), [])


class Bucket(DistantCase):
    def test_one_file_moves_there_and_back(self):
        site, s3 = self.site, self.s3
        site.set_bucket("cold", s3.endpoint)
        site.write(1, 64 * MIB)
        s3.watch("PUT", OBJECT, gather=8)
        site.make_cold()
        self.assertEqual((s3.counts["most"], s3.counts["served"]), (8, 8))

        s3.watch("GET", OBJECT, gather=16, skip=24)
        site.drain()
        self.assertGreaterEqual(s3.counts["most"], 16)
        self.assertEqual(s3.counts["served"], 64)
        self.check_files()

    def test_small_files_move_together_unless_the_bucket_throttles(self):
        site, s3, files = self.site, self.s3, 100
        site.set_bucket("cold", s3.endpoint)
        site.write(files, 128 * KIB)
        s3.watch("PUT", OBJECT, gather=24, skip=32)
        site.make_cold()
        self.assertGreaterEqual(s3.counts["most"], 24)
        self.assertEqual(s3.counts["served"], files)

        site.write(files, 128 * KIB)
        s3.watch("PUT", OBJECT, capacity=3)
        site.make_cold()
        print(s3.counts)
        self.assertIn(s3.counts["refused"], range(1, files))
        self.check_files()


class Elsewhere(DistantCase):
    def test_cold_data_on_disks_moves_to_a_new_bucket(self):
        site, s3 = self.site, self.s3
        site.write(4, 16 * MIB)
        site.make_cold()
        s3.watch("PUT", OBJECT, gather=8)
        site.set_bucket("cold", s3.endpoint)
        distant.waiting.wait_for(lambda: s3.stored_bytes("cold") >= 64 * MIB, "the files are in the bucket")
        self.assertEqual((s3.counts["most"], s3.counts["served"]), (8, 8))
        self.check_files()

    def test_a_backup_uploads_many_packs_at_once(self):
        site, s3 = self.site, self.s3
        site.set_store(s3.endpoint)
        site.write(1, 128 * MIB)
        s3.watch("PUT", PACK, gather=7)
        point = site.back_up()
        self.assertGreaterEqual(s3.counts["most"], 7)
        site.command("backup", "restore", point, "--name", "restored")
        self.assertEqual(site.wrong_files(site.sizes, "restored"), [])

    def test_a_sync_fetches_many_batches_at_once(self):
        site, other = self.site, distant.Site(self, "eu-west-1")
        site.write(1, 64 * MIB)
        link = distant.SlowLink(self, site.api_port)
        replica = site.replicate_to(other, link)
        source = site.json("fs", "describe", "logs")["FileSystemId"]
        distant.waiting.wait_for(lambda: "LastReplicatedTimestamp" in other.destination(source), "the first sync")
        self.assertGreaterEqual(link.most_moving, 4)
        self.assertEqual(other.wrong_files(site.sizes, replica), [])


if __name__ == "__main__":
    distant.dev.run_tests()
