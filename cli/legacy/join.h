// `openefs cluster join ROLE --member`: writes the configuration of one more role.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/ids.h"

namespace openefs::cli::legacy {

struct JoinOptions {
  std::string role;
  std::vector<std::string> members;
  std::string az;
  std::string address;
  NodeId node_id = 0;      // 0: the next free one
  std::string cluster_id;  // hex; empty: whatever the members say
  std::string output;
  std::string data_dir;
  int nfs_port = 2049;
};

// Returns the exit code.
int RunJoin(JoinOptions options);

}  // namespace openefs::cli::legacy
