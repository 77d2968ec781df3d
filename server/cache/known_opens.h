// The opens of one file system that the leader has lately confirmed through this front-end. A READ
// that names one of them may be answered from the cache.
//
// It is only a hint, which may lack an open or outlast it. The cached answer is that of a READ
// without an open, so an entry gives no user a right that the file's mode denies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "common/ids.h"
#include "server/cache/read_only_segment.h"
#include "server/cache/shared_state.h"

namespace openefs::cache {

class KnownOpens {
 public:
  // Then a READ goes to the leader, which tells the client if the open was lost.
  static constexpr int64_t kTrustMs = 10'000;

  // The open of a segment's last current file that the leader confirms if the segment succeeds.
  struct Candidate {
    uint64_t client_id = 0;
    int opened_at = ReadOnlySegment::kNone;  // this OPEN's result names it
    NamedOpen read = {};                     // or else a READ does
  };

  explicit KnownOpens(Allowance* allowance) : allowance_(*allowance) {}

  bool Has(uint64_t client_id, const NamedOpen& open, InodeId inode, int64_t now_ms) const;

  // For a segment on its way to the leader, whose READ names `read`. Forgets the opens that it
  // ends.
  std::optional<Candidate> Forward(const pb::SegmentRequest& request, const NamedOpen& read);
  void OnAnswer(const Candidate& candidate, const pb::SegmentResponse& response, int64_t now_ms);
  void DropExpired(int64_t now_ms);

  bool empty() const { return opens_.empty(); }

 private:
  struct Open {
    Allowance::Share memory;
    uint64_t client_id = 0;
    InodeId inode = 0;
    uint32_t seqid = 0;
    int64_t until_ms = 0;
  };

  // DropExpired looks at all of them under the cache's lock.
  static constexpr size_t kMostOpens = 16'384;
  static constexpr size_t kOpenBytes = 128;  // with the free slots of the table

  Allowance& allowance_;
  absl::flat_hash_map<uint64_t, Open> opens_;  // by state
};

}  // namespace openefs::cache
