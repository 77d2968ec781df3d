#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/cold_bucket.h"
#include "common/disk/physical_disks.h"
#include "control/cluster/placement/pool_room.h"
#include "control/health/status/disks.h"
#include "control/health/status/health_checks.h"
#include "control/health/status/phrases.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

std::string UnplannedText(const pb::BackupReport::Unplanned& unplanned) {
  const auto describe = [](std::string* text, const auto& each) {
    absl::StrAppend(text, each.id(), each.name().empty() ? "" : " (" + each.name() + ")");
  };
  const bool has_more = std::cmp_greater(unplanned.count(), unplanned.first_size());
  return absl::StrCat(Counted(unplanned.count(), "file system"), ": ",
                      absl::StrJoin(unplanned.first(), ", ", describe),
                      has_more ? " and others." : ".");
}

}  // namespace

// Mostly advice, because a tenant can make a backup fail. Backups have alerts of their own.
void HealthChecks::CheckBackups() {
  const BackupHealth& backups = seen_.backups;
  if (backups.lacks_store) {
    Advise("There is no backup store, so no file system can be backed up.",
           {"openefs backup set-store --help", "choose a directory or an S3 bucket off the cluster",
            Remedy::Need::kBackupStore});
  }
  for (const pb::BackupStoreProbe& probe : backups.failed_probes) {
    Degrade(absl::StrCat("Control node ", probe.node(),
                         " cannot use the backup store: ", probe.error(), "."),
            {"openefs backup stores", "every control node needs access to the current one"});
  }
  if (!backups.expiry_rule.empty()) {
    Degrade(absl::StrCat("In the backup store, ", backups.expiry_rule, ", which destroys backups."),
            {"openefs backup verification --now",
             "once the rule is removed, to find the backups that it has harmed"});
  }
  for (const std::string& id : backups.fenced_stores) {
    Advise(absl::StrCat("Backup store ", id,
                        " has another writer: this cluster was cloned or went back in time. "
                        "Backups continue, but old ones are not deleted."),
           {"openefs backup take-over " + id, "once no other copy of this cluster uses the store"});
  }
  std::vector<Pool> pools = PoolsOfZone("");
  for (const auto& [key, state] : PoolsOf(map_)) pools.push_back(key.first);
  const uint64_t needed = backups.report.restore_bytes();
  const uint64_t room =
      needed == 0 ? 0
                  : PoolRoom(map_, seen_.data_nodes, pools, PoolRoom::Space::kWhenEmpty).Of(pools);
  if (needed > room && !UsesBucket(map_)) {
    Advise(absl::StrCat(
               "The backups would not fit back: a restore stores each clone in full, and needs ",
               ByteSizeText(needed), ". Empty, the data disks hold ", ByteSizeText(room), "."),
           AddHosts("hosts with new disks; or plan to restore on larger ones"));
  }
  const auto report = [&](const char* topic, const char* what,
                          const BackupHealth::Problem& problem) {
    if (problem.file_systems == 0) return;
    Advise(absl::StrCat(what, " for ", Counted(problem.file_systems, "file system"), " (",
                        problem.example, ")."),
           {"openefs backup jobs", "in another account: aws backup list-backup-jobs"}, topic);
  };
  report("backups/failed", "The last backup failed", backups.failed);
  report("backups/stalled", "Backups have made no progress in an hour", backups.late);
  const auto note = [&](const char* topic, const char* what, const char* noun,
                        const pb::BackupReport::Finding& finding, const Remedy& remedy) {
    if (finding.count() == 0) return;
    Advise(absl::StrCat(what, " ", Counted(finding.count(), noun), " (", finding.example(), ")."),
           remedy, topic);
  };
  note("backups/overdue", "A good backup is overdue for", "file system", backups.report.overdue(),
       {"openefs backup jobs", "partial and damaged backups do not count"});
  note("backups/damaged", "Verification found damage in", "recovery point",
       backups.report.damaged(),
       {"openefs backup list", "the next backup stores the damaged data again"});
  note("backups/unverified", "A week has passed without verification of", "recovery point",
       backups.report.unverified(), {"openefs backup stores", "check that each is reachable"});
}

void HealthChecks::CheckUnplannedBackups() {
  if (seen_.backups.lacks_store) return;  // which has its own advice
  const pb::BackupReport& report = seen_.backups.report;
  if (!report.undecided().first().empty()) {
    const auto& first = report.undecided().first(0);
    const std::string account = AccountOptionOf(first.account());
    Advise("No backups are scheduled for " + UnplannedText(report.undecided()),
           {absl::StrCat("openefs backup policy ", first.id(), " on", account),
            "and likewise for the others; `off` for one that needs none"});
  }
  if (report.declined().count() > 0)
    Advise("Backups were turned off for " + UnplannedText(report.declined()));
}

// Several hosts need a directory that they share, and volumes of different hosts cannot be
// compared.
void HealthChecks::CheckBackupDisk() {
  if (hosts_.size() != 1) return;
  for (const ClusterDisk& disk : VolumesOf(seen_)) {
    const std::set<std::string>& of_store = seen_.backups.store_disks;
    const bool shares_disk =
        !of_store.empty() && !disk.disks.empty() && MayShareDisk(of_store, disk.disks);
    if (!shares_disk && !seen_.backups.store_volumes.contains(disk.volume_id)) continue;
    return Advise(
        absl::StrCat("The backups are on the same disk as ", disk.Name(),
                     ". They can fill it, and are lost with it."),
        {"openefs backup set-store --help", "choose a directory or an S3 bucket off the cluster",
         Remedy::Need::kBackupStore});
  }
}

}  // namespace openefs::control
