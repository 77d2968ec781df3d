#include "control/backup/engine/bucket_admin.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "common/task_group.h"
#include "control/backup/repository/config.h"
#include "control/web/object_store/s3_object_lock.h"
#include "control/web/object_store/s3_store.h"
#include "control/web/object_store/s3_versions.h"

namespace openefs::control {
namespace {

// Hides the latency, and stays far below the request rates that S3 allows.
constexpr int kParallelBucketRequests = 16;
constexpr const char* kRestorePrefixes[] = {"lifecycles/", "packs/", "points/"};

// One object's failure does not keep the others from being handled, unless the server is down.
absl::Status ForEachObjectInParallel(const std::vector<std::string>& names, ObjectProgress progress,
                                     absl::FunctionRef<absl::Status(const std::string&)> handle) {
  std::vector<absl::Status> results(names.size());
  TaskGroup tasks(kParallelBucketRequests);
  for (size_t i = 0; i < names.size(); ++i) {
    progress(i, names.size());
    OPENEFS_RETURN_IF_ERROR(tasks.Run([&, i] {
      results[i] = handle(names[i]);
      return absl::IsUnavailable(results[i]) ? results[i] : absl::OkStatus();
    }));
  }
  absl::Status status = tasks.Wait();
  for (const absl::Status& result : results) status.Update(result);
  return status;
}

}  // namespace

absl::StatusOr<uint64_t> UndeleteStore(const S3Options& bucket, absl::Time time,
                                       ObjectProgress progress) {
  OPENEFS_ASSIGN_OR_RETURN(const auto client,
                           S3Client::Make(bucket, std::make_shared<StopSignal>()));
  OPENEFS_ASSIGN_OR_RETURN(const PastObjects past, ListObjectsAsOf(*client, time));
  std::vector<std::string> data;
  std::vector<std::string> configs;
  for (const auto& [name, object] : past) {
    if (object.unchanged) continue;
    if (std::ranges::count(kConfigObjects, name) > 0) configs.push_back(name);
    if (std::ranges::count(kRestorePrefixes, name.substr(0, name.find('/') + 1)) > 0)
      data.push_back(name);
  }
  const auto restore = [&](const std::string& name) {
    return RestoreObjectVersion(*client, name, past.at(name).version);
  };
  OPENEFS_RETURN_IF_ERROR(ForEachObjectInParallel(data, progress, restore));
  // Last, so that no cluster opens a store that is only half back.
  for (const std::string& name : configs) OPENEFS_RETURN_IF_ERROR(restore(name));
  return data.size() + configs.size();
}

absl::StatusOr<RenewedLocks> RenewStoreLocks(const S3Options& bucket, absl::Time now,
                                             ObjectProgress progress) {
  const auto signal = std::make_shared<StopSignal>();
  OPENEFS_ASSIGN_OR_RETURN(const auto store, MakeS3Store(bucket, signal));
  const absl::Status config = ReadRepositoryConfig(*store).status();
  if (absl::IsNotFound(config)) return absl::NotFoundError(bucket.url + " holds no backup store");
  OPENEFS_RETURN_IF_ERROR(config);
  OPENEFS_ASSIGN_OR_RETURN(const auto client, S3Client::Make(bucket, signal));
  OPENEFS_ASSIGN_OR_RETURN(const ObjectRetention retention, ReadDefaultRetention(*client, now));
  std::vector<std::string> names(kConfigObjects.begin(), kConfigObjects.end());
  const auto collect = [&names](const std::string& name) {
    names.push_back(name);
    return absl::OkStatus();
  };
  for (const char* prefix : kRestorePrefixes) OPENEFS_RETURN_IF_ERROR(store->List(prefix, collect));
  std::atomic<uint64_t> locked = 0;
  const auto renew = [&](const std::string& name) {
    const absl::Status status = ExtendRetention(*client, name, retention);
    if (status.ok()) ++locked;
    return absl::IsNotFound(status) ? absl::OkStatus() : status;  // pruned meanwhile
  };
  OPENEFS_RETURN_IF_ERROR(ForEachObjectInParallel(names, progress, renew));
  return RenewedLocks{locked, retention.until};
}

}  // namespace openefs::control
