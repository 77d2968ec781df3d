"""The faults. Each is a context manager that proves its effect on entry and ends the fault on exit."""

import contextlib
import dataclasses
import functools
import math
import re
import subprocess
import time
import typing

import checks
import disks
from cluster import CONTROL_NODES, DATA_NODES, FRONT_ENDS, NODES, ZONES, zone_of
from status_watch import MAX_DISAGREEMENT_S, STALLED, claim

ADMISSION_S = 10  # admit_disks has looked at a new disk by then


def leader(run):
    return run.wait_for(run.cluster.leader, "the file system has a leader")


def one_of(nodes):
    return lambda run: run.random.choice(nodes)


def rotting_node(run):
    """Always the same one: damage that nobody has read yet must not add up to the loss of a blob."""
    return DATA_NODES[run.seed % len(DATA_NODES)]


def symptoms(run, node):
    status = run.cluster.status()
    return run.cluster.symptoms(node, status) if status else set()


@contextlib.contextmanager
def sick_disk(mode, run, node):
    injector = run.cluster.injector
    with injector.inject(run.cluster.disks[node], mode):
        run.wait_for(lambda: injector.affected_calls() and symptoms(run, node) - {"full"},
                     "status reports the node")
        yield


@contextlib.contextmanager
def failed_disk(mode, run, node):
    """The runbook asks for a restart once the disk works again."""
    with run.downtime(node), sick_disk(mode, run, node):
        yield


@contextlib.contextmanager
def full_disk(run, node):
    def is_full():
        run.cluster.disks[node].fill_to(1)
        return "full" in symptoms(run, node)
    run.unsampled.add(node)
    try:
        run.wait_for(is_full, "status reports the full disk")
        yield
    finally:
        run.cluster.reset_ballast()


@contextlib.contextmanager
def partition(run, node, both_ways):
    """Separates the node's zone from another one. The third zone reaches both."""
    zones = zone_of(node), run.random.choice(ZONES.replace(zone_of(node), ""))

    def change_routes(verb):
        for source, target in [zones, zones[::-1]] if both_ways else [zones]:
            subnet = run.cluster.address("frontend-" + target).rsplit(".", 1)[0] + ".0/24"
            for host in (each for each in NODES if zone_of(each) == source):
                run.cluster.ip(host, "route", verb, "blackhole", subnet)
    change_routes("add")
    try:
        run.wait_for(lambda: (run.cluster.status() or {}).get("broken_links"), "status reports the link")
        yield
    finally:
        change_routes("delete")


def nft(script):
    return subprocess.run(["nft", "-f", "-"], input=script, text=True, stdout=subprocess.PIPE, check=True).stdout


@contextlib.contextmanager
def dropping(run, links, packets):
    """Filters the bridge between the zones. Clients and status are on that bridge, and pass."""
    rules = "".join(f'iifname "az-{source}" oifname "az-{target}" ether type ip {packets} counter drop\n'
                    for source, target in links)
    nft("table bridge fault {\nchain links {\ntype filter hook forward priority 0;\n" + rules + "}\n}\n")
    try:
        run.wait_for(lambda: re.search("counter packets [1-9]", nft("list table bridge fault")), "packets are dropped")
        yield
    finally:
        nft("delete table bridge fault")


def links_into(zone):
    return [(other, zone) for other in ZONES if other != zone]


def firewalled_zone(run, node):
    """The zone can call the others, but they cannot call it."""
    port = run.cluster.setting(node, "calls_listen").split(":")[1]
    return dropping(run, links_into(zone_of(node)), "tcp dport " + port)


def short_mtu_link(run, node):
    link = run.random.choice(links_into(zone_of(node)))
    return dropping(run, [link, link[::-1]], "ip length > 8950")


@contextlib.contextmanager
def short_mtu_zone(run, node):
    """Heartbeats leave the zone, but no fragment does. It lasts until status would be caught lying about that."""
    links = links_into(zone_of(node))
    run.cut_off.add(zone_of(node))
    try:
        with dropping(run, links + [link[::-1] for link in links], "ip length > 1500"):
            time.sleep(MAX_DISAGREEMENT_S)
            yield
    finally:
        run.cut_off.clear()


