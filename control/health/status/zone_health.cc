#include "control/health/status/zone_health.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "control/core/records/system_client.h"

namespace openefs::control {
namespace {

constexpr uint64_t kSlowProbeMs = 5'000;
// Longer than clients wait for a failover.
constexpr uint64_t kStalledProbeMs = 20'000;
// The alerts ask twice in this time.
constexpr uint64_t kOutdatedProbeMs = 75'000;
// A bad result is repeated sooner than a good one, so that a recovery shows at once.
constexpr uint64_t kBadProbeMaxAgeMs = 2'000;
// A heartbeat takes the request to the front-end, and another brings word of a slow probe.
constexpr int64_t kProbeReportPatienceMs = kSlowProbeMs + 5'000;
constexpr int64_t kProbeReportPollMs = 100;

bool IsProbeDue(const pb::NfsProbeReport& probe, uint64_t max_age_ms) {
  if (probe.running_ms() > 0) return probe.running_ms() < kSlowProbeMs;
  if (probe.outcome() == pb::NfsProbeReport::NONE) return true;
  const bool is_good =
      probe.outcome() == pb::NfsProbeReport::PASSED && probe.took_ms() < kSlowProbeMs;
  return probe.age_ms() > (is_good ? max_age_ms : kBadProbeMaxAgeMs);
}

int RankOfZoneState(ZoneState state) {
  return state == ZoneState::kUnknown ? 1 : 2 * static_cast<int>(state);
}

absl::StatusOr<pb::OperationResult> ListAndRequestProbes(const std::set<uint64_t>& ids,
                                                         const std::shared_ptr<StopSignal>& signal,
                                                         metadata::MetadataClient& client) {
  pb::Operation list;
  list.mutable_list_front_ends()->set_without_clients(true);
  list.mutable_list_front_ends()->mutable_probe()->Add(ids.begin(), ids.end());
  return Execute(client, kSystemGroup, std::move(list),
                 {.signal = signal, .timeout_ms = kApiPatienceMs});
}

// `due` points to the reports to replace, by front-end. One that stays due is cleared, because it
// says nothing about the present.
void AwaitProbeReports(std::map<uint64_t, pb::NfsProbeReport*> due, uint64_t max_age_ms,
                       const std::shared_ptr<StopSignal>& signal,
                       metadata::MetadataClient& client) {
  for (const auto& [id, report] : due) report->Clear();
  const int64_t deadline_ms = SystemClock::Get()->MonotonicMs() + kProbeReportPatienceMs;
  while (!due.empty() && SystemClock::Get()->MonotonicMs() < deadline_ms &&
         signal->Sleep(kProbeReportPollMs)) {
    const auto listed = ListAndRequestProbes({}, signal, client);
    if (!listed.ok()) return;
    std::map<uint64_t, pb::NfsProbeReport*> still_due;  // without front-ends that have gone
    for (const pb::FrontEnd& front_end : listed->front_ends().front_ends()) {
      const auto found = due.find(front_end.id());
      if (found == due.end()) continue;
      if (IsProbeDue(front_end.probe(), max_age_ms)) {
        still_due.insert(*found);
      } else {
        *found->second = front_end.probe();
      }
    }
    due = std::move(still_due);
  }
}

}  // namespace

const char* ZoneStateName(ZoneState state) {
  constexpr const char* kNames[] = {"unknown", "serving", "slow", "full", "stalled", "failing"};
  return kNames[static_cast<int>(state) + 1];
}

ZoneHealth JudgeProbe(const pb::FrontEnd& front_end) {
  const pb::NfsProbeReport& probe = front_end.probe();
  ZoneHealth health = {.host = front_end.host()};
  const bool is_recent = probe.age_ms() < kOutdatedProbeMs;
  const bool has_failed = is_recent && probe.outcome() == pb::NfsProbeReport::FAILED;
  if (probe.running_ms() >= (has_failed ? kStalledProbeMs : kSlowProbeMs)) {
    health.state = probe.running_ms() >= kStalledProbeMs ? ZoneState::kStalled : ZoneState::kSlow;
    health.detail = absl::StrCat("the probe has waited ", probe.running_ms() / 1'000, " s for ",
                                 probe.waits_for_metadata() ? "the metadata" : "data nodes");
    health.is_overdue = true;
  } else if (has_failed) {
    health.state = ZoneState::kFailing;
    health.detail = probe.failure();
  } else if (is_recent && probe.outcome() == pb::NfsProbeReport::NO_SPACE) {
    health.state = ZoneState::kFull;
    health.detail = "the probe found no space";
  } else if (is_recent && probe.outcome() == pb::NfsProbeReport::PASSED) {
    health.state = probe.took_ms() >= kSlowProbeMs ? ZoneState::kSlow : ZoneState::kServing;
    health.detail = absl::StrCat("the probe took ", probe.took_ms(), " ms");
  }
  return health;
}

std::map<std::string, ZoneHealth> JudgeZones(const pb::FrontEndsResult& list) {
  const auto rank = [](const ZoneHealth& health) {
    return std::pair(RankOfZoneState(health.state), health.is_overdue);
  };
  std::map<std::string, ZoneHealth> zones;
  for (const pb::FrontEnd& front_end : list.front_ends()) {
    const ZoneHealth health = JudgeProbe(front_end);
    std::set<std::string> served(front_end.zones().begin(), front_end.zones().end());
    served.insert(front_end.az());
    for (const std::string& zone : served) {
      ZoneHealth& worst = zones.try_emplace(zone, health).first->second;
      if (rank(health) > rank(worst)) worst = health;
    }
  }
  return zones;
}

void RefreshProbes(const ProbePolicy& policy, const std::shared_ptr<StopSignal>& signal,
                   metadata::MetadataClient& client, pb::FrontEndsResult& list) {
  if (policy.mode == ProbePolicy::kNever) return;
  std::map<uint64_t, pb::NfsProbeReport*> due;
  std::set<uint64_t> idle;
  for (pb::FrontEnd& front_end : *list.mutable_front_ends()) {
    if (!front_end.has_probe() || !IsProbeDue(front_end.probe(), policy.max_age_ms)) continue;
    due[front_end.id()] = front_end.mutable_probe();
    if (front_end.probe().running_ms() == 0) idle.insert(front_end.id());
  }
  // A request that is lost shows as a report that does not come.
  if (!idle.empty()) ListAndRequestProbes(idle, signal, client).IgnoreError();
  if (policy.mode == ProbePolicy::kAwait) {
    AwaitProbeReports(std::move(due), policy.max_age_ms, signal, client);
  }
}

}  // namespace openefs::control
