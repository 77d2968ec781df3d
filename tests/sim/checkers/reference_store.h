// A replica that cannot fail: applies every committed entry, one at a time, and knows what the
// store of any replica must be at any index.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "common/fault_injection.h"
#include "metadata/kv/transaction.h"
#include "metadata/rules.h"
#include "tests/sim/checkers/committed_log.h"
#include "tests/sim/checkers/exactly_once.h"
#include "tests/sim/disk/kv_disk.h"

namespace openefs::sim {

class ReferenceStore {
 public:
  // Entries do as much work as those of the replicas, and have the same bugs.
  ReferenceStore(GroupId group, uint64_t entry_rows, FaultHook faults = {});

  // The next entry.
  void Apply(uint64_t index, const CommittedLog::Entry& entry);

  int64_t wall_time_ns() const { return wall_time_ns_; }
  uint64_t applied_index() const { return hashes_.size() - 1; }
  // Of the whole store after `index`; see KvDisk.
  uint64_t HashAt(uint64_t index) const { return hashes_[index]; }
  // As it is now.
  const KvImage& content() const { return disk_.content(); }
  metadata::KvEngine& engine() { return *engine_; }

  ExactlyOnce& exactly_once() { return exactly_once_; }
  // Of read leases.
  uint64_t expired_holders() const { return expired_holders_; }

 private:
  void ApplySegments(metadata::Transaction& txn, uint64_t index, uint64_t term,
                     const pb::MetadataEntry& entry);

  const GroupId group_;
  const uint64_t entry_rows_;
  const FaultHook faults_;
  KvDisk disk_;
  std::unique_ptr<metadata::KvEngine> engine_;
  int64_t wall_time_ns_ = 0;
  uint32_t rules_ = metadata::kRulesFirst;
  uint64_t state_hash_ = 0;
  std::vector<uint64_t> hashes_;
  ExactlyOnce exactly_once_;
  uint64_t expired_holders_ = 0;
};

// Of a holder of read leases, of what it holds, or of a recall.
bool IsRowOfLease(absl::string_view key);

// Whether a replica's store is, byte by byte, what the reference has; they are at the same index.
void CheckSameContent(NodeId node, const KvImage& content, const KvImage& reference);

}  // namespace openefs::sim