@contextlib.contextmanager
def flipped_data(run, node):
    def found():
        return run.cluster.metric(node, "datanode_corrupt_blocks")

    def flip_until_found():
        segments = sorted(run.cluster.disks[node].path.rglob("*.seg"))
        for segment in run.random.choices(segments, k=32):
            disks.flip_byte(segment, run.random)
        return (found() or 0) > before
    before = run.metric(node, "datanode_corrupt_blocks")
    run.wait_for(flip_until_found, "the node finds the damage")
    yield


@contextlib.contextmanager
def flipped_metadata(run, node):
    """The restart flushes the store, empties the caches and begins a scrub."""
    cluster = run.cluster

    def is_rebuilt():
        if not cluster.runs(node):  # reading a damaged row ends the process
            cluster.script("start", node)
        return cluster.times_logged(node, "raft.rebuilt") > before
    before = cluster.times_logged(node, "raft.rebuilt")
    group = run.wait_for(cluster.status, "the cluster serves")["group_of_file_system"][cluster.file_system]
    with run.downtime(node, restart=False):
        cluster.script("stop", node)
        tables = sorted(cluster.disks[node].path.glob(f"group-{group}/store-*/*.sst"))
        assert tables, "the store has no table to damage"
        for table in 8 * tables:
            disks.flip_byte(table, run.random)
        run.wait_for(is_rebuilt, "the replica is rebuilt")
    yield


@contextlib.contextmanager
def killed(run, node):
    with run.downtime(node):
        run.kill(node)
        if node in run.cluster.disks:
            run.wait_for(lambda: "down" in symptoms(run, node), "status reports the node")
        yield


@contextlib.contextmanager
def restarted(run, node):
    """For the nodes without which a client cannot go on."""
    nodes = NODES if node == "all" else [node]
    with run.downtime(*nodes):
        run.kill(*nodes)
    yield


@contextlib.contextmanager
def lost_data_disk(run, node):
    run.unsampled.add(node)
    with killed(run, node):
        run.cluster.disks[node].wipe()
        yield
    run.wait_for(lambda: "down" not in symptoms(run, node), "the new disk is admitted")
    checks.metadata_is_consistent(run, None)
    run.wait_for(lambda: run.cluster.disks[node].fullness() > 0.4, "the new disk is being filled")


@contextlib.contextmanager
def unmounted_data_disk(run, node):
    run.unsampled.add(node)
    with killed(run, node):
        with run.cluster.disks[node].hidden():
            run.cluster.script("start", node)
            run.wait_for(lambda: "down" not in symptoms(run, node), "the empty directory is admitted")
            yield
        run.wait_for(lambda: not run.cluster.runs(node), "the node notices its disk")
        run.wait_for(lambda: "down" in symptoms(run, node), "status reports the node")


@contextlib.contextmanager
def unmounted_data_disks(run, node):
    """All but two. None may be admitted, and clients must wait instead of getting EIO."""
    nodes = [node, *run.random.sample([each for each in DATA_NODES if each != node], len(DATA_NODES) - 3)]

    def are_refused():
        status = run.cluster.status() or {}
        return (str(status.get("findings")).count("empty or different disk") == len(nodes)
                and all(claim(status, zone) == STALLED for zone in ZONES))
    run.unsampled.update(nodes)
    with run.downtime(*nodes, restart=False):
        run.kill(*nodes)
        with contextlib.ExitStack() as stack:
            for each in nodes:
                stack.enter_context(run.cluster.disks[each].hidden())
            run.cluster.script("start", *nodes)
            run.wait_for(are_refused, "status reports the empty disks and the outage")
            time.sleep(ADMISSION_S)
            run.wait_for(are_refused, "the empty disks are still refused")
        run.wait_for(lambda: not any(map(run.cluster.runs, nodes)), "the nodes notice their disks")
    yield


