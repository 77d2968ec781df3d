// A new metadata node makes itself a member of the cluster it was configured for: whoever started
// it, and however often that died half-way, it becomes a voter of every group. A cluster that
// serves on one host goes from one voter to three in one step, so its second node is a standby.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/calls/security.h"
#include "common/ids.h"
#include "common/periodic_worker.h"
#include "metadata/client/metadata_client.h"

namespace openefs::control {

class OwnReplica {
 public:
  // `addresses`: of metadata nodes, this one (`self`) among them. Begins at once, on a thread of
  // its own, and ends when the node is a member of all groups and has revoked those that it
  // replaces. `client` must outlive it.
  OwnReplica(std::map<NodeId, std::string> addresses, NodeId self, calls::SecurityPtr security,
             metadata::MetadataClient* client);

  OwnReplica(const OwnReplica&) = delete;
  OwnReplica& operator=(const OwnReplica&) = delete;

 private:
  PeriodicWorker worker_;
};

}  // namespace openefs::control
