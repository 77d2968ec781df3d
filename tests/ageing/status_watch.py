"""Compares what status says of each zone with what the zone's client experiences."""

import collections
import json
import time

from cluster import ZONES
from workload import Loop

LOOK_EVERY_S = 4
# Status reuses a probe for 10 s, and a request that a fault has caught may wait out its timeout.
MAX_DISAGREEMENT_S = 30
SERVED, STALLED = "served", "stalled"


def claim(status, zone):
    """None if status commits to neither."""
    nfs = next((each["nfs"] for each in status.get("zones", []) if each["az"] == "az-" + zone), None)
    if status.get("verdict") == "unavailable" or nfs in ("stalled", "failing"):
        return STALLED
    return SERVED if status.get("verdict") == "healthy" or nfs == "serving" else None


def experience(before, after):
    """From a client's counts of operations at two looks. None if it got only part of its work done."""
    if after == before:
        return STALLED
    return SERVED if after["blob write"] + after["create"] > before["blob write"] + before["create"] else None


class StatusWatch:
    def __init__(self, run, workload):
        self.run, self.workers = run, dict(zip(ZONES, workload.workers))
        self.counts = {zone: worker.counts.copy() for zone, worker in self.workers.items()}
        self.looks = collections.Counter()  # by (claim, experience)
        self.streaks = {}  # by zone: its last (claim, experience), and since when
        self.longest_s = {SERVED: 0, STALLED: 0}  # of a disagreement, by claim
        self.loop = Loop(self.look, run.fail)

    def look(self):
        text = self.run.cluster.admin("cluster", "status", "--json").stdout
        status, now = json.loads(text or "{}"), time.monotonic()
        for zone, worker in self.workers.items():
            before, self.counts[zone] = self.counts[zone], worker.counts.copy()
            pair = said, felt = claim(status, zone), experience(before, self.counts[zone])
            self.looks[pair] += 1
            if zone not in self.streaks or self.streaks[zone][0] != pair:
                self.streaks[zone] = pair, now
            if said and felt and said != felt:
                self.judge(zone, said, felt, now - self.streaks[zone][1], text)
        return LOOK_EVERY_S

    def judge(self, zone, said, felt, seconds, status_text):
        self.longest_s[said] = max(self.longest_s[said], seconds)
        if seconds > MAX_DISAGREEMENT_S:
            del self.streaks[zone]
            (self.run.cluster.directory / f"status-wrong-{len(self.run.failures) + 1}.json").write_text(status_text)
            self.run.fail(f"for {seconds:.0f} s status called zone {zone} {said}, but its client was {felt}")

    def report(self):
        for said, other in (SERVED, STALLED), (STALLED, SERVED):
            self.run.say(f"status called a zone {said}: {self.looks[said, said]} times rightly, "
                         f"{self.looks[said, other]} times wrongly, for at most {self.longest_s[said]:.0f} s in a row")
        assert self.looks[SERVED, SERVED] > 0, "status never saw a zone work"