@contextlib.contextmanager
def late_addresses(run, node):
    """After a power cut, a zone's disk nodes start without their addresses. They exit, and systemd would retry."""
    cluster = run.cluster
    late = [each for each in cluster.disks if zone_of(each) == zone_of(node)]
    with run.downtime(*late, restart=False):
        try:
            with run.downtime(*(each for each in NODES if each not in late)):
                run.kill(*NODES)
                for each in late:
                    cluster.ip(each, "-4", "address", "flush", "dev", "net0")
            cluster.script("start", *late)
            run.wait_for(lambda: not any(map(cluster.runs, late)), "the nodes without an address exit")
            run.wait_for(lambda: "down" in symptoms(run, node), "status reports the node")
            yield
        finally:
            for each in late:
                cluster.ip(each, "address", "replace", cluster.address(each) + "/16", "dev", "net0")


@contextlib.contextmanager
def lost_metadata_disk(run, node):
    run.unsampled.add(node)
    with run.downtime(node, restart=False):
        run.kill(node)
        run.cluster.disks[node].wipe()
        try:
            run.wait_for(lambda: "down" in symptoms(run, node), "status reports the node")
            yield
        finally:
            run.cluster.script("replace", node)


@contextlib.contextmanager
def lost_bucket(state, run, _):
    """The tenants may wait. The other clients have no cold files, and must go on."""
    def status_says(usable):
        status = run.cluster.status()
        return status is not None and status["bucket"]["usable"] == usable
    run.wait_for(lambda: status_says(usable=True), "the bucket is usable")
    run.cluster.bucket.state = state
    try:
        run.wait_for(lambda: status_says(usable=False), "status reports the bucket")
        yield
    finally:
        run.cluster.bucket.state = "up"
    run.wait_for(lambda: status_says(usable=True), "the bucket is usable again")


@dataclasses.dataclass(frozen=True)
class Fault:
    inject: typing.Callable
    choose_node: typing.Callable
    max_times: float = math.inf


data_node = one_of(DATA_NODES)
FAULTS = {
    "hung-data-disk": Fault(functools.partial(sick_disk, disks.HUNG), data_node),
    "hung-metadata-disk": Fault(functools.partial(sick_disk, disks.HUNG), leader),
    "slow-data-disk": Fault(functools.partial(sick_disk, disks.SLOW), data_node),
    "slow-metadata-disk": Fault(functools.partial(sick_disk, disks.SLOW), leader),
    "read-only-data-disk": Fault(functools.partial(failed_disk, disks.READ_ONLY), data_node),
    "read-only-metadata-disk": Fault(functools.partial(failed_disk, disks.READ_ONLY), leader),
    "erroring-data-disk": Fault(functools.partial(failed_disk, disks.ERRORING), data_node),
    "erroring-metadata-disk": Fault(functools.partial(failed_disk, disks.ERRORING), leader),
    "full-data-disk": Fault(full_disk, data_node),
    "full-metadata-disk": Fault(full_disk, leader),
    "one-way-partition": Fault(functools.partial(partition, both_ways=False), leader),
    "partial-partition": Fault(functools.partial(partition, both_ways=True), leader),
    "firewalled-zone": Fault(firewalled_zone, data_node),
    "short-mtu-link": Fault(short_mtu_link, data_node),
    "short-mtu-zone": Fault(short_mtu_zone, data_node),
    "flipped-data": Fault(flipped_data, rotting_node),
    "flipped-metadata": Fault(flipped_metadata, leader),
    "lost-data-disk": Fault(lost_data_disk, data_node),
    "unmounted-data-disk": Fault(unmounted_data_disk, data_node),
    "unmounted-data-disks": Fault(unmounted_data_disks, data_node),
    # deploy/local/cluster has addresses for nine replacements.
    "lost-metadata-disk": Fault(lost_metadata_disk, leader, max_times=9),
    "kill-data-node": Fault(killed, data_node),
    "kill-leader": Fault(killed, leader),
    "kill-control-node": Fault(killed, one_of(CONTROL_NODES)),
    "kill-front-end": Fault(restarted, one_of(FRONT_ENDS)),
    "kill-all": Fault(restarted, one_of(["all"])),
    "late-addresses": Fault(late_addresses, data_node),
    "bucket-down": Fault(functools.partial(lost_bucket, "down"), one_of(["bucket"])),
    "bucket-hung": Fault(functools.partial(lost_bucket, "hung"), one_of(["bucket"])),
}
