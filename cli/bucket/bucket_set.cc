// `openefs cluster bucket set`: puts the cold storage classes into an S3 bucket.
#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <vector>

#include "host/stores/bucket_command.h"
#include "cli/input/command.h"
#include "cli/input/not_empty.h"
#include "cli/output/notice.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/stores.h"
#include "control/file_systems/bucket/bucket_admin.h"
#include "host/connection/find_root_key.h"
#include "metadata/rules.h"

namespace openefs::cli {
namespace {

pb::S3Key KeyOfAccess(const control::StoreAccess& access) {
  pb::S3Key key;
  if (!access.credentials.has_value()) return key;
  key.set_access_key(access.credentials->access_key);
  key.set_secret_key(access.credentials->secret);
  return key;
}

}  // namespace

absl::StatusOr<control::BucketSettings> SettingsOfBucket(const BucketSetOptions& options) {
  if (!options.store.url.starts_with(control::kS3Scheme))
    return absl::InvalidArgumentError("a bucket is named as s3://BUCKET[/PREFIX]");
  OPENEFS_ASSIGN_OR_RETURN(const control::StoreAccess writer, PermanentStoreAccess(options.store));
  control::BucketSettings settings{
      {}, KeyOfAccess(writer), KeyOfAccess(writer), options.accept_lost_objects};
  *settings.bucket.mutable_location() = writer.location;
  std::string& url = *settings.bucket.mutable_location()->mutable_url();
  url.erase(url.find_last_not_of('/') + 1);
  settings.bucket.set_ia_class(options.ia_class);
  settings.bucket.set_archive_class(options.archive_class.empty() ? options.ia_class
                                                                  : options.archive_class);
  if (options.read_profile.empty()) return settings;
  BackupStoreOptions reading = options.store;
  reading.machine_role = false;
  reading.profile = options.read_profile;
  OPENEFS_ASSIGN_OR_RETURN(const control::StoreAccess reader, PermanentStoreAccess(reading));
  settings.reader = KeyOfAccess(reader);
  return settings;
}

absl::Status RunBucketSet(const BucketSetOptions& options) {
  OPENEFS_ASSIGN_OR_RETURN(const control::BucketSettings settings, SettingsOfBucket(options));
  OPENEFS_ASSIGN_OR_RETURN(const auto command, BucketCommand::Connect(options.location));
  OPENEFS_ASSIGN_OR_RETURN(auto replicas, ConnectToReplicas(options.location));
  OPENEFS_RETURN_IF_ERROR(replicas.AwaitSystemGroup().status());
  for (const auto& [id, group] : replicas.LeadersViews()) {
    if (group.rules() < metadata::kRulesBucket)
      return absl::FailedPreconditionError("a bucket needs `openefs cluster upgrade` first");
  }
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key,
                           FindRootKey(options.location, command->records()));
  OPENEFS_ASSIGN_OR_RETURN(const auto stores, control::ListBackupStores(command->records()));
  for (const pb::BackupStore& store : stores)
    OPENEFS_RETURN_IF_ERROR(CheckApart(settings.bucket.location(), store.location()));
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<std::string> unchecked,
                           control::SetBucket(command->context(), root_key.get(), settings));
  SafePrintf("IA and Archive are now stored in %s\n", settings.bucket.location().url());
  SafePrintf("Files move there by a lifecycle policy: openefs fs update NAME --ia-after 30\n");
  for (const std::string& notice : unchecked) PrintNotice(notice);
  const std::string& key = settings.reader.access_key();
  if (!key.empty() && key == settings.writer.access_key())
    PrintNotice("Front-ends get a key that can delete objects. --read-profile gives them another.");
  PrintNotice(stores.empty()
                  ? "The bucket is no backup: its objects are useless without this cluster. "
                    "Set a backup store: openefs backup set-store --help"
                  : "The bucket is no backup: its objects are useless without this cluster.");
  return absl::OkStatus();
}

void AddBucketSetCommand(CLI::App& bucket, int* exit_code) {
  auto options = std::make_shared<BucketSetOptions>();
  CLI::App* command = bucket.add_subcommand(
      "set", "Store IA and Archive in an S3 bucket, change its keys, or stop its draining");
  command->add_option("bucket", options->store.url, "s3://BUCKET[/PREFIX]")
      ->required()
      ->check(NotEmpty);
  AddS3Options(*command, &options->store);
  command
      ->add_option("--read-profile", options->read_profile,
                   "Profile in ~/.aws with a read-only key for the front-ends (default: the same "
                   "key as the control nodes)")
      ->check(NotEmpty);
  command->add_option("--ia-class", options->ia_class,
                      "S3 storage class of IA's objects, such as STANDARD_IA (default: the "
                      "bucket's)");
  command->add_option("--archive-class", options->archive_class,
                      "The same for Archive, such as GLACIER_IR (default: as IA)");
  command->add_flag("--accept-lost-objects", options->accept_lost_objects,
                    "Go on with a bucket that was emptied. Files whose objects are gone give EIO");
  AddClusterLocationOptions(*command, &options->location);
  command->callback([options, exit_code] {
    const absl::Status status = RunBucketSet(*options);
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
