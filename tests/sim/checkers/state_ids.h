// No stateid is given out for two opens, whatever the replicas have forgotten. A client would take
// the one for the other.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "proto/metadata.pb.h"

namespace openefs::sim {

class StateIds {
 public:
  void Acknowledged(const pb::SegmentRequest& request, const pb::SegmentResponse& response);

 private:
  std::map<std::string, std::pair<std::string, uint64_t>> opens_;  // owner and inode, by stateid
};

}  // namespace openefs::sim
