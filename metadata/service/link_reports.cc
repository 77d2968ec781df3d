#include "metadata/service/link_reports.h"

#include <algorithm>
#include <utility>

namespace openefs::metadata {
namespace {

constexpr size_t kMinReportingDomains = 2;

}  // namespace

void LinkReports::Note(NodeId reporter, LinkFaults faults, int64_t now_ms) {
  const auto [entry, is_new] = reports_.try_emplace(reporter);
  Report& report = entry->second;
  if (is_new || now_ms - report.last_ms > kLinkReportLastsMs) report.first_ms = now_ms;
  report.last_ms = now_ms;
  report.faults = std::move(faults);
}

CutOffNodes LinkReports::Judge(const std::map<NodeId, std::string>& zones, int64_t now_ms) {
  std::erase_if(reports_, [&](const auto& each) {
    return !zones.contains(each.first) || now_ms - each.second.last_ms > kLinkReportLastsMs;
  });
  std::set<calls::Target> reported;
  for (const auto& [reporter, report] : reports_) {
    for (const auto& [target, fault] : report.faults) reported.insert(target);
  }
  CutOffNodes nodes;
  for (const calls::Target& target : reported) {
    if (target.first == Role::kMetadata) {
      const auto own = reports_.find(target.second);
      if (own == reports_.end()) continue;
      if (own->second.last_ms - own->second.first_ms < calls::kLinkFaultAfterMs) continue;
    }
    if (CutOff cut_off; IsCutOff(target, zones, cut_off)) nodes[target] = std::move(cut_off);
  }
  return nodes;
}

bool LinkReports::IsCutOff(calls::Target target, const std::map<NodeId, std::string>& zones,
                           CutOff& cut_off) const {
  const bool has_one_zone = std::ranges::all_of(
      zones, [&zones](const auto& each) { return each.second == zones.begin()->second; });
  std::set<std::string> disagreeing;
  for (const auto& [reporter, report] : reports_) {
    const bool is_target = target == calls::Target(Role::kMetadata, reporter);
    if (!is_target && !report.faults.contains(target)) disagreeing.insert(zones.at(reporter));
  }
  for (const auto& [reporter, report] : reports_) {
    const std::string& zone = zones.at(reporter);
    const auto fault = report.faults.find(target);
    if (fault == report.faults.end() || (!has_one_zone && disagreeing.contains(zone))) continue;
    cut_off.reporters.insert(reporter);
    cut_off.zones.insert(zone);
    if (fault->second == calls::LinkFault::kDropsLargePackets) cut_off.drops_large_packets = true;
  }
  return (has_one_zone ? cut_off.reporters.size() : cut_off.zones.size()) >= kMinReportingDomains;
}

}  // namespace openefs::metadata
