// What the seeded test demands of backups and replicas, whatever happens to their clusters.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "control/backup/repository/repository.h"
#include "control/backup/service/jobs.h"
#include "tests/rollback/site.h"

namespace openefs::control::rollback_test {

// How often each kind of fault and outcome has occurred.
using Tally = std::map<std::string, int>;

// Small steps, so that faults hit backups in the middle.
BackupJobServices SmallSteps();

// Every state that the file system has had, in any history. Each names itself in kVersionFile.
class States {
 public:
  static constexpr char kVersionFile[] = "a/version";

  // Call it after each change of the site's files.
  void Add(Site& site);
  const FileTree& Of(const std::string& version) const { return files_.at(version); }
  bool Descends(std::string version, const std::string& ancestor) const;

 private:
  std::map<std::string, FileTree> files_;
  std::map<std::string, std::string> parents_;
};

class BackupChecker {
 public:
  BackupChecker(const States& states, Repository repository, Tally& tally)
      : states_(states), repository_(std::move(repository)), tally_(tally) {}

  void NoteRetention(const std::string& job, int64_t ms) { retention_ms_[job] = ms; }
  void NoteDeletion(const std::string& point) { deleted_.insert(point); }
  void NoteInjury(const std::string& object) { injured_.insert(object); }

  // Call it after each run of a job, before files change.
  void Observe(Site& site);
  // Restores every point that a job has ever reported, unless it has expired or is reported
  // damaged.
  void Audit(Site& site);
  void RequireRestores(Site& site, const std::string& arn);

 private:
  struct Point {
    std::string id;
    std::string version;
    int64_t expires_ms = INT64_MAX;
    std::set<std::string> lost;  // the paths that its job listed
  };

  const States& states_;
  const Repository repository_;
  Tally& tally_;
  std::map<std::string, int64_t> retention_ms_;  // by job
  std::map<std::string, std::string> versions_;  // by "ID/NUMBER" of a snapshot
  std::map<std::string, Point> points_;          // by ARN
  std::set<std::string> deleted_;                // ARNs
  std::set<std::string> injured_;                // the last parts of object names
};

class ReplicaChecker {
 public:
  ReplicaChecker(const States& states, Site& replica, Tally& tally)
      : states_(states), replica_(replica), tally_(tally) {}

  void NoteResume();
  // The replica's own files went back in time.
  void Forget();
  // Call it after each step of the replication.
  void Observe();
  // Everything that had to be kept is still there.
  void Audit();

 private:
  const States& states_;
  Site& replica_;
  Tally& tally_;
  FileTree shown_;
  std::set<std::string> resumed_at_;  // versions
  std::set<FileTree> kept_;
};

}  // namespace openefs::control::rollback_test
