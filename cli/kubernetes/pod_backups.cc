#include "cli/kubernetes/pod_backups.h"

#include <boost/json/parse.hpp>
#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/backup/store_commands.h"
#include "cli/kubernetes/cluster_record.h"
#include "cli/kubernetes/pod_roles.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/helm_release.h"
#include "common/log.h"
#include "common/text.h"

namespace openefs::cli {
namespace {

constexpr int64_t kBackupSettingsPollMs = 2'000;
// Each attempt sends requests to the bucket.
constexpr int64_t kBackupSettingsRetryMs = 60'000;
constexpr char kPodRecoveryKeyFile[] = "/run/openefs/recovery-key/recovery-key";
constexpr char kPodBucketKeyFile[] = "/run/openefs/bucket-key/credentials";

BackupStoreOptions StoreInValues(const boost::json::value& values, const std::string& url) {
  BackupStoreOptions store;
  store.url = url;
  store.recovery_key_file = kPodRecoveryKeyFile;
  if (url.starts_with('/')) return store;
  store.endpoint = TextAt(values, "/endpoint");
  store.region = TextAt(values, "/region");
  store.addressing = TextAt(values, "/addressing");
  if (!TextAt(values, "/ca").empty())
    store.ca_file = absl::StrCat(kPodSettingsDirectory, "/backups-ca.pem");
  store.machine_role = TextAt(values, "/credentials") == "role";
  store.credentials_file = kPodBucketKeyFile;
  return store;
}

// Returns the first problem. A store that fails does not hold up the other.
std::string ApplyBackupValues(const std::string& text) {
  boost::json::error_code none;
  const boost::json::value values = boost::json::parse(text, none);
  const ClusterLocation cluster{.config = ConfigPath(kPodConfigDirectory, "control")};
  std::string problem;
  for (const auto& [key, run] :
       {std::pair("store", &RunBackupSetStore), std::pair("attach", &RunBackupAttach)}) {
    const std::string url = TextAt(values, absl::StrCat("/", key));
    const absl::Status done =
        url.empty() ? absl::OkStatus() : run(cluster, StoreInValues(values, url));
    if (!done.ok() && problem.empty()) problem = absl::StrCat(key, ": ", done.message());
  }
  std::fflush(stdout);
  return ToValidUtf8(problem);
}

}  // namespace

PodBackups::PodBackups(std::unique_ptr<KubernetesClient> api, std::string name,
                       std::function<bool()> cluster_serves)
    : api_(std::move(api)), name_(std::move(name)) {
  worker_.StartEvery("pod-backups", kBackupSettingsPollMs,
                     [this, cluster_serves = std::move(cluster_serves)] {
                       if (cluster_serves()) Round();
                     });
}

void PodBackups::Round() {
  const std::string values = ReadPodSetting("backups.json");
  std::string inputs = absl::StrCat(values, ReadSmallFile(kPodRecoveryKeyFile).value_or(""),
                                    ReadSmallFile(kPodBucketKeyFile).value_or(""));
  if (tried_ != inputs || (!problem_.empty() && SystemClock::Get()->MonotonicMs() >= retry_ms_)) {
    problem_ = ApplyBackupValues(values);
    tried_ = std::move(inputs);
    retry_ms_ = SystemClock::Get()->MonotonicMs() + kBackupSettingsRetryMs;
    if (!problem_.empty()) Log(LogLevel::kWarning, "cli.backups_not_set", {{"why", problem_}});
  }
  const auto record_problem = [this](ClusterRecord& record) {
    record.backup_problem = problem_;
    return absl::OkStatus();
  };
  if (recorded_ != problem_ && ChangeClusterRecord(*api_, name_, record_problem).ok())
    recorded_ = problem_;
}

}  // namespace openefs::cli
