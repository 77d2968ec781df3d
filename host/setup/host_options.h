// What `openefs cluster init` and `join` are told of the host that they set up.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace openefs {

struct HostOptions {
  std::string az;
  std::string address;                       // or name, to advertise; empty: found out
  std::string bind;                          // empty: as ChooseBindAddress says
  std::vector<std::string> disks;            // directories; empty: one below data_dir
  std::string index_disk;                    // for the indexes of new disks; empty: their own
  std::vector<std::string> roles;            // names; empty: all
  std::vector<std::string> storage_classes;  // of the disks that are new; empty: all
  int nfs_port = 2049;
  uint16_t tunnel_port = 0;  // 0: none
  std::string config_dir = "/etc/openefs";
  std::string data_dir = "/var/lib/openefs";
  bool no_start = false;
  bool adopts = false;                // directories that hold a node are taken as they are
  int64_t patience_s = 120;           // for each role to serve
  std::set<std::string> given_flags;  // such as "--disk"
};

}  // namespace openefs
