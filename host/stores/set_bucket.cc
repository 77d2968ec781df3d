#include "host/stores/set_bucket.h"

#include <vector>

#include "absl/strings/str_format.h"
#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/backup/engine/stores.h"
#include "control/file_systems/bucket/bucket_admin.h"
#include "host/connection/find_root_key.h"
#include "host/stores/bucket_command.h"

namespace openefs {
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

absl::Status RunBucketSet(const BucketSetOptions& options, Remarks& remarks) {
  OPENEFS_ASSIGN_OR_RETURN(const control::BucketSettings settings, SettingsOfBucket(options));
  OPENEFS_ASSIGN_OR_RETURN(const auto command, BucketCommand::Connect(options.location));
  OPENEFS_ASSIGN_OR_RETURN(const RootKeyPtr root_key,
                           FindRootKey(options.location, command->records()));
  OPENEFS_ASSIGN_OR_RETURN(const auto stores, control::ListBackupStores(command->records()));
  for (const pb::BackupStore& store : stores)
    OPENEFS_RETURN_IF_ERROR(CheckApart(settings.bucket.location(), store.location()));
  OPENEFS_ASSIGN_OR_RETURN(const control::StoreAccess writer, StoreAccessOf(options.store));
  OPENEFS_RETURN_IF_ERROR(CheckServerAnswers(writer));
  OPENEFS_ASSIGN_OR_RETURN(const std::vector<std::string> unchecked,
                           control::SetBucket(command->context(), root_key.get(), settings));
  remarks.Say(
      absl::StrFormat("IA and Archive are now stored in %s", settings.bucket.location().url()));
  remarks.Say("Files move there by a lifecycle policy: openefs fs update NAME --ia-after 30");
  for (const std::string& notice : unchecked) remarks.Note(notice);
  const std::string& key = settings.reader.access_key();
  if (!key.empty() && key == settings.writer.access_key())
    remarks.Note(
        "Front-ends get a key that can delete objects. --read-profile gives them another.");
  remarks.Note(stores.empty()
                   ? "The bucket is no backup: its objects are useless without this cluster. "
                     "Set a backup store: openefs backup set-store --help"
                   : "The bucket is no backup: its objects are useless without this cluster.");
  return absl::OkStatus();
}

}  // namespace openefs
