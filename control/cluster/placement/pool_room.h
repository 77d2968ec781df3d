// How much file data fits into pools before their disks are low on space.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/pool.h"
#include "proto/cluster.pb.h"
#include "proto/datastore.pb.h"

namespace openefs::control {

using DataNodeStatuses = std::map<NodeId, pb::DataNodeStatus>;

// It takes the disks of a pool to fill evenly, so it errs towards more room. A volume that several
// data nodes or pools share counts once.
class PoolRoom {
 public:
  enum class Space {
    kFree,
    kAfterCompaction,  // also what dead records take
    kWhenEmpty,
    kInUse,  // not room, but what live fragments take
  };

  // A pool that does not exist yet counts as it would be made. Nodes without a status count as the
  // average of the others.
  PoolRoom(const pb::ClusterMap& map, const DataNodeStatuses& nodes, const std::vector<Pool>& pools,
           Space space);

  // UINT64_MAX: none of their nodes has a status.
  uint64_t Of(const std::vector<Pool>& pools) const;
  bool ShareDisks(const Pool& a, const Pool& b) const;
  void Spend(const Pool& pool, uint64_t file_bytes);

 private:
  using Volume = std::pair<std::string, uint64_t>;  // a machine and its id there
  struct Disks {
    double stored_per_byte = 1;
    std::set<Volume> volumes;
    double unheard_factor = 1;
  };

  std::map<Pool, Disks> pools_;
  std::map<Volume, double> spare_bytes_;
};

// Standard and the colder classes of a zone, or of all zones if it is empty.
std::vector<Pool> PoolsOfZone(const std::string& zone);

}  // namespace openefs::control
