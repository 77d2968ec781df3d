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
  std::vector<std::shared_ptr<Flow>> all;
  std::erase_if(flows_, [&](const auto& each) {
    const std::shared_ptr<Flow>& flow = each.second;
    if (flow.use_count() == 1 && !flow->HasUntold()) return flow->RecentBytes() == 0;
    all.push_back(flow);
    return false;
  });
  return all;
}

void FlowTable::Tell(pb::FrontEnd* front_end) {
  constexpr size_t kMostTold = 16;  // of each list; together half of kMaxFrontEndBytes
  // By metered bytes, as `openefs top` ranks them.
  std::multimap<uint64_t, pb::Activity> busiest;
  for (const std::shared_ptr<Flow>& flow : All()) {
    pb::Activity activity = flow->LastActivity();
    const uint64_t bytes = activity.metered_bytes();
    if (activity.requests() > 0) busiest.emplace(bytes, std::move(activity));
    if (busiest.size() > kMostTold) busiest.erase(busiest.begin());
  }
  for (auto& [bytes, activity] : busiest) *front_end->add_activity() = std::move(activity);

  std::multimap<uint64_t, Flow*> recently_busiest;
  MutexLock lock(mu_);
  for (const auto& [key, flow] : flows_) {
    if (const uint64_t bytes = flow->RecentBytes()) recently_busiest.emplace(bytes, flow.get());
    if (recently_busiest.size() > kMostTold) recently_busiest.erase(recently_busiest.begin());
  }
  for (const auto& [bytes, flow] : recently_busiest)
    *front_end->add_recent_activity() = flow->RecentActivity();
}

}  // namespace openefs::traffic
