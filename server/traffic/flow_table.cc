#include "server/traffic/flow_table.h"

#include <algorithm>

namespace openefs::traffic {

std::shared_ptr<Flow> FlowTable::Join(const FlowSettings& settings) {
  MutexLock lock(mu_);
  std::shared_ptr<Flow>& flow = flows_[{settings.fs_id, settings.access_point}];
  if (flow == nullptr) flow = std::make_shared<Flow>(settings, clock_);
  return flow;
}

std::vector<std::shared_ptr<Flow>> FlowTable::All() {
  MutexLock lock(mu_);
  std::erase_if(flows_, [](const auto& each) {
    return each.second.use_count() == 1 && !each.second->HasUntold();
  });
  std::vector<std::shared_ptr<Flow>> all;
  for (const auto& [key, flow] : flows_) all.push_back(flow);
  return all;
}

void FlowTable::Tell(pb::FrontEnd* front_end) {
  constexpr size_t kMostTold = 16;                // an eighth of kMaxFrontEndBytes
  std::multimap<uint64_t, pb::Activity> busiest;  // by requests
  for (const std::shared_ptr<Flow>& flow : All()) {
    pb::Activity activity = flow->LastActivity();
    if (const uint64_t requests = activity.requests())
      busiest.emplace(requests, std::move(activity));
    if (busiest.size() > kMostTold) busiest.erase(busiest.begin());
  }
  for (auto& [requests, activity] : busiest) *front_end->add_activity() = std::move(activity);
}

}  // namespace openefs::traffic
