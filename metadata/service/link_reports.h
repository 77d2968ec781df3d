// Which nodes are cut off, judged by the probes of all metadata nodes.
//
// A broken link looks the same from both ends, so one reporter proves nothing about a node. As in
// Ceph, it takes reporters in two failure domains: two zones, or two metadata nodes if all of them
// share a zone. A zone reports a node only if none of its metadata nodes disagrees.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "common/calls/probed_link.h"
#include "common/calls/relayed_call.h"

namespace openefs::metadata {

using LinkFaults = std::map<calls::Target, calls::LinkFault>;

// Reports come every second. An older one than this says nothing.
inline constexpr int64_t kLinkReportLastsMs = 3'000;

struct CutOff {
  std::set<NodeId> reporters;
  std::set<std::string> zones;  // of the reporters
  bool drops_large_packets = false;
};
using CutOffNodes = std::map<calls::Target, CutOff>;

// Not thread-safe.
class LinkReports {
 public:
  // Replaces the reporter's last report.
  void Note(NodeId reporter, LinkFaults faults, int64_t now_ms);

  // `zones` has every metadata node, and reports of others do not count. A metadata node is cut off
  // only once its own reports have arrived for a while; until then it is dead or has just started.
  CutOffNodes Judge(const std::map<NodeId, std::string>& zones, int64_t now_ms);

 private:
  struct Report {
    LinkFaults faults;
    int64_t first_ms = 0;  // of an unbroken series
    int64_t last_ms = 0;
  };

  bool IsCutOff(calls::Target target, const std::map<NodeId, std::string>& zones,
                CutOff& cut_off) const;

  std::map<NodeId, Report> reports_;
};

}  // namespace openefs::metadata
