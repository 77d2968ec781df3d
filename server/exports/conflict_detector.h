// Address conflict detection (RFC 5227 2.1): before a mount target's address is used for the first
// time, probes by ARP or Neighbor Discovery ask whether another machine has it.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/exports/host_addresses.h"

namespace openefs::nfs4 {

// One thread.
class ConflictDetector {
 public:
  // Each of so many probes has had a heartbeat's time for its answer.
  static constexpr int kProbes = 2;
  static constexpr int64_t kProbeMs = 250;
  // RFC 5227's RATE_LIMIT_INTERVAL. The owner may only be rebooting, so it gets several.
  static constexpr int64_t kConflictProbeMs = 60'000;
  static constexpr int kProbesAfterConflict = 10;

  // Call it with every heartbeat. Returns those of `wanted` that must not be taken yet.
  std::set<std::string> Withhold(const std::vector<std::string>& wanted, HostAddresses& host,
                                 int64_t now_ms);

  // The first few that another machine has.
  std::vector<std::string> conflicts() const;

 private:
  struct Probing {
    int probes_left = kProbes;
    int64_t due_ms = 0;
    bool conflicts = false;
  };

  std::map<std::string, Probing> probings_;  // by address
};

}  // namespace openefs::nfs4
