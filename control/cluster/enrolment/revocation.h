// How a revocation reaches every role, and survives its restart.
//
//   record in the system group -> metadata nodes -> their status replies -> every role -> its file
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "common/calls/revocation_list.h"
#include "common/calls/security.h"
#include "common/periodic_worker.h"
#include "metadata/client/record_store.h"
#include "metadata/client/record_watcher.h"

namespace openefs::control {

// Blocking. DATA_LOSS: the record is damaged. Other errors are the record store's.
absl::StatusOr<calls::NodeNames> ReadRevokedNodes(metadata::RecordStore& records);
absl::Status RevokeNodes(metadata::RecordStore& records, const calls::NodeNames& nodes);

// Adds the record's nodes to the list of `security` whenever it changes. For metadata nodes.
std::unique_ptr<metadata::RecordWatcher> WatchRevokedNodes(metadata::MetadataClient* client,
                                                           calls::SecurityPtr security);

// Adds what RevocationSaver has saved beside `certificate_file` to the list of `security`.
// FAILED_PRECONDITION: the file exists, but is unreadable or damaged.
absl::Status LoadRevocations(const std::string& certificate_file, const calls::Security& security);

// Saves the list of `security` within a second of each change, and when it is destroyed.
class RevocationSaver {
 public:
  RevocationSaver(const std::string& certificate_file, calls::SecurityPtr security);
  ~RevocationSaver();

 private:
  void SaveIfChanged();

  const std::string path_;
  const calls::SecurityPtr security_;
  size_t saved_nodes_;
  bool failing_ = false;
  PeriodicWorker worker_;  // last: it uses the rest
};

}  // namespace openefs::control
