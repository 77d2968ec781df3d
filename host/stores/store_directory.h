// Makes a directory of this host fit to be a backup store.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "host/connection/remarks.h"
#include "metadata/client/record_store.h"

namespace openefs {

// Creates it for the user of the package's services. If `config` is that of a packaged host, it
// lets the control node's unit write there, which restarts that node. Errors are one line.
absl::Status PrepareStoreDirectory(const std::string& path, const std::string& config,
                                   Remarks& remarks);

// Lets the new unit of a control node write to the stores that the cluster has. A failure only
// warns.
void AllowStoreDirectories(const std::string& config, Remarks& remarks);

// The directory that takes the cluster's new backups. Empty: its store is no directory, it has
// none, or the cluster does not answer.
std::string FindStoreDirectory(metadata::RecordStore& records);
// For a host that is about to get a control node.
void WarnOfUnreachableStore(metadata::RecordStore& records, Remarks& remarks);

// Warns if it shares a disk with a node of this host.
void WarnOfSharedDisk(const std::string& path, const std::string& config, Remarks& remarks);

}  // namespace openefs
