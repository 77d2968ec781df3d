// A segment seen as a question whose answer depends on nothing but the rows of some inodes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/inlined_vector.h"
#include "common/ids.h"
#include "proto/metadata.pb.h"

namespace openefs::cache {

// An open as an operation names it.
struct NamedOpen {
  uint64_t state = 0;  // 0: none
  uint32_t seqid = 0;  // 0: the latest

  bool Accepts(uint32_t latest) const { return seqid == 0 || seqid == latest; }
};

// Of the segment's operation at `position`. Nothing: the stateid is not that of an open, or it is
// the current stateid and an earlier operation sets that.
std::optional<NamedOpen> ResolveOpen(const pb::SegmentRequest& request, int position,
                                     const pb::Stateid& stateid);

// Whether the operation may make another file current.
bool SetsCurrentFile(const pb::Operation& operation);

struct ReadOnlySegment {
  static constexpr int kNone = INT32_MAX;

  // Nothing: only the leader can run it.
  static std::optional<ReadOnlySegment> Of(const pb::SegmentRequest& request);

  // Whether the replica's answer to `question` settles what the leader would answer to the segment.
  bool IsSettledBy(const pb::SegmentResponse& answer) const;
  // Turns that answer into the leader's.
  void Complete(const pb::SegmentRequest& request, pb::SegmentResponse* answer) const;

  // A serialized SegmentRequest with the current file and the operations. READ has the anonymous
  // stateid.
  std::string question;
  absl::InlinedVector<InodeId, 2> handles;  // the files that it names by handle
  int read_at = kNone;                      // the READ concerns the segment's last current file
  NamedOpen read;                           // unless the READ is anonymous
  bool keeps_current_file = true;
};

}  // namespace openefs::cache
