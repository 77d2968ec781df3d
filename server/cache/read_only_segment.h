// A segment seen as a question whose answer depends on nothing but the rows of some inodes, and
// the opens that it makes, uses or closes on the side.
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

  bool UsesOpens() const { return open_at != kNone || read.state != 0 || closed.state != 0; }

  // Whether the replica's answer to `question` settles what the leader would answer to the segment.
  bool IsSettledBy(const pb::SegmentResponse& answer) const;
  // Turns that answer into the leader's. `opened` is the stateid for a successful OPEN.
  void Complete(const pb::SegmentRequest& request, const pb::Stateid& opened,
                pb::SegmentResponse* answer) const;

  // A serialized SegmentRequest with the current file and the operations. OPEN has become
  // CheckOpen, READ has the anonymous stateid, and CLOSE does nothing.
  std::string question;
  absl::InlinedVector<InodeId, 2> handles;  // the files that it names by handle
  // Positions of these operations, which all concern the segment's last current file.
  int open_at = kNone;
  int read_at = kNone;
  int close_at = kNone;
  NamedOpen read;  // unless READ is anonymous, or follows the OPEN
  NamedOpen closed;
  bool keeps_current_file = true;
};

}  // namespace openefs::cache
