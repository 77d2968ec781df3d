#include "control/health/status/health_metrics.h"

#include <cstdint>
#include <utility>

#include "common/metrics/metrics.h"
#include "common/metrics/metrics_server.h"
#include "control/core/records/test_scale.h"
#include "control/health/status/bucket_status.h"
#include "control/health/status/disks.h"
#include "control/health/status/limit_uses.h"
#include "control/health/status/verdict.h"
#include "control/health/status/violation_findings.h"

namespace openefs::control {
namespace {

// An alert waits for at least two observations in a row.
constexpr int64_t kExportVerdictMs = 30'000;
// Probes cost writes, so a cluster that nobody monitors runs none.
constexpr int64_t kMonitoredWithinMs = 5 * 60'000;
constexpr uint64_t kMonitoredProbeAgeMs = 20'000;

// The gauges do not exist before the first verdict, because 0 would mean healthy.
void ExportVerdict(const ClusterVerdict& verdict) {
  metrics::GetGauge("openefs_cluster_health", "0: healthy, 1: degraded, 2: unavailable")
      .Set(static_cast<int64_t>(verdict.health));
  metrics::GetGauge("openefs_cluster_data_safety", "0: safe, 1: unknown, 2: at risk, 3: unreadable")
      .Set(static_cast<int64_t>(verdict.data));
}

void ExportBackupHealth(const BackupHealth& backups) {
  metrics::GetGauge("openefs_backups_failed", "File systems whose last backup failed")
      .Set(backups.failed.file_systems);
  metrics::GetGauge("openefs_backups_late", "File systems whose backup has stalled for an hour")
      .Set(backups.late.file_systems);
  metrics::GetGauge("openefs_backups_overdue",
                    "File systems without a good backup a day after one was due")
      .Set(backups.report.overdue().count());
  metrics::GetGauge("openefs_backups_damaged", "Recovery points that failed verification")
      .Set(backups.report.damaged().count());
  metrics::GetGauge("openefs_backup_store_problems",
                    "Control nodes that cannot use the store, and stores with another writer")
      .Set(std::ssize(backups.failed_probes) + std::ssize(backups.fenced_stores));
}

void ExportViolations(const Observation& seen) {
  metrics::GetGauge("openefs_invariant_violations",
                    "Stopped jobs, and other violated invariants of the last hour")
      .Set(std::ssize(DescribeViolations(seen)));
}

void ExportLimits(const Observation& seen) {
  for (const pb::LimitUse& use : FullestLimits(seen)) {
    metrics::GetGauge("openefs_cluster_limit_used_percent", "The fullest use of each hard limit",
                      {{"limit", use.name()}})
        .Set(static_cast<int64_t>(PercentUsed(use)));
  }
}

}  // namespace

HealthMetrics::HealthMetrics(metadata::MetadataClient* client, MetadataNodes metadata,
                             ClusterObserver::Connect connect)
    : zone_gauges_("zone", {{"openefs_zone_nfs_state",
                             "0: serving, 1: slow, 2: full, 3: stalled, 4: failing"}}),
      outage_gauges_("zone", {{"openefs_zone_planned_outage",
                               "1: a host is in maintenance, and the zone's other hosts are up"}}),
      disk_gauges_("disk", {{"openefs_disk_used_percent", "How full a disk is; 100 at its reserve"},
                            {"openefs_disk_usable", "0: the disk or its node is down or sick"}}) {
  ClusterObserver observer(client, std::move(metadata), std::move(connect), worker_.signal());
  const int64_t pause_ms = ScaledWaitMs(kExportVerdictMs);
  worker_.Start(
      "health", pause_ms, [this, client, pause_ms, observer = std::move(observer)]() mutable {
        const bool is_monitored = metrics::WasScrapedWithin(kMonitoredWithinMs);
        observer.set_probe_policy({.mode = is_monitored ? ProbePolicy::kAwait : ProbePolicy::kNever,
                                   .max_age_ms = kMonitoredProbeAgeMs});
        const Observation seen = observer.Observe();
        const ClusterVerdict verdict = JudgeCluster(seen);
        if (!worker_.signal()->Stopped()) ExportVerdict(verdict);
        ExportPlannedOutage(FindPlannedOutage(seen, verdict));
        if (seen.error.ok()) ExportBackupHealth(seen.backups);
        if (seen.error.ok()) ExportViolations(seen);
        if (seen.error.ok()) ExportLimits(seen);
        if (seen.error.ok()) ExportBucket(seen);
        ExportZones(seen);
        if (seen.error.ok()) ExportDisks(seen);
        metadata::RecordStore records(client, worker_.signal());
        RecordDirectories(records, seen).IgnoreError();  // the next round tries again
        return pause_ms;
      });
}

void HealthMetrics::ExportPlannedOutage(PlannedOutage outage) {
  metrics::GetGauge("openefs_cluster_planned_outage",
                    "1: at most hosts in maintenance are down, data is safe and all zones serve")
      .Set(outage.of_cluster ? 1 : 0);
  outage_gauges_.ShowForMs(4 * kExportVerdictMs);
  for (const auto& [zone, is_planned] : exported_outage_.by_zone) {
    if (!outage.by_zone.contains(zone)) outage_gauges_.Remove(zone);
  }
  for (const auto& [zone, is_planned] : outage.by_zone) {
    outage_gauges_.Set(zone, {is_planned ? 1.0 : 0.0});
  }
  exported_outage_ = std::move(outage);
}

void HealthMetrics::ExportDisks(const Observation& seen) {
  disk_gauges_.ShowForMs(4 * kExportVerdictMs);
  std::set<std::string> gone = std::exchange(exported_disks_, {});
  for (const ClusterDisk& disk : DisksOf(seen)) {
    disk_gauges_.Set(disk.Name(), {disk.used_percent, disk.is_usable ? 1.0 : 0.0});
    exported_disks_.insert(disk.Name());
    gone.erase(disk.Name());
  }
  for (const std::string& name : gone) disk_gauges_.Remove(name);
  for (const PoolSpace& space : UsableSpacesOf(seen)) {
    metrics::GetGauge("openefs_usable_free_bytes", "File data that still fits into a pool",
                      {{"pool", space.pool.Name()}})
        .Set(static_cast<int64_t>(space.available_bytes));
  }
}

void HealthMetrics::ExportZones(const Observation& seen) {
  std::map<std::string, ZoneHealth> zones = JudgeZones(seen.front_ends);
  std::erase_if(zones, [](const auto& zone) { return zone.second.state == ZoneState::kUnknown; });
  zone_gauges_.ShowForMs(4 * kExportVerdictMs);
  for (const auto& [zone, health] : exported_zones_) {
    if (!zones.contains(zone)) zone_gauges_.Remove(zone);
  }
  for (const auto& [zone, health] : zones) {
    zone_gauges_.Set(zone, {static_cast<double>(health.state)});
  }
  exported_zones_ = std::move(zones);
}

}  // namespace openefs::control
