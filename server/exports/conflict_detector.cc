#include "server/exports/conflict_detector.h"

#include <utility>

#include "common/log.h"

namespace openefs::nfs4 {

std::set<std::string> ConflictDetector::Withhold(const std::vector<std::string>& wanted,
                                                 HostAddresses& host, int64_t now_ms) {
  auto earlier = std::exchange(probings_, {});
  if (wanted.empty()) return {};
  // What was heard before an address's first probe may be from its last holder.
  for (const std::string& address : host.HeardAddresses()) {
    const auto found = earlier.find(address);
    if (found == earlier.end()) continue;
    if (!found->second.conflicts)
      Log(LogLevel::kWarning, "server.address_in_use", {{"address", address}});
    found->second = {kProbesAfterConflict, now_ms + kConflictProbeMs, true};
  }
  std::set<std::string> withheld;
  std::vector<std::string> due;
  for (const std::string& address : wanted) {
    Probing probing = earlier[address];
    if (now_ms >= probing.due_ms) {
      if (probing.probes_left-- == 0) continue;
      probing.due_ms = now_ms + (probing.conflicts ? kConflictProbeMs : kProbeMs);
      due.push_back(address);
    }
    probings_[address] = probing;
    withheld.insert(address);
  }
  host.Probe(due);
  return withheld;
}

std::vector<std::string> ConflictDetector::conflicts() const {
  constexpr size_t kMostReported = 64;  // a heartbeat has a limited size
  std::vector<std::string> addresses;
  for (const auto& [address, probing] : probings_) {
    if (probing.conflicts && addresses.size() < kMostReported) addresses.push_back(address);
  }
  return addresses;
}

}  // namespace openefs::nfs4
