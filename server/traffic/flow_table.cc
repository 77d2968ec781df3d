#include "server/traffic/flow_table.h"

#include <algorithm>

namespace openefs::traffic {

std::shared_ptr<Flow> FlowTable::Join(const FlowSettings& settings) {
  MutexLock lock(mu_);
  std::shared_ptr<Flow>& flow = flows_[{settings.fs_id, settings.access_point}];
  if (flow == nullptr) flow = std::make_shared<Flow>(settings, &scheduler_, clock_);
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
  std::multimap<uint64_t, pb::Activity> busiest;  // by metered bytes, as `openefs top` ranks them
  for (const std::shared_ptr<Flow>& flow : All()) {
    pb::Activity activity = flow->LastActivity();
    uint64_t bytes = 0;
    for (const auto& client : activity.clients()) bytes += client.metered_bytes();
    if (activity.requests() > 0) busiest.emplace(bytes, std::move(activity));
    if (busiest.size() > kMostTold) busiest.erase(busiest.begin());
  }
  for (auto& [bytes, activity] : busiest) *front_end->add_activity() = std::move(activity);
}

}  // namespace openefs::traffic
