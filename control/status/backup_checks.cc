#include "absl/strings/str_cat.h"
#include "control/status/health_checks.h"
#include "control/status/phrases.h"

namespace openefs::control {

// Only advice, because a tenant can make a backup fail. Backups have alerts of their own.
void HealthChecks::CheckBackups() {
  const BackupHealth& backups = seen_.backups;
  if (backups.lacks_store && !seen_.needs_upgrade) {
    Advise(
        "There is no backup store, so no file system can be backed up.",
        {"openefs backup set-store --help", "choose a directory or an S3 bucket off the cluster"});
  }
  const auto report = [&](const char* what, const BackupHealth::Problem& problem) {
    if (problem.file_systems == 0) return;
    Advise(absl::StrCat(what, " for ", Counted(problem.file_systems, "file system"), " (",
                        problem.example, ")."),
           {"openefs backup jobs", "in another account: aws backup list-backup-jobs"});
  };
  report("The last backup failed", backups.failed);
  report("Backups have made no progress in an hour", backups.late);
}

}  // namespace openefs::control
