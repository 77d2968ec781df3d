"""What must hold after the faults. The checks run in this order, and the last ones delete the files."""

import collections
import re
import time

from cluster import CODE_EXPANSION, CONTROL_NODES, DATA_DISK_BYTES, DATA_NODES, METADATA_NODES, MIB
from tenants import advance_clock
from workload import OPERATIONS

TARGET_RATIO = 1.5
MAX_FRAGMENT_RATIO = 1.25  # kLeastLivePercent
COLLECTION_DELAY_S = 60  # kCollectDelayMs
MERGE_DELAY_S = 60  # kQuietMs
RELOCATION_DELAY_S = 120  # kRelocationDelayMs
PASS_INTERVAL_S = 6 * 3600  # kPassIntervalMs, which is longer than kBlobOrphanMs
STABLE_S = 8
# An empty node keeps its index and its active segment.
MAX_EMPTY_FULLNESS = 0.1
MAX_ORPHANED_BYTES = len(DATA_NODES) * DATA_DISK_BYTES // 50
FSCK_CLEAN, FSCK_NOT_CHECKED = 0, 2


def space_ratio(cluster, workload):
    return cluster.data_disk_bytes() / (CODE_EXPANSION * workload.file_bytes())


def fragment_bytes(run):
    return sum(run.metric(node, "datanode_live_bytes") for node in DATA_NODES)


def delete(run, workload, files, leaving):
    """Returns the bytes of all fragments, once they are at most `leaving` and no longer change."""
    for file in files:
        file.remove(workload.workers[0].client)
    time.sleep(COLLECTION_DELAY_S)
    first_seen = {}

    def has_settled():
        stored, now = fragment_bytes(run), time.monotonic()
        return stored <= leaving and now - first_seen.setdefault(stored, now) >= STABLE_S
    run.wait_for(has_settled, f"fragments take at most {leaving / MIB:.2f} MiB")
    return min(first_seen)


def every_operation_ran(run, workload):
    counts = sum((worker.counts for worker in workload.workers), collections.Counter())
    run.say("operations: " + ", ".join(f"{count} {name}" for name, count in counts.most_common()))
    assert all(counts[operation.apply.__name__] for operation in OPERATIONS)


def files_are_intact(run, workload):
    files = [file for file in workload.all_files if file.exists]
    assert sorted(workload.workers[0].client.names()) == sorted(file.name for file in files)
    for file in workload.idle_files:
        file.verify(run.random.choice(workload.workers).client)
    run.say(f"{len(files)} files of {workload.file_bytes() / MIB:.0f} MiB are intact")


def metadata_is_consistent(run, _):
    def check():
        result = run.cluster.admin("fsck")
        return result.returncode != FSCK_NOT_CHECKED and result
    result = run.wait_for(check, "fsck reaches every replica")
    assert result.returncode == FSCK_CLEAN, result.stdout + result.stderr
    run.say("fsck is clean")


def data_is_complete(run, _):
    """Reading everything has just found more flipped bytes, so repair may still be at work."""
    def check():
        result = run.cluster.admin("fsck", "--data")
        run.say("fsck --data: " + "; ".join((result.stdout + result.stderr).splitlines()))
        return result.returncode == FSCK_CLEAN
    run.wait_for(check, "fsck --data is clean")


def objects_are_intact(run, _):
    result = run.cluster.admin("fsck", "--data", "--download")
    run.say("fsck --data --download: " + "; ".join((result.stdout + result.stderr).splitlines()))
    assert result.returncode == FSCK_CLEAN
    assert re.search(r"^bucket: [1-9][\d,]* objects? in use .*, 0 missing or changed;", result.stdout, re.M)


def bucket_is_drained(run, _):
    """The next check moves the control nodes' clocks by hours, and S3 refuses such signatures."""
    result = run.cluster.admin("cluster", "bucket", "drain", "--yes")
    assert result.returncode == 0, result.stdout + result.stderr
    assert run.wait_for(run.cluster.status, "the cluster serves")["bucket"] is None


def orphans_are_deleted(run, _):
    """A disk that was replaced and came back has missed deletions. Like failed writes, those wait for the grace period."""
    def last_pass():
        return max(run.metric(node, "compare_last_pass_timestamp_seconds") for node in CONTROL_NODES)

    def none_is_left():
        result = run.cluster.admin("fsck", "--data")
        run.say("fsck --data: " + "; ".join((result.stdout + result.stderr).splitlines()))
        return result.returncode == FSCK_CLEAN and "await garbage collection" not in result.stdout
    advance_clock(run, -PASS_INTERVAL_S)
    # The first jump may find a pass under way that began within the grace period.
    for ahead_s in PASS_INTERVAL_S, 2 * PASS_INTERVAL_S:
        jumped = time.time() + ahead_s
        run.cluster.set_control_clock(-ahead_s)
        run.wait_for(lambda: last_pass() >= int(jumped), "a reconciliation pass ends")
    run.wait_for(none_is_left, "reconciliation deletes the orphaned fragments")


