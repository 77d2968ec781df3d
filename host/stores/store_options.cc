#include "host/stores/store_options.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/assign_or_return.h"
#include "common/clock.h"
#include "common/return_if_error.h"
#include "control/web/http/credentials.h"
#include "control/web/object_store/s3_store.h"
#include "host/connection/ca_file.h"

namespace openefs {
namespace {

absl::StatusOr<control::StoreAccess> DirectoryAccess(const BackupStoreOptions& options) {
  if (!options.endpoint.empty() || !options.ca_file.empty() || !options.profile.empty() ||
      !options.addressing.empty() || !options.as_of.empty() || options.machine_role) {
    return absl::InvalidArgumentError("S3 options need a store of the form s3://BUCKET[/PREFIX]");
  }
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(options.url, error);
  if (error) return absl::InvalidArgumentError(options.url + ": " + error.message());
  control::StoreAccess access;
  access.location.set_url((path / "").lexically_normal().parent_path().string());
  return access;
}

// A time without a zone is refused: a guess could select the state after an attack.
absl::StatusOr<absl::Time> ParseAsOf(const std::string& text) {
  absl::Time time;
  if (absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) return time;
  return absl::InvalidArgumentError("--as-of " + text +
                                    ": expected a time like 2026-12-31T05:00:00Z");
}

absl::StatusOr<std::string> BucketRegion(const BackupStoreOptions& options) {
  if (!options.region.empty()) return options.region;
  OPENEFS_ASSIGN_OR_RETURN(const std::string region, control::FindAwsRegion(options.profile));
  return region.empty() ? "us-east-1" : region;
}

// Only the manifests have the names of file systems, so a name costs a read of each.
absl::StatusOr<std::string> IdOfSelector(const control::Repository& repository,
                                         const std::vector<control::PointName>& points,
                                         const std::string& selector) {
  const std::string id = selector.substr(selector.rfind(':') + 1);
  const auto has_id = [&id](const auto& point) {
    return id == point.id || id == point.file_system;
  };
  if (selector.empty() || std::ranges::any_of(points, has_id)) return id;
  std::set<std::string> named;
  for (const control::PointName& point : points) {
    const absl::StatusOr<pb::BackupManifest> manifest = repository.ReadManifest(point);
    if (absl::IsNotFound(manifest.status()) || absl::IsDataLoss(manifest.status())) continue;
    if (!manifest.ok()) return manifest.status();
    for (const pb::EfsTag& tag : manifest->file_system().tags()) {
      if (tag.key() == "Name" && tag.value() == selector) named.insert(point.file_system);
    }
  }
  if (named.size() <= 1) return named.empty() ? id : *named.begin();
  return absl::InvalidArgumentError("several file systems were named " + selector +
                                    ": use an id from `openefs backup inspect`");
}

}  // namespace

absl::StatusOr<control::StoreAccess> StoreAccessOf(const BackupStoreOptions& options) {
  if (!absl::StrContains(options.url, "://")) return DirectoryAccess(options);
  OPENEFS_ASSIGN_OR_RETURN(const std::string region, BucketRegion(options));
  control::StoreAccess access;
  access.location.set_url(options.url);
  access.location.set_region(region);
  access.location.set_endpoint(options.endpoint.empty() ? control::AmazonS3Endpoint(region)
                                                        : options.endpoint);
  access.location.set_addressing(options.addressing);
  if (!options.as_of.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(access.as_of, ParseAsOf(options.as_of));
  }
  if (!options.ca_file.empty()) {
    OPENEFS_ASSIGN_OR_RETURN(*access.location.mutable_ca_pem(), ReadCaFile(options.ca_file));
  }
  if (options.machine_role) return access;
  KmsSettings source;
  source.profile = options.profile;
  source.credentials_file = options.credentials_file;
  const absl::StatusOr<control::Credentials> credentials = control::FindCredentials(source);
  if (absl::IsNotFound(credentials.status())) {
    return absl::InvalidArgumentError(
        "no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or pass --profile or "
        "--machine-role");
  }
  if (!credentials.ok()) return credentials.status();
  access.credentials = *credentials;
  return access;
}

absl::StatusOr<control::StoreAccess> PermanentStoreAccess(const BackupStoreOptions& options) {
  absl::StatusOr<control::StoreAccess> access = StoreAccessOf(options);
  if (access.ok() && access->credentials && !access->credentials->session_token.empty()) {
    return absl::InvalidArgumentError(
        "these S3 credentials are temporary: use a permanent key or --machine-role");
  }
  return access;
}

absl::Status CheckServerAnswers(const control::StoreAccess& access) {
  constexpr int64_t kFirstAnswerS = 10;
  if (access.location.url().starts_with('/')) return absl::OkStatus();
  control::S3Options options = control::S3OptionsOf(access);
  options.patience = {.retry_ms = 0, .request_ms = kFirstAnswerS * 1'000};
  OPENEFS_ASSIGN_OR_RETURN(const auto store,
                           control::MakeS3Store(options, std::make_shared<StopSignal>()));
  const int64_t began_ms = SystemClock::Get()->MonotonicMs();
  const absl::Status read = store->Get("config", 0, 1).status();
  // Other errors come quickly, and the command explains them.
  if (!absl::IsUnavailable(read) ||
      SystemClock::Get()->MonotonicMs() - began_ms < (kFirstAnswerS - 1) * 1'000)
    return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(access.location.endpoint(), " has not answered in ",
                                             kFirstAnswerS, " s (", read.message(), ")"));
}

absl::Status CheckApart(const pb::StoreLocation& cold_data, const pb::StoreLocation& backups) {
  const auto prefix_of = [](const pb::StoreLocation& store) {
    return absl::StrCat(store.endpoint(), " ", store.url(), store.url().ends_with('/') ? "" : "/");
  };
  if (!prefix_of(cold_data).starts_with(prefix_of(backups)) &&
      !prefix_of(backups).starts_with(prefix_of(cold_data))) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError("the cold data in " + cold_data.url() +
                                       " overlaps the backup store " + backups.url() +
                                       ": choose another bucket or prefix");
}

absl::StatusOr<control::UnlockedStore> UnlockStore(const BackupStoreOptions& options) {
  const absl::StatusOr<control::StoreAccess> access = StoreAccessOf(options);
  if (!access.ok()) return access.status();
  OPENEFS_RETURN_IF_ERROR(CheckServerAnswers(*access));
  auto store = control::UnlockStore(*access, options.recovery_key_file);
  if (!absl::IsNotFound(store.status()) || options.as_of.empty()) return store;
  return absl::NotFoundError(options.url + " held no backup store at " + options.as_of +
                             ", or the bucket has not kept the versions of that time");
}

absl::Status ForEachManifest(const control::Repository& repository, const std::string& selector,
                             Remarks& remarks,
                             absl::FunctionRef<absl::Status(const pb::BackupManifest&)> visit) {
  const auto points = repository.ListPoints();
  if (!points.ok()) return points.status();
  OPENEFS_ASSIGN_OR_RETURN(const std::string id, IdOfSelector(repository, *points, selector));
  bool found = selector.empty();
  int unusable = 0;
  for (const control::PointName& point : *points) {
    if (!selector.empty() && id != point.file_system && id != point.id) continue;
    const absl::StatusOr<pb::BackupManifest> manifest = repository.ReadManifest(point);
    if (absl::IsNotFound(manifest.status())) continue;  // deleted since the listing
    found = true;
    absl::Status status = manifest.ok() ? visit(*manifest) : manifest.status();
    if (status.ok()) continue;
    if (absl::IsUnavailable(status)) return status;
    remarks.Error(status);
    ++unusable;
  }
  if (unusable > 0)
    return absl::DataLossError(absl::StrCat("unusable recovery points: ", unusable));
  return found ? absl::OkStatus()
               : absl::NotFoundError("the store has no recovery point for " + selector);
}

absl::StatusOr<pb::BackupManifest> FindNewestManifest(const control::Repository& repository,
                                                      const std::string& selector,
                                                      Remarks& remarks) {
  pb::BackupManifest newest;
  const auto keep_newest = [&newest](const pb::BackupManifest& manifest) {
    if (manifest.created_ms() >= newest.created_ms()) newest = manifest;
    return absl::OkStatus();
  };
  const absl::Status status = ForEachManifest(repository, selector, remarks, keep_newest);
  if (status.ok()) return newest;
  if (!absl::IsDataLoss(status) || newest.id().empty()) return status;
  return absl::DataLossError(
      absl::StrCat(status.message(), "; to use the newest readable one, pass ", newest.id()));
}

}  // namespace openefs
