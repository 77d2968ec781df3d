// A blob client that also serves the blobs in the bucket. It stands below the front-end's cache.
//
// Requests to the bucket have their own threads and queues, so a slow bucket delays nothing else.
// While the bucket is down they fail at once, with UNAVAILABLE. A file system's data key encrypts a
// blob as on disks, and the object seals the result.
#pragma once

#include <memory>

#include "common/clock.h"
#include "control/file_systems/bucket/bucket_link.h"
#include "datastore/client/blob_client.h"

namespace openefs::control {

// On a front-end, a write to full disks is UNAVAILABLE for as long as files can still leave them.
// `clock` dates new blobs until SetTime is called, and outlives the client.
std::unique_ptr<datastore::BlobClient> WithBucket(std::unique_ptr<datastore::BlobClient> disks,
                                                  BucketLinkOptions options,
                                                  const Clock* clock = SystemClock::Get());

}  // namespace openefs::control
