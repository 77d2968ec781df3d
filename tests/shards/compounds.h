// The COMPOUNDs that Linux sends for operations on names, without their SEQUENCE.
#pragma once

#include <string>
#include <vector>

#include "proto/metadata.pb.h"

namespace openefs::shards {

using Compound = std::vector<pb::Operation>;

Compound Mkdir(const pb::FileRef& directory, const std::string& name);
// Both close the file again.
Compound Create(const pb::FileRef& directory, const std::string& name);
Compound Open(const pb::FileRef& directory, const std::string& name);
Compound Remove(const pb::FileRef& directory, const std::string& name);
Compound Rename(const pb::FileRef& from, const std::string& old_name, const pb::FileRef& to,
                const std::string& name);
Compound Link(const pb::FileRef& file, const pb::FileRef& directory, const std::string& name);
Compound Chmod(const pb::FileRef& file, uint32_t mode);
Compound Spread(const pb::FileRef& directory);
Compound Lookup(const pb::FileRef& directory, const std::string& name);
Compound LookupParent(const pb::FileRef& directory);
Compound GetAttr(const pb::FileRef& file);
Compound List(const pb::FileRef& directory, uint64_t cookie = 0);

// One slot of a session of kUser.
struct Slot {
  std::string session_id;
  uint32_t sequence_id = 0;

  pb::SegmentRequest Next(Compound compound);
};

inline const pb::OperationResult& Last(const pb::SegmentResponse& response) {
  return *response.results().rbegin();
}

}  // namespace openefs::shards
