// Results of leased reads by credentials and question, least recently used first out. A recall
// does not touch the table: whoever finds a result checks that its leases have lasted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "common/ids.h"
#include "proto/common.pb.h"
#include "proto/inode_lease.pb.h"

namespace openefs::cache {

struct LeasedResult {
  std::string key;
  // A serialized SegmentResponse. Empty: the replica's answer was of no use.
  std::string answer;
  absl::InlinedVector<InodeId, 2> inodes;  // that it was read from
  pb::FileRef file;                        // current at its end; unset: an operation failed
  pb::OpenGrounds grounds;                 // of its OPEN
  uint64_t epoch = 0;                      // when the question was sent
  int64_t expires_ms = INT64_MAX;
};
using LeasedResultPtr = std::shared_ptr<const LeasedResult>;

class ResultTable {
 public:
  explicit ResultTable(size_t max_bytes) : max_bytes_(max_bytes) {}

  // Null: there is none.
  LeasedResultPtr Find(absl::string_view key);
  // Replaces the result with that key. One that would displace many others is not kept.
  void Put(LeasedResultPtr result);
  void Erase(absl::string_view key);
  void Clear();

  size_t bytes() const { return bytes_; }

 private:
  using Results = std::list<LeasedResultPtr>;

  const size_t max_bytes_;
  size_t bytes_ = 0;
  Results results_;  // the one used last comes first
  absl::flat_hash_map<absl::string_view, Results::iterator> by_key_;
};

}  // namespace openefs::cache
