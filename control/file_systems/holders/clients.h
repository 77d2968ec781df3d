// The NFS clients of one file system, and their eviction. Calls block. NOT_FOUND: the file system
// does not exist.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

struct NfsClientPage {
  std::vector<pb::Holder> clients;  // by id
  bool more = false;
};

// At most `limit` clients with a higher id than `after`.
absl::StatusOr<NfsClientPage> ListNfsClients(metadata::MetadataClient& client, FileSystemId fs,
                                             uint64_t after, size_t limit);

// Those of `ids` that are clients of this file system.
absl::StatusOr<std::map<uint64_t, pb::Holder>> FindNfsClients(metadata::MetadataClient& client,
                                                              FileSystemId fs,
                                                              const std::set<uint64_t>& ids);

// Ends the lease of a client that FindNfsClients has found. The other shards of a Max I/O file
// system learn of it from the job tend_shards.
absl::Status EvictNfsClient(metadata::MetadataClient& client, FileSystemId fs, uint64_t id);

}  // namespace openefs::control
