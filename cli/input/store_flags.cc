#include "cli/input/store_flags.h"

#include <CLI/CLI.hpp>
#include <string>

#include "cli/input/not_empty.h"

namespace openefs::cli {

void AddBackupStoreOptions(CLI::App& command, BackupStoreOptions* options) {
  command.add_option("store", options->url, "A directory, or s3://BUCKET[/PREFIX]")
      ->required()
      ->check(NotEmpty);
  AddRecoveryKeyOption(command, options)->required();
  AddS3Options(command, options);
}

CLI::Option* AddRecoveryKeyOption(CLI::App& command, BackupStoreOptions* options) {
  return command
      .add_option("--recovery-key", options->recovery_key_file,
                  "File with the store's recovery key")
      ->check(NotEmpty);
}

std::vector<CLI::Option*> AddS3Options(CLI::App& command, BackupStoreOptions* options) {
  std::vector<CLI::Option*> added;
  const auto add = [&](const char* name, std::string& value, const char* help) {
    return added.emplace_back(command.add_option(name, value, help));
  };
  add("--endpoint", options->endpoint, "S3 server, as https://HOST[:PORT] (default: Amazon S3)")
      ->check(NotEmpty);
  add("--region", options->region, "Region of the bucket (default: as the AWS CLI, or us-east-1)");
  add("--addressing", options->addressing, "Style of S3 URLs (default: virtual only at Amazon)")
      ->check(CLI::IsMember({"path", "virtual"}));
  add("--ca-file", options->ca_file, "CA certificates of the S3 server (default: the system's)")
      ->check(NotEmpty);
  CLI::Option* profile = add("--profile", options->profile,
                             "Profile in ~/.aws with the S3 keys (default: as the AWS CLI)");
  CLI::Option* role = command.add_flag("--machine-role", options->machine_role,
                                       "Use each host's EC2 or container role instead of keys");
  added.push_back(role->excludes(profile));
  return added;
}

CLI::Option* AddAsOfOption(CLI::App& command, BackupStoreOptions* options) {
  return command
      .add_option("--as-of", options->as_of,
                  "Use the bucket's object versions of a time like 2026-12-31T05:00:00Z")
      ->check(NotEmpty);
}

}  // namespace openefs::cli
