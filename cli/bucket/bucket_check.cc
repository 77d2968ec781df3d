#include "cli/bucket/bucket_check.h"

#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cli/output/safe_printf.h"
#include "common/assign_or_return.h"
#include "control/file_systems/bucket/bucket_admin.h"
#include "control/file_systems/bucket/object_comparison.h"
#include "control/file_systems/bucket/object_format.h"
#include "control/health/status/phrases.h"
#include "host/stores/bucket_command.h"

namespace openefs::cli {

absl::StatusOr<std::set<BlobId>> CheckBucketData(const ClusterLocation& location, bool downloads) {
  OPENEFS_ASSIGN_OR_RETURN(const auto command, BucketCommand::Connect(location));
  if (downloads || !command->map().has_bucket()) {
    OPENEFS_ASSIGN_OR_RETURN(const auto live, control::CountLiveObjects(command->context()));
    if (live.objects() == 0 && !command->map().has_bucket()) return std::set<BlobId>();
    if (!command->map().has_bucket()) {
      return absl::FailedPreconditionError(
          "files have data in a bucket that a recovery has made the cluster forget: run `openefs "
          "cluster bucket set` with it again");
    }
    SafePrintf("downloading %s from the bucket\n", ByteSizeText(live.bytes()));
    std::fflush(stdout);
  }
  OPENEFS_ASSIGN_OR_RETURN(const control::Bucket bucket, command->OpenBucket());
  OPENEFS_ASSIGN_OR_RETURN(control::ObjectCheck check,
                           control::CheckObjects(command->context(), bucket, downloads));
  for (const BlobId id : check.damaged)
    SafePrintf("missing or changed in the bucket: %s\n", control::ObjectName(id));
  for (const BlobId id : check.archived)
    SafePrintf("archived in the bucket, and to be restored there: %s\n", control::ObjectName(id));
  SafePrintf("bucket: %s in use (%s), %d missing or changed%s; %d unused (%s)\n",
             control::Counted(check.live.objects(), "object"), ByteSizeText(check.live.bytes()),
             check.damaged.size(),
             check.archived.empty() ? "" : absl::StrCat(", ", check.archived.size(), " archived"),
             check.unused.objects(), ByteSizeText(check.unused.bytes()));
  check.damaged.merge(check.archived);
  return std::move(check.damaged);
}

}  // namespace openefs::cli
