// Finds out what has become of a transaction, and ends its legs. Anybody may do that at any time,
// also several at once. It only says what to ask next, so front-ends and jobs each drive it their
// way.
#pragma once

#include <utility>

#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::metadata {

// A segment of one operation for a shard.
pb::SegmentRequest SegmentFor(FileSystemId shard, pb::Operation operation);

class Settlement {
 public:
  enum class IfUndecided { kLeave, kAbort };

  // `leg` is any leg of the transaction, and `fs` any shard of its file system.
  Settlement(FileSystemId fs, pb::Leg leg, IfUndecided undecided);

  bool done() const { return is_undecided_ || ended_ == leg_.route_size(); }
  // It was left as it is, and had not committed when it was last asked about.
  bool is_undecided() const { return is_undecided_; }
  bool is_decided() const { return leg_.has_verdict(); }
  bool is_long() const { return leg_.is_long(); }
  int known_legs() const { return leg_.route_size(); }
  int ended_legs() const { return ended_; }

  using Id = std::pair<FileSystemId, uint64_t>;  // of the transaction, in the whole cluster
  Id id() const;

  // While it is not decided: this and `other`, a leg of the same transaction or an empty one, both
  // come to know the later leg.
  void Share(pb::Leg* other);

  pb::SegmentRequest Next() const;
  // The result of Next(), which is FS_OK.
  void Take(const pb::OperationResult& result);

 private:
  FileSystemId fs_;
  IfUndecided undecided_;
  pb::Leg leg_;  // the last one that is known
  bool is_undecided_ = false;
  int ended_ = 0;  // legs
};

}  // namespace openefs::metadata
