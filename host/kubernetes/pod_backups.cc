#include "host/kubernetes/pod_backups.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "host/stores/attach_store.h"
#include "host/stores/set_store.h"

namespace openefs {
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
absl::Status ApplyBackupsValue(const ClusterLocation& cluster, const boost::json::value& value,
                               Remarks& remarks) {
  absl::Status problem;
  const auto note = [&problem](const char* key, const absl::Status& done) {
    problem.Update({done.code(), absl::StrCat(key, ": ", done.message())});
  };
  if (const std::string url = TextAt(value, "/store"); !url.empty())
    note("store", RunSetStore({cluster, StoreInValue(value, url)}, remarks));
  if (const std::string url = TextAt(value, "/attach"); !url.empty())
    note("attach", RunAttach({cluster, StoreInValue(value, url)}, remarks));
  return problem;
}

}  // namespace

ChartValue BackupsValue() {
  return {kBackupsValue, {kPodRecoveryKeyFile, kPodBucketKeyFile}, &ApplyBackupsValue};
}

}  // namespace openefs
