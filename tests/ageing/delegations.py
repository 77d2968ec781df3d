"""A client that holds a read delegation while another one changes the file."""

import concurrent.futures
import struct
import time

from client import CLOSE, CURRENT_STATEID, OK, OPEN, Client, NfsError, opaque, read_opaque, split, u32

LEASE_S = 60  # as deploy/local/cluster sets it
RECALL_PATIENCE_S, POLL_S = 3, 0.1
CALL, CB_COMPOUND, CB_RECALL, CB_SEQUENCE = 0, 1, 4, 11
DELEGRETURN, READ_WITH_DELEGATION, DELEGATE_READ, BACK_CHANNEL = 8, 0x101, 1, 2


def skip_opaque(data, at):
    return at + len(opaque(read_opaque(data, at)))


class Holder(Client):
    """Answers callbacks while it waits for its own replies."""

    session_flags = BACK_CHANNEL

    def __init__(self, address):
        self.recalled = set()
        super().__init__(address, minor_version=2)

    def receive_record(self):
        while (record := super().receive_record())[4:8] == u32(CALL):
            arguments = record[skip_opaque(record, skip_opaque(record, 28) + 4):]
            reply = record[:4] + u32(1, 0, 0, 0, 0)
            if record[20:24] == u32(CB_COMPOUND):
                reply += self._answer(arguments)
            self.send_record(reply)
        return record

    def _answer(self, arguments):
        """To CB_SEQUENCE and at most one more operation (RFC 8881 20.2, 20.9)."""
        at = skip_opaque(arguments, 0)
        tag, (count, first) = arguments[:at], struct.unpack_from(">II", arguments, at + 8)
        assert first == CB_SEQUENCE and count <= 2, arguments.hex()
        slot, lists = arguments[at + 16:at + 44], int.from_bytes(arguments[at + 48:at + 52], "big")
        at += 52
        for _ in range(lists):  # of referring calls
            at += 20 + 8 * int.from_bytes(arguments[at + 16:at + 20], "big")
        second = arguments[at:at + 4]
        if second == u32(CB_RECALL):
            self.recalled.add(arguments[at + 4:at + 20])
        return u32(OK) + tag + u32(count, CB_SEQUENCE, OK) + slot + slot[-4:] + (second and second + u32(OK))

    def ask_for_delegation(self, path):
        """Its stateid, or None."""
        way, name = split(path)
        request = u32(OPEN, 0, READ_WITH_DELEGATION, 0) + self.owner + u32(0, 0) + name
        result = self._call(*way, request, u32(CLOSE, 0) + CURRENT_STATEID)[8 * len(way) + 8:]
        at = 44 + 4 * int.from_bytes(result[40:44], "big")
        return result[at + 4:at + 20] if result[at:at + 4] == u32(DELEGATE_READ) else None

    def await_recall(self, stateid):
        """A fault may lose or delay it."""
        deadline = time.monotonic() + RECALL_PATIENCE_S
        while stateid not in self.recalled and time.monotonic() < deadline:
            time.sleep(POLL_S)
            self._call()
        return stateid in self.recalled

    def give_back(self, path, stateid):
        self._on_file(path, u32(DELEGRETURN) + stateid)


class Delegations:
    def __init__(self, address):
        self.address = address
        self.granted, self.recalled = 0, 0

    def hold_during(self, path, change):
        """Calls `change`, which must not succeed before the delegation is back or may have been revoked."""
        holder = Holder(self.address)  # an idle one may have ignored a callback, or lost its back channel
        safe_until = time.monotonic() + LEASE_S
        stateid = holder.ask_for_delegation(path)
        if stateid is None:
            return change()
        self.granted += 1
        with concurrent.futures.ThreadPoolExecutor(1) as writer:
            changed = writer.submit(change)
            self.recalled += holder.await_recall(stateid)
            too_early = changed.done() and not changed.exception() and time.monotonic() < safe_until
            try:
                holder.give_back(path, stateid)
            except NfsError:
                if time.monotonic() < safe_until:
                    raise
        assert not too_early, f"{path} was changed while it was delegated"
        return changed.result()
