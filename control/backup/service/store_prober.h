// Any control node may run backups, so each one tries the store itself and keeps a record of the
// result. Control nodes accept no calls, so `set-store` asks them through a record too.
#pragma once

#include <atomic>
#include <cstdint>
#include <future>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/crypto/root_key.h"
#include "common/periodic_worker.h"
#include "metadata/client/record_store.h"
#include "proto/backup.pb.h"

namespace openefs::control {

class StoreProber {
 public:
  // Starts a thread. `node` names this control node, also after a restart.
  StoreProber(metadata::MetadataClient* client, RootKeyPtr root_key, const std::string& node);

  // Whether another control node reaches the current store and this one does not, or, if they are
  // equal in that, more of the other stores. Any thread.
  bool HasBetterPeer() const { return has_better_peer_; }

 private:
  // Runs on a thread of its own, because a network file system can hang without a timeout.
  struct Attempt {
    // Returns the error, or "" for success. Without a value: none runs, or it is still young.
    std::optional<std::string> Poll();

    std::future<absl::Status> result;
    int64_t started_ms = 0;
    std::future<pb::BackupStoreProbe> place;  // the volume and the disks of a directory
  };
  struct OtherStore {
    Attempt attempt;
    bool is_unreachable = false;
  };

  absl::Status Poll();
  absl::Status FollowTrial(const metadata::Record& record);
  absl::Status FollowCurrentStore(const std::string& id);
  absl::Status FollowOtherStores(const std::string& current);
  absl::Status CompareWithPeers();
  // `is_current`: it also tends the store's marks, and reads its lifecycle rules.
  void Start(Attempt& attempt, const pb::BackupStoreTrial& trial, bool writes,
             bool is_current = false);

  metadata::MetadataClient* const client_;
  const RootKeyPtr root_key_;
  pb::BackupStoreProbe report_;
  std::string reported_;  // `report_` as last stored
  int64_t next_report_ms_ = 0;
  int64_t next_write_ms_ = 0;
  uint64_t store_revision_ = 0;
  std::string trial_object_;
  // Written by `current_`, and read once that has ended.
  const std::shared_ptr<std::string> expiry_rule_ = std::make_shared<std::string>();
  Attempt current_;
  Attempt trial_;
  std::map<std::string, OtherStore> others_;  // by id
  int64_t next_others_ms_ = 0;
  std::atomic<bool> has_better_peer_ = false;
  PeriodicWorker worker_;
};

// The reports of the control nodes that have run in the last minutes.
absl::StatusOr<std::vector<pb::BackupStoreProbe>> ReadStoreProbes(metadata::RecordStore& records,
                                                                  uint64_t now_ms);

struct StoreTrialResult {
  size_t passed = 0;
  std::vector<std::string> silent;  // nodes
};

// Has those nodes try a store that is not registered yet. Blocks for up to half a minute.
// FAILED_PRECONDITION names a node that cannot use it.
absl::StatusOr<StoreTrialResult> TryStoreOnControlNodes(metadata::MetadataClient& client,
                                                        const SealingKey* root_key,
                                                        const pb::BackupStore& store);

}  // namespace openefs::control
