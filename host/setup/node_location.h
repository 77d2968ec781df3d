// Tells the cluster on which host a node's certificate is, so that it can be revoked by host name.
#pragma once

#include "absl/status/status.h"
#include "common/calls/security.h"
#include "common/config/role_config.h"
#include "common/periodic_worker.h"
#include "metadata/client/record_store.h"

namespace openefs {

// Blocking.
absl::Status RegisterOwnLocation(metadata::RecordStore& records, const RoleConfig& config,
                                 NodeId node);

// Retries that on `worker` until it succeeds, if the role's certificate names a node. `client`
// outlives the worker.
void RegisterInBackground(PeriodicWorker& worker, metadata::MetadataClient* client,
                          const RoleConfig& config, const calls::SecurityPtr& security);

}  // namespace openefs
