"""The tenants beside the file system that fills the disks: their beginning, and what must hold after the faults."""

import collections
import time

from cluster import FRONT_ENDS
from tenant import KINDS, ROOT, USER, Tenant, read_state
from tenant_jobs import TenantJobs
from workload import Loop

MINUTE_S, HOUR_S, DAY_S = 60, 3600, 86400
AGES_DAYS = sorted({days for kind in KINDS for days in kind.cold_after_days.values()}, reverse=True)
BEGIN_S_AGO = (AGES_DAYS[0] + 1) * DAY_S
MAX_COHORTS = 6
# After so many turns during the faults, a job must have got through once.
FAIR_TURNS = 4
MANY_COPIES = 20  # of which one must have been made by the server
LEASED_READS = 'nfs_lease_reads_total{source="cache"}'


def advance_clock(run, seconds_ago):
    def has_spread():
        offsets_ms = [run.metric(node, "clock_ahead_ms") for node in FRONT_ENDS]
        return all(abs(offset_ms / 1000 - seconds_ago) < MINUTE_S for offset_ms in offsets_ms)
    run.cluster.set_clock(seconds_ago)
    run.wait_for(has_spread, "the front-ends know the time")


def write_history(run, tenants, minutes):
    """Writes files so long ago that they fall due for a colder class one cohort after the other, during the faults."""
    cohorts = max(1, min(MAX_COHORTS, int(minutes)))
    for days in AGES_DAYS:
        for cohort in range(cohorts):
            due_in_s = int(MINUTE_S * (1 + minutes * cohort / cohorts))
            advance_clock(run, max(0, days * DAY_S + HOUR_S - due_in_s))  # a write counts as use for an hour
            due = time.monotonic() + due_in_s
            for tenant in tenants:
                for cold_class, after_days in tenant.kind.cold_after_days.items():
                    if after_days == days:
                        tenant.add_cohort(cold_class, due)
    advance_clock(run, 0)


def jobs_go_on(run, jobs):
    run.say(f"{jobs.tenant.kind.name}: " + ", ".join(f"{count} {name}" for name, count in jobs.tenant.counts.most_common()))
    copies, refused = jobs.tenant.counts["copy"], jobs.tenant.counts["refused copy"]
    assert refused < copies or copies < MANY_COPIES, f"all {copies} copies were refused"
    run.say("  jobs that got through: " + ", ".join(f"{jobs.done[name]} of {turns} {name}" for name, turns in jobs.tried.items()))
    assert all(jobs.done[name] for name, turns in jobs.tried.items() if turns >= FAIR_TURNS)
    for job in jobs.snapshot, jobs.backup, jobs.sync:
        run.wait_for(job, f"a {job.__name__} gets through")


def key_is_rotated(run, jobs):
    run.wait_for(lambda: jobs.rotation() or jobs.rotate_key(), "a rotation begins")
    run.wait_for(lambda: ", done " in (jobs.rotation() or ""), "all data has the newest key")
    run.say("  data key " + jobs.rotation())


def idle_files_are_cold(run, jobs):
    wanted = collections.Counter()
    for idle in jobs.tenant.idle:
        wanted[idle.cold_class] += len(idle.file.content)
    assert wanted.keys() == jobs.tenant.kind.cold_after_days.keys()

    def sizes():
        found = (run.cluster.ask("fs", "describe", jobs.id) or {}).get("SizeInBytes", {})
        return all(found.get(name, 0) >= size for name, size in wanted.items()) and found
    found = run.wait_for(sizes, f"the idle files are cold: {dict(wanted)}")
    run.say("  cold bytes: " + ", ".join(f"{found[name]} {name}" for name in wanted))


def leases_and_delegations_work(run, jobs):
    tenant, delegations = jobs.tenant, jobs.tenant.delegations
    if tenant.kind.is_sharded:
        return

    def leased_reads():
        for client in 3 * tenant.clients:
            tenant.busy[0].verify(client)
        return [run.metric(node, LEASED_READS) for node in FRONT_ENDS]

    def recalls():
        with tenant.changing():
            tenant.write_delegated(tenant.clients[-1], tenant.random.choice(tenant.busy))
        return delegations.recalled
    reads, recalled = leased_reads(), delegations.recalled
    run.wait_for(lambda: all(now > before for now, before in zip(leased_reads(), reads)), "each front-end reads under a lease")
    run.wait_for(lambda: recalls() > recalled, "a delegation is granted and recalled")
    run.say(f"  delegations: {delegations.granted} granted, {delegations.recalled} recalled within seconds")


def files_are_right(run, jobs):
    tenant = jobs.tenant
    for file in tenant.files():
        file.verify(tenant.random.choice(tenant.clients))
    assert tenant.clients[0].owner_of(tenant.busy[0].name) == USER, "the access point did not enforce its user"
    since = tenant.moment()
    run.cluster.must("replication", "sync", jobs.id)
    run.cluster.must("replication", "delete", jobs.id)
    tenant.require_state(read_state(jobs.replica_client, ROOT), since, "the replica after a failover")


def backups_restore(run, jobs):
    def verified():
        points = run.cluster.ask("backup", "list", jobs.id) or []
        if points and all("LastVerifiedDate" in point for point in points):
            return points
        run.cluster.admin("backup", "verification", "--now")
    points = run.wait_for(verified, "the cluster verifies the backups")
    assert not [point for point in points if point["Status"] == "PARTIAL" or "Damaged" in point], points
    run.say(f"  {len(points)} recovery points are verified")
    result = run.cluster.in_store("verify", jobs.id)
    assert result.returncode == 0, result.stdout + result.stderr
    for point, state in jobs.points.items():
        restored = run.cluster.must("backup", "restore", point)["CreatedResourceArn"].rsplit("/", 1)[1]
        client = run.wait_for(lambda: jobs.mount(restored), "the restored file system is served")
        assert read_state(client, ROOT) == state, f"{point} restores to other bytes"
    run.say(f"  {len(jobs.points)} recovery points restore to the bytes that they were taken of")


# Reading the idle files may bring them back to Standard, so their class is checked first.
TENANT_CHECKS = [jobs_go_on, key_is_rotated, idle_files_are_cold, leases_and_delegations_work, files_are_right, backups_restore]


class Tenants:
    def __init__(self, run, minutes):
        """Needs a cluster whose time is BEGIN_S_AGO, and leaves it in the present."""
        self.run = run
        tenants = [Tenant(run.cluster, kind, run.seed) for kind in KINDS]
        write_history(run, tenants, minutes)
        run.cluster.set_backup_store()
        self.jobs = [TenantJobs(run.cluster, tenant) for tenant in tenants]

    def start(self):
        return [Loop(step, self.run.fail) for jobs in self.jobs for step in (jobs.tenant.step, jobs.step)]

    def delete(self):
        """With replicas and restored copies. The space checks then show whether all of their data goes."""
        cluster = self.run.cluster
        for file_system in cluster.must("fs", "list"):
            if file_system["FileSystemId"] != cluster.file_system:
                cluster.must("fs", "delete", file_system["FileSystemId"], "--mounted", "--yes")
