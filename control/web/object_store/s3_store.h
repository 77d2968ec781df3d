// An object store in an S3 bucket. The server must be strongly consistent.
#pragma once

#include <memory>

#include "control/web/object_store/object_store.h"
#include "control/web/object_store/s3_client.h"

namespace openefs::control {

// INVALID_ARGUMENT names a malformed option. Sends no request.
absl::StatusOr<std::unique_ptr<ObjectStore>> MakeS3Store(S3Options options,
                                                         std::shared_ptr<StopSignal> signal);

}  // namespace openefs::control
