// `openefs cluster bucket set`: puts the cold storage classes into an S3 bucket.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/input/cluster_location.h"
#include "cli/input/command.h"
#include "cli/input/not_empty.h"
#include "cli/input/store_flags.h"
#include "cli/output/report.h"
#include "cli/output/terminal.h"
#include "host/stores/set_bucket.h"

namespace openefs::cli {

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
    const absl::Status status = RunBucketSet(*options, Terminal());
    *exit_code = status.ok() ? 0 : ReportError(status);
  });
}

}  // namespace openefs::cli
