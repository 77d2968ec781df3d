#include "host/kubernetes/pod_backups.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/backup/store_commands.h"

namespace openefs::cli {
namespace {

constexpr char kBackupsValue[] = "backups";
constexpr char kPodRecoveryKeyFile[] = "/run/openefs/recovery-key/recovery-key";
constexpr char kPodBucketKeyFile[] = "/run/openefs/bucket-key/credentials";

BackupStoreOptions StoreInValue(const boost::json::value& value, const std::string& url) {
  BackupStoreOptions store;
  if (!url.starts_with('/')) store = S3OptionsInValue(kBackupsValue, value, kPodBucketKeyFile);
  store.url = url;
  store.recovery_key_file = kPodRecoveryKeyFile;
  return store;
}

// Returns the first problem. A store that fails does not hold up the other.
absl::Status ApplyBackupsValue(const ClusterLocation& cluster, const boost::json::value& value) {
  absl::Status problem;
  for (const auto& [key, run] :
       {std::pair("store", &RunBackupSetStore), std::pair("attach", &RunBackupAttach)}) {
    const std::string url = TextAt(value, absl::StrCat("/", key));
    const absl::Status done =
        url.empty() ? absl::OkStatus() : run(cluster, StoreInValue(value, url));
    problem.Update({done.code(), absl::StrCat(key, ": ", done.message())});
  }
  return problem;
}

}  // namespace

ChartValue BackupsValue() {
  return {kBackupsValue, {kPodRecoveryKeyFile, kPodBucketKeyFile}, &ApplyBackupsValue};
}

}  // namespace openefs::cli
