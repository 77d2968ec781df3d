#include "cli/backup/store_options.h"

#include <CLI/CLI.hpp>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/input/not_empty.h"
#include "cli/output/report.h"
#include "common/text_file.h"
#include "control/outside_kms/credentials.h"

namespace openefs::cli {
namespace {

absl::StatusOr<control::StoreAccess> DirectoryAccess(const BackupStoreOptions& options) {
  if (!options.endpoint.empty() || !options.ca_file.empty() || !options.profile.empty() ||
      options.machine_role) {
    return absl::InvalidArgumentError("S3 options need a store of the form s3://BUCKET[/PREFIX]");
  }
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(options.url, error);
  if (error) return absl::InvalidArgumentError(options.url + ": " + error.message());
  control::StoreAccess access;
  access.location.set_url((path / "").lexically_normal().parent_path().string());
  return access;
}

absl::StatusOr<control::StoreAccess> StoreAccessOf(const BackupStoreOptions& options) {
  if (!absl::StrContains(options.url, "://")) return DirectoryAccess(options);
  control::StoreAccess access;
  access.location.set_url(options.url);
  access.location.set_region(options.region);
  access.location.set_endpoint(options.endpoint.empty()
                                   ? "https://s3." + options.region + ".amazonaws.com"
                                   : options.endpoint);
  if (!options.ca_file.empty()) {
    const absl::StatusOr<std::string> pem = ReadTextFile(options.ca_file);
    if (!pem.ok()) return pem.status();
    if (!absl::StrContains(*pem, "BEGIN CERTIFICATE"))
      return absl::InvalidArgumentError(options.ca_file + " has no PEM certificate");
    access.location.set_ca_pem(*pem);
  }
  if (options.machine_role) return access;
  KmsSettings source;
  source.profile = options.profile;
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

}  // namespace

void AddBackupStoreOptions(CLI::App& command, BackupStoreOptions* options) {
  command.add_option("store", options->url, "A directory, or s3://BUCKET[/PREFIX]")
      ->required()
      ->check(NotEmpty);
  command
      .add_option("--recovery-key", options->recovery_key_file,
                  "File with the store's recovery key")
      ->required()
      ->check(NotEmpty);
  command
      .add_option("--endpoint", options->endpoint,
                  "S3 server, as https://HOST[:PORT] (default: Amazon S3)")
      ->check(NotEmpty);
  command.add_option("--region", options->region, "Region of the bucket")->capture_default_str();
  command
      .add_option("--ca-file", options->ca_file,
                  "CA certificates of the S3 server (default: the system's)")
      ->check(NotEmpty);
  CLI::Option* profile =
      command.add_option("--profile", options->profile,
                         "Profile in ~/.aws with the S3 keys (default: as the AWS CLI)");
  command
      .add_flag("--machine-role", options->machine_role,
                "Use each host's EC2 or container role instead of keys")
      ->excludes(profile);
}

absl::StatusOr<control::StoreAccess> PermanentStoreAccess(const BackupStoreOptions& options) {
  absl::StatusOr<control::StoreAccess> access = StoreAccessOf(options);
  if (access.ok() && access->credentials && !access->credentials->session_token.empty()) {
    return absl::InvalidArgumentError(
        "these S3 credentials are temporary: use a permanent key or --machine-role");
  }
  return access;
}

absl::StatusOr<control::UnlockedStore> UnlockStore(const BackupStoreOptions& options) {
  const absl::StatusOr<control::StoreAccess> access = StoreAccessOf(options);
  if (!access.ok()) return access.status();
  return control::UnlockStore(*access, options.recovery_key_file);
}

absl::Status ForEachManifest(const control::Repository& repository, const std::string& selector,
                             absl::FunctionRef<absl::Status(const pb::BackupManifest&)> visit) {
  const auto points = repository.ListPoints();
  if (!points.ok()) return points.status();
  const std::string id = selector.substr(selector.rfind(':') + 1);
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
    ReportError(status);
    ++unusable;
  }
  if (unusable > 0)
    return absl::DataLossError(absl::StrCat("unusable recovery points: ", unusable));
  return found ? absl::OkStatus()
               : absl::NotFoundError("the store has no recovery point for " + selector);
}

}  // namespace openefs::cli
