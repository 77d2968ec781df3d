// How long a front-end waits for the services behind it before its client hears NFS4ERR_DELAY.
#pragma once

#include <algorithm>

#include "common/resource_limits.h"
#include "datastore/client/blob_client.h"
#include "metadata/client/metadata_client.h"

namespace openefs {

// A Linux client repeats a request after 60 s (timeo=600), but one that hears NFS4ERR_DELAY pauses
// for up to 15 s. So most outages are better waited for here, with room left for the answer.
inline constexpr int64_t kFrontEndPatienceMs = 40'000;

// When many wait at once most of them are better sent away, for a client has 64 slots and goes on
// with its other operations only while some are free. A data node that dies is out of the map by
// then (MetadataServiceOptions::data_node_timeout_ms).
inline constexpr int64_t kCrowdPatienceMs = 4'000;

// As many as gRPC may have polling threads.
inline constexpr unsigned kMaxCoderThreads = 16;

inline metadata::MetadataClientOptions FrontEndMetadataOptions() {
  metadata::MetadataClientOptions options;
  options.patience_ms = kFrontEndPatienceMs;
  return options;
}

inline datastore::BlobClientOptions FrontEndBlobOptions() {
  datastore::BlobClientOptions options;
  options.patience_ms = kFrontEndPatienceMs;
  options.crowd_patience_ms = kCrowdPatienceMs;
  options.coder_threads = std::clamp(UsableProcessors(), 1u, kMaxCoderThreads);
  return options;
}

}  // namespace openefs
