"""bench/nfs_capture.py: requests from packets, and round trips from requests."""

import struct
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))
import nfs_capture
from nfs_capture import Request

CLIENT, SERVER = 40000, 2049
FIRST_SEQUENCE = 2**32 - 50  # wraps within the first record


def u32(*values):
    return struct.pack(f">{len(values)}I", *values)


def opaque(data):
    return u32(len(data)) + data + bytes(-len(data) % 4)


SEQUENCE, PUTFH, GETATTR = u32(53) + bytes(32), u32(22) + opaque(b"handle"), u32(9, 2, 1, 1)
CLOSE = u32(4) + bytes(20)


def open_file(create):
    return u32(18, 0, 1, 0, 0, 0) + opaque(b"owner") + u32(create)


def record(body):
    return u32(0x80000000 | len(body)) + body


def call(xid, *operations):
    header = u32(xid, 0, 2, 100003, 4, 1, 1) + opaque(bytes(21)) + u32(0) + opaque(b"")
    return record(header + opaque(b"tag") + u32(1, 1 + len(operations)) + SEQUENCE + b"".join(operations))


def reply(xid, size=0):
    return record(u32(xid, 1) + bytes(size))


def packet(seconds, source, offset, payload, flags=0):
    tcp = struct.pack(">HHIIBB6x", source, CLIENT + SERVER - source, (FIRST_SEQUENCE + offset) % 2**32, 0, 5 << 4, flags)
    frame = bytes(14) + struct.pack(">BxH16x", 0x45, 40 + len(payload)) + tcp + payload
    return struct.pack("=4I", seconds, 0, len(frame), len(frame)) + frame


def requests(*packets):
    handshake = packet(0, CLIENT, -1, b"", flags=2) + packet(0, SERVER, -1, b"", flags=2)
    return list(nfs_capture.requests_in(bytes(24) + handshake + b"".join(packets)))


class Packets(unittest.TestCase):
    def test_a_compound_is_named_after_its_purpose(self):
        calls = [call(1), call(2, PUTFH, GETATTR), call(3, PUTFH, GETATTR, CLOSE), call(4, PUTFH, open_file(0), GETATTR),
                 call(5, PUTFH, open_file(1)), call(6, PUTFH, u32(25)), call(7, PUTFH, u32(25))]
        replies = [reply(xid) for xid in range(1, 7)] + [reply(7, 30_000)]
        found = requests(packet(1, CLIENT, 0, b"".join(calls)), packet(2, SERVER, 0, b"".join(replies)))
        self.assertEqual([each.kind for each in found], ["GETATTR", "CLOSE", "OPEN", "OPEN-create", "READ", "READ-large"])

    def test_segments_may_be_reordered_and_repeated(self):
        sent = call(1, PUTFH, CLOSE)
        found = requests(packet(1, CLIENT, 60, sent[60:]), packet(2, CLIENT, 0, sent[:70]), packet(3, CLIENT, 0, sent),
                         packet(5, SERVER, 0, reply(1)))
        self.assertEqual(found, [Request(2, 3, "CLOSE")])

    def test_a_callback_with_the_same_xid_is_no_reply(self):
        callback = call(1)
        found = requests(packet(1, CLIENT, 0, call(1, CLOSE)), packet(2, SERVER, 0, callback),
                         packet(4, SERVER, len(callback), reply(1)))
        self.assertEqual(found, [Request(1, 3, "CLOSE")])

    def test_a_gap_is_an_error(self):
        with self.assertRaisesRegex(ValueError, "lost packets"):
            requests(packet(1, CLIENT, 60, call(1, CLOSE)[60:]))


class RoundTrips(unittest.TestCase):
    def test_only_whole_ones_count(self):
        self.assertEqual(nfs_capture.round_trips([Request(0, 9, "READ"), Request(10, 29, "WRITE")], 10), 2)

    def test_overlapping_requests_count_once(self):
        self.assertEqual(nfs_capture.round_trips([Request(0, 21, "READ"), Request(5, 21, "READ")], 10), 2.5)

    def test_an_outlier_counts_like_its_kind(self):
        reads = [Request(0, 11, "READ"), Request(20, 12, "READ"), Request(40, 500, "READ")]
        self.assertEqual(nfs_capture.round_trips(reads, 10), 3)

    def test_extra_latency_is_averaged_over_requests(self):
        alone = [Request(0, 10, "WRITE"), Request(0, 1, "CLOSE")]
        together = [Request(0, 18, "WRITE")] * 3 + [Request(0, 1, "CLOSE")]
        self.assertEqual(nfs_capture.extra_latency_s(together, alone), 6)


if __name__ == "__main__":
    unittest.main()
