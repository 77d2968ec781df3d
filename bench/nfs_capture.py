"""The NFSv4 requests in a packet capture, and the round trips between zones that they took."""
import collections
import dataclasses
import statistics
import struct
from collections.abc import Iterator, Sequence

NFS_PORT = 2049
PCAP_HEADER_BYTES, PACKET_HEADER_BYTES, ETHERNET_BYTES = 24, 16, 14
SYN = 2
CALL, REPLY = 0, 1
GETATTR, OPEN, PUTFH, SAVEFH, SEQUENCE = 9, 18, 22, 32, 53
NAMES = {3: "ACCESS", 4: "CLOSE", 5: "COMMIT", 6: "CREATE", 8: "DELEGRETURN", 11: "LINK",
         12: "LOCK", 14: "LOCKU", 15: "LOOKUP", 18: "OPEN", 21: "OPEN_DOWNGRADE", 25: "READ",
         26: "READDIR", 27: "READLINK", 28: "REMOVE", 29: "RENAME", 34: "SETATTR", 38: "WRITE",
         60: "COPY", 68: "READ_PLUS", 69: "SEEK", 71: "CLONE"}
# Larger reads and writes go to the data nodes, so they are a kind of their own.
INLINE_RECORD_BYTES = 17_000


@dataclasses.dataclass(frozen=True)
class Request:
    began_s: float
    took_s: float
    kind: str


def word(data: bytes, at: int) -> int:
    return int.from_bytes(data[at:at + 4], "big")


def behind_opaque(data: bytes, at: int) -> int:
    return at + 4 + (word(data, at) + 3) // 4 * 4


class Stream:
    """One direction of a TCP connection. Each RPC record must be a single fragment."""

    def __init__(self, first_sequence: int) -> None:
        self.first_sequence = first_sequence
        self.received = 0
        self.early: list[tuple[int, bytes]] = []
        self.unread = b""

    def add(self, sequence: int, payload: bytes) -> Iterator[bytes]:
        """Yields the records that this segment completes."""
        self.early = sorted([*self.early, ((sequence - self.first_sequence) % 2**32, payload)])
        while self.early and self.early[0][0] <= self.received:
            offset, payload = self.early.pop(0)
            self.unread += payload[self.received - offset:]
            self.received = max(self.received, offset + len(payload))
        while len(self.unread) >= (end := 4 + (word(self.unread, 0) & 0x7fffffff)):
            record, self.unread = self.unread[4:end], self.unread[end:]
            yield record


def segments(pcap: bytes) -> Iterator[tuple[float, bytes]]:
    """The time and bytes of each TCP segment in a capture of IPv4 over Ethernet."""
    at = PCAP_HEADER_BYTES
    while at + PACKET_HEADER_BYTES <= len(pcap):
        seconds, microseconds, size, _ = struct.unpack_from("=4I", pcap, at)
        at += PACKET_HEADER_BYTES
        ip, at = pcap[at + ETHERNET_BYTES:at + size], at + size
        # With segmentation offload, the total length may be zero.
        yield seconds + microseconds / 1e6, ip[(ip[0] & 15) * 4:word(ip, 0) & 0xffff or None]


def records(pcap: bytes) -> Iterator[tuple[float, int, int, bytes]]:
    """The time, source port, target port and bytes of each RPC record."""
    streams: dict[tuple[int, int], Stream] = {}
    for when, tcp in segments(pcap):
        source, target, sequence = struct.unpack_from(">HHI", tcp)
        if tcp[13] & SYN:
            streams[source, target] = Stream(sequence + 1)
        payload = tcp[(tcp[12] >> 4) * 4:]
        if payload and (source, target) in streams:
            for record in streams[source, target].add(sequence, payload):
                yield when, source, target, record
    if any(stream.early for stream in streams.values()):
        raise ValueError("the capture lost packets")


def kind_of(call: bytes) -> str | None:
    """The operation that a COMPOUND is sent for; None if it only renews the lease."""
    verifier = behind_opaque(call, 28)
    tag = behind_opaque(call, verifier + 4)
    at = behind_opaque(call, tag) + 8
    kind = None
    for _ in range(word(call, at - 4)):
        operation, at = word(call, at), at + 4
        if operation == SEQUENCE:
            at += 32
        elif operation == PUTFH:
            at = behind_opaque(call, at)
        elif operation == GETATTR:
            kind, at = "GETATTR", at + 4 + 4 * word(call, at)
        elif operation == OPEN and word(call, behind_opaque(call, at + 20)):
            return "OPEN-create"
        elif operation != SAVEFH:
            return NAMES.get(operation, f"op{operation}")
    return kind


def requests_in(pcap: bytes) -> Iterator[Request]:
    """The answered requests of one client. Callbacks are left out."""
    calls: dict[tuple[int, bytes], tuple[float, bytes]] = {}
    for when, source, target, record in records(pcap):
        xid, direction = record[:4], word(record, 4)
        if target == NFS_PORT and direction == CALL:
            calls[source, xid] = when, record
        elif source == NFS_PORT and direction == REPLY and (target, xid) in calls:
            began, call = calls.pop((target, xid))
            kind = kind_of(call)
            if kind in ("READ", "WRITE") and len(call) + len(record) > INLINE_RECORD_BYTES:
                kind = f"{kind}-large"
            if kind:
                yield Request(began, when - began, kind)


def latencies_by_kind(requests: Sequence[Request]) -> dict[str, list[float]]:
    by_kind = collections.defaultdict(list)
    for request in sorted(requests, key=lambda request: request.took_s):
        by_kind[request.kind].append(request.took_s)
    return by_kind


def round_trips(requests: Sequence[Request], round_trip_s: float) -> float:
    """The whole round trips that the requests waited for. Those that overlap count once.

    A busy machine makes outliers, so the slowest third of a kind counts like the next request.
    """
    most_s = {kind: each[(len(each) - 1) * 2 // 3]
              for kind, each in latencies_by_kind(requests).items()}
    waited_s = until_s = 0.0
    for request in sorted(requests, key=lambda request: request.began_s):
        trips = int(min(request.took_s, most_s[request.kind]) / round_trip_s)
        end_s = request.began_s + trips * round_trip_s
        waited_s += max(0, end_s - max(until_s, request.began_s))
        until_s = max(until_s, end_s)
    return waited_s / round_trip_s


def extra_latency_s(requests: Sequence[Request], alone: Sequence[Request]) -> float:
    """By how much a request is slower than those of its kind in `alone`, comparing medians."""
    before, after = latencies_by_kind(alone), latencies_by_kind(requests)
    return sum(len(after[kind]) * (statistics.median(after[kind]) - statistics.median(before[kind]))
               for kind in after.keys() & before.keys()) / len(requests)
