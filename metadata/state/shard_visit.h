// What the operations of a segment share while it runs in one shard of a Max I/O file system.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "proto/metadata.pb.h"

namespace openefs::metadata {

struct ShardVisit {
  const pb::SegmentRequest& request;
  pb::SegmentResponse& response;
  // The segment reads past locks, and its sender finds out whether that was right.
  const bool only_reads;

  // Of the operation that runs.
  int position = 0;       // in the segment
  bool may_leave = true;  // false: the slot's record has no room for another note
  pb::Crossing crossing = {};
  std::vector<pb::LegId> met = {};  // the holders of locked inodes that it has looked at
  // The quota that made it fail, and how much of its grants the shard would have spent.
  std::optional<std::pair<pb::QuotaId, pb::QuotaAmount>> exceeded_quota = {};
  std::optional<pb::QuotaRecord> first_record = {};  // of that quota, if the shard has none yet

  // The segment's crossing is that of its first operation.
  void BeginOperation(int at) {
    position = at;
    crossing = at == 0 ? request.travel().crossing() : pb::Crossing::default_instance();
    met.clear();
    exceeded_quota.reset();
    first_record.reset();
  }
};

}  // namespace openefs::metadata
