// A status that says with which FsError a metadata group refused an operation. Status codes have
// many sources, so a caller that tolerates a refusal asks for the error and not for the code.
#pragma once

#include <initializer_list>
#include <optional>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "proto/common.pb.h"

namespace openefs::metadata {

// UNIMPLEMENTED for FS_NOTSUPP, FAILED_PRECONDITION for any other error, and OK for FS_OK.
absl::Status StatusOfRefusal(pb::FsError error);

// Marks `status` as a refusal. OK stays OK.
absl::Status WithRefusal(absl::Status status, pb::FsError error);

// Gives a refusal the code and message of `explain`, and leaves any other status as it is.
absl::Status ExplainRefusal(absl::Status status,
                            absl::FunctionRef<absl::Status(pb::FsError)> explain);

// Without a value: the status is OK, or no group has answered. It is not sent to other processes.
std::optional<pb::FsError> RefusalOf(const absl::Status& status);

bool IsRefusedWith(const absl::Status& status, std::initializer_list<pb::FsError> errors);

// The file, a directory on the way to it, or its file system does not exist.
inline bool IsMissingFile(const absl::Status& status) {
  return IsRefusedWith(status, {pb::FS_NOENT, pb::FS_NOTDIR, pb::FS_STALE});
}

// Turns such a refusal into the NOT_FOUND that users see, and leaves any other status as it is.
absl::Status NotFoundIfMissingFile(absl::Status status);

}  // namespace openefs::metadata
