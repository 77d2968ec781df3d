#include "tests/rollback/checkers.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace openefs::control::rollback_test {
namespace {

// Without the leading slash.
std::set<std::string> ListedLostFiles(const json::value& report) {
  std::set<std::string> paths;
  if (!report.as_object().contains("LostFiles")) return paths;
  for (const json::value& path : report.at("LostFiles").as_array())
    paths.insert(path.as_string().c_str() + 1);
  return paths;
}

std::set<std::string> UnreadableFiles(const FileTree& files) {
  std::set<std::string> paths;
  for (const auto& [path, content] : files) {
    if (content == kUnreadable) paths.insert(path);
  }
  return paths;
}

FileTree WithUnreadable(FileTree files, const std::set<std::string>& paths) {
  for (const std::string& path : paths) files.at(path) = kUnreadable;
  return files;
}

}  // namespace

BackupJobServices SmallSteps() {
  BackupJobServices services;
  services.find_home = [](FileSystemId) { return metadata::DataHome(); };
  services.step_rows = 12;
  return services;
}

void States::Add(Site& site) {
  const std::string version = std::to_string(files_.size());
  if (!files_.empty()) parents_[version] = site.Read(site.fs, kVersionFile);
  site.Put(kVersionFile, version);
  files_[version] = site.Files();
}

bool States::Descends(std::string version, const std::string& ancestor) const {
  while (version != ancestor && parents_.contains(version)) version = parents_.at(version);
  return version == ancestor;
}

void BackupChecker::Observe(Site& site) {
  const std::string version = site.Read(site.fs, States::kVersionFile);
  const pb::SnapshotsResult stored = site.StoredSnapshots();
  for (const pb::SnapshotRecord& each : stored.snapshots())
    versions_.emplace(absl::StrCat(each.uuid(), "/", each.number()), version);
  const json::value jobs = site.Ok("ListBackupJobs", {}).at("BackupJobs");
  for (const json::value& job : jobs.as_array()) {
    if (job.at("State") != "COMPLETED" && job.at("State") != "PARTIAL") continue;
    INFO(job);
    const std::string arn = Text(job, "RecoveryPointArn");
    if (points_.contains(arn)) continue;
    Point& point = points_[arn];
    point.id = arn.substr(arn.rfind(':') + 1);
    const pb::BackupManifest manifest = repository_.ReadManifest({site.fs, point.id}).value();
    const std::string& uuid = manifest.snapshot_uuid();
    point.version = versions_.at(uuid.substr(0, uuid.rfind('/')));
    point.lost = ListedLostFiles(job);
    REQUIRE(point.lost.empty() == (job.at("State") == "COMPLETED"));
    if (const auto kept = retention_ms_.find(Text(job, "BackupJobId")); kept != retention_ms_.end())
      point.expires_ms = static_cast<int64_t>(manifest.created_ms()) + kept->second;
    if (!point.lost.empty()) ++tally_["partial backup"];
    if (job.at("Incremental") == true) ++tally_["incremental backup"];
  }
}

void BackupChecker::Audit(Site& site) {
  const auto now_ms = static_cast<int64_t>(ClusterTimeMs(site.client).value());
  for (const auto& [arn, point] : points_) {
    INFO("point " << point.id);
    const json::object name = {{"BackupVaultName", "Default"}, {"RecoveryPointArn", arn}};
    if (deleted_.contains(arn) || point.expires_ms <= now_ms) {
      if (!repository_.ReadManifest({site.fs, point.id}).ok() && !injured_.contains(point.id))
        ++tally_["pruned point"];
      continue;
    }
    // With its record lost and its manifest destroyed, nothing is left that could report it.
    if (injured_.contains(point.id) && site.Code("DescribeRecoveryPoint", name) != "OK") continue;
    const json::object description = site.Ok("DescribeRecoveryPoint", name).as_object();
    INFO(description);
    if (description.contains("Damaged") && description.at("Damaged") == true) {
      REQUIRE_FALSE(injured_.empty());
      ++tally_["damaged point"];
    } else {
      RequireRestores(site, arn);
    }
  }
}

void BackupChecker::RequireRestores(Site& site, const std::string& arn) {
  const Point& point = points_.at(arn);
  const json::object started =
      site.Ok("StartRestoreJob",
              {{"RecoveryPointArn", arn}, {"Metadata", {{"newFileSystem", "true"}}}})
          .as_object();
  site.Settle();
  site.RunJob(MakeRunRestoresJob(SmallSteps()), 100);
  const json::value job = site.Ok("DescribeRestoreJob", started);
  INFO(job);
  REQUIRE(Text(job, "Status") == (point.lost.empty() ? "COMPLETED" : "FAILED"));
  REQUIRE(job.as_object().contains("Partial") == !point.lost.empty());
  const std::string resource = Text(started, "ResourceArn");
  const std::string copy = resource.substr(resource.rfind('/') + 1);
  REQUIRE(site.FilesOf(copy).value() == WithUnreadable(states_.Of(point.version), point.lost));
  ++tally_["restored point"];
}

void ReplicaChecker::NoteResume() {
  if (!shown_.empty()) resumed_at_.insert(shown_.at(States::kVersionFile));
}

void ReplicaChecker::Forget() {
  shown_.clear();
  kept_.clear();
}

void ReplicaChecker::Observe() {
  const std::optional<FileTree> files = replica_.FilesOf(replica_.fs);
  if (!files.has_value()) return;
  const std::string& version = files->at(States::kVersionFile);
  const std::set<std::string> unreadable = UnreadableFiles(*files);
  REQUIRE(*files == WithUnreadable(states_.Of(version), unreadable));
  const FileTree before = std::exchange(shown_, *files);
  if (before.empty() || before == shown_) return;

  const json::object status = replica_.Status();
  INFO(status);
  if (status.at("Sync").at("Running") == false)
    REQUIRE(unreadable ==
            ListedLostFiles(status.contains("Partial") ? status.at("Partial") : json::object()));
  if (!states_.Descends(version, before.at(States::kVersionFile))) {
    REQUIRE(resumed_at_.contains(before.at(States::kVersionFile)));
    ++tally_["resumed replica"];
    kept_.insert(before);
  }
  if (!std::ranges::includes(UnreadableFiles(before), unreadable)) {
    ++tally_["partial sync"];
    kept_.insert(before);
  }
  if (kept_.contains(before)) Audit();
}

void ReplicaChecker::Audit() {
  const std::vector<FileTree> snapshots = replica_.Kept("before-");
  for (const FileTree& files : kept_) REQUIRE_THAT(snapshots, Catch::VectorContains(files));
}

}  // namespace openefs::control::rollback_test
