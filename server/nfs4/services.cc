#include "server/nfs4/services.h"

#include <algorithm>
#include <utility>

#include "server/nfs4/session_table.h"

namespace openefs::nfs4 {

Services::Services(metadata::MetadataClient* metadata, datastore::BlobClient* blobs,
                   const Clock* clock, int64_t lease_ms, pb::ClusterSecrets secrets,
                   bool read_delegations, uint32_t recall_wait_ms)
    : metadata_(metadata, &gate_),
      blobs_(blobs, &gate_),
      clock_(clock),
      lease_ms_(lease_ms),
      read_delegations_(read_delegations),
      recall_wait_ms_(recall_wait_ms),
      secrets_(std::move(secrets)),
      handles_(secrets_.handle_key()),
      sessions_(std::make_unique<SessionTable>(clock)),
      name_clashes_(clock),
      repeated_opens_(clock) {}

Services::~Services() = default;

uint32_t Services::lease_seconds() const {
  return static_cast<uint32_t>(std::max<int64_t>(1, lease_ms_ / 1000));
}

}  // namespace openefs::nfs4