def space_is_within_target(run, workload):
    """Only fragments are judged. A node also keeps up to 16 segments of dead records, a quarter of these disks."""
    time.sleep(MERGE_DELAY_S + COLLECTION_DELAY_S)
    needed = CODE_EXPANSION * workload.file_bytes()
    run.wait_for(lambda: fragment_bytes(run) <= MAX_FRAGMENT_RATIO * needed + MAX_ORPHANED_BYTES,
                 "partly overwritten blobs are rewritten")
    run.say(f"space ratio at rest: {space_ratio(run.cluster, workload):.2f} (target {TARGET_RATIO}), "
            f"fragments alone {fragment_bytes(run) / needed:.2f}")


def deleting_frees_space(run, workload):
    before = run.cluster.data_disk_bytes()
    patterns = CODE_EXPANSION * (len(workload.sliding.content) + len(workload.log.content))
    delete(run, workload, workload.idle_files, leaving=TARGET_RATIO * patterns + MAX_ORPHANED_BYTES)
    disks = run.cluster.disks
    run.wait_for(lambda: all(disks[node].fullness() <= MAX_EMPTY_FULLNESS for node in DATA_NODES),
                 "the data disks are nearly empty")
    run.say(f"deleting shrank the data disks from {before // MIB} to {run.cluster.data_disk_bytes() // MIB} MiB; "
            f"metadata nodes keep {[disks[node].node_bytes() // MIB for node in METADATA_NODES]} MiB")


def measure_by_deleting(run, workload, file):
    """Returns the file's size and the bytes of its fragments. A file without fragments fails."""
    file.verify(workload.workers[0].client)
    size, before = len(file.content), fragment_bytes(run)
    return size, before - delete(run, workload, [file], leaving=before - 1)


def sliding_writes_are_compact(run, workload):
    size, stored = measure_by_deleting(run, workload, workload.sliding)
    ratio = stored / (CODE_EXPANSION * size)
    run.say(f"1 MiB writes 32 KiB apart: {stored / MIB:.1f} MiB of fragments for {size // MIB} MiB, ratio {ratio:.2f}")
    run.say(f"without any file, {fragment_bytes(run) / MIB:.1f} MiB of fragments remain")
    assert ratio <= TARGET_RATIO


def slow_log_is_compact(run, workload):
    time.sleep(RELOCATION_DELAY_S)  # after a long stall, lines of the log share a pack with deleted files
    first_seen = {}

    def has_no_garbage():
        """A blob that was just rewritten stays for the collection delay, and would count as the log's."""
        stored, now = fragment_bytes(run), time.monotonic()
        return now - first_seen.setdefault(stored, now) >= COLLECTION_DELAY_S + STABLE_S
    run.wait_for(has_no_garbage, "rewritten blobs are collected")
    run.say("KiB of fragments before the log is measured: " + ", ".join(f"{stored / 1024:.0f}" for stored in first_seen))
    run.stop_loops(workload.log_loop)
    size, stored = measure_by_deleting(run, workload, workload.log)
    inline = max(0, size - stored / CODE_EXPANSION)
    ratio = (stored + len(METADATA_NODES) * inline) / (CODE_EXPANSION * size)
    run.say(f"slow log: {stored / 1024:.0f} KiB of fragments for {size // 1024} KiB, "
            f"which leaves {inline / 1024:.0f} KiB on each metadata node, ratio {ratio:.2f}")
    assert ratio <= TARGET_RATIO


def no_invariant_was_violated(run, _):
    nodes = [node for node in (*METADATA_NODES, *CONTROL_NODES) if run.cluster.times_logged(node, "common.invariant_violated")]
    assert not nodes, f"see the logs of {nodes}"


CHECKS = [every_operation_ran, files_are_intact, metadata_is_consistent, data_is_complete, objects_are_intact,
          no_invariant_was_violated]
SPACE_CHECKS = [bucket_is_drained, orphans_are_deleted, space_is_within_target, deleting_frees_space, slow_log_is_compact,
                sliding_writes_are_compact, metadata_is_consistent, no_invariant_was_violated]
