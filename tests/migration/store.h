// One group's state without Raft: segments go straight to the driver, with the entry's inputs in
// the test's hands.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "metadata/kv/kv.h"
#include "metadata/state/context.h"

namespace openefs::migration {

using Rows = std::map<std::string, std::string>;

// What an entry gives to its segment.
struct Inputs {
  GroupId group = 0;
  uint64_t time_ms = 0;
  uint64_t seed = 0;
  absl::flat_hash_set<uint64_t> lapsed = {};
  uint64_t entry_rows = metadata::kEntryRows;
  uint32_t rules = UINT32_MAX;
};

class Store {
 public:
  // In as many entries as it takes; a segment without a mutation is only read.
  pb::SegmentResponse Execute(const Inputs& inputs, pb::SegmentRequest request);
  // The most rows that one entry has touched.
  uint64_t most_rows() const { return most_rows_; }

  std::optional<std::string> Get(const std::string& key) const;
  void Set(const std::string& key, std::optional<std::string> value);
  Rows Under(const std::string& prefix) const;
  Rows All() const;
  // What `openefs fsck` finds first; empty: nothing.
  std::string FirstProblem() const;

 private:
  Rows Between(const std::string& begin, const std::string& end) const;

  std::unique_ptr<metadata::KvEngine> engine_ = metadata::MakeMemoryKv();
  uint64_t most_rows_ = 0;
};

}  // namespace openefs::migration
