// Events of commands that run while the audit log is out of reach, such as `cluster recover`. They
// wait in a metadata node's data directory, and the node delivers them once it runs.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "common/periodic_worker.h"
#include "control/file_systems/audit/audit_record.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

// Durable. It replaces an earlier stage of the same event. The node must be stopped.
absl::Status SavePendingAuditEvent(const std::string& data_dir, const AuditRecord& record);

// Its thread ends when no event is left.
class PendingAuditDelivery {
 public:
  // `client` outlives it.
  PendingAuditDelivery(metadata::MetadataClient* client, const std::string& data_dir);

 private:
  PeriodicWorker worker_;
};

}  // namespace openefs::control
