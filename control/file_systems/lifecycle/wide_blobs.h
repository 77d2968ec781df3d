// Adjacent runs that go to a cold class share a blob of k MiB. Each MiB is then one data fragment,
// and is read with one seek. The extents stay at most a MiB long.
#pragma once

#include <cstdint>
#include <string>

#include "common/pool.h"
#include "proto/cluster.pb.h"
#include "proto/metadata.pb.h"

namespace openefs::control {

// Groups the runs of a list into blobs, in their order.
class BlobFiller {
 public:
  explicit BlobFiller(const pb::ClusterMap& map) : map_(map) {}

  // True: `run` begins another blob. It must stay alive until the next call.
  bool Add(const pb::MergesResult::Merge& run, const Pool& pool);
  bool has_room() const { return bytes_ < capacity_; }

 private:
  const pb::ClusterMap& map_;
  const pb::MergesResult::Merge* last_ = nullptr;
  uint64_t bytes_ = 0;
  uint64_t capacity_ = 0;
};

// For a list whose first `count` items end inside a file of `zone`: how many of them to write now.
// The others would fill only part of a blob, and are better listed again. Never 0 unless `count`
// is.
int RunsOfFilledBlobs(const pb::ClusterMap& map, const std::string& zone,
                      const pb::MergesResult& list, int count);

}  // namespace openefs::control
