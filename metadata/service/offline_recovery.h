// The directory of a stopped metadata node, opened to revive groups that have lost their quorum:
// replication/node/rebuild/quorum_recovery.h.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/store_directory.h"
#include "metadata/kv/rocks_kv.h"
#include "metadata/service/metadata_service.h"
#include "replication/node/rebuild/quorum_recovery.h"

namespace openefs::metadata {

struct SurvivingReplica {
  replication::raft::Configuration members;
  uint64_t last_index = 0;  // 0: it is empty
  uint64_t last_term = 0;   // 0: its log is lost
  uint64_t commit_index = 0;
  int64_t last_change_ms = 0;
  std::string quarantine;  // why it waits to be rebuilt; empty: it does not
};

class OfflineRecovery {
 public:
  // Holds the directory's lock. ALREADY_EXISTS: the node is running.
  static absl::StatusOr<OfflineRecovery> Open(const MetadataServiceOptions& options,
                                              const Clock* clock);

  std::vector<GroupId> Groups() const;
  const replication::Identity& identity() const { return raft_.identity(); }

  // Verifies every checksum of the store and changes nothing. DATA_LOSS: the store is damaged.
  absl::StatusOr<SurvivingReplica> Inspect(GroupId group) const;
  // For a replica that Inspect has found intact and not empty.
  absl::Status Recover(GroupId group);

 private:
  OfflineRecovery(std::unique_ptr<StoreDirectory> directory, StoreKeys keys,
                  replication::QuorumRecovery raft, const Clock* clock)
      : directory_(std::move(directory)),
        keys_(std::move(keys)),
        raft_(std::move(raft)),
        clock_(clock) {}

  std::string StorePath(GroupId group) const;
  uint64_t LostSeconds(int64_t last_change_ms, bool quarantined) const;

  std::unique_ptr<StoreDirectory> directory_;
  StoreKeys keys_;
  replication::QuorumRecovery raft_;
  const Clock* clock_;
};

}  // namespace openefs::metadata
