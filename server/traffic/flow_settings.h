// What the records say of an export that matters for its traffic.
#pragma once

#include <string>
#include "common/ids.h"
#include "proto/meter.pb.h"

namespace openefs::traffic {

struct FlowSettings {
  FileSystemId fs_id = 0;
  std::string file_system = {};  // "fs-..."
  std::string account = {};
  std::string access_point = {};   // empty: none
  pb::Throughput throughput = {};  // effective
  pb::Rates access_point_rates = {};
};

}  // namespace openefs::traffic
