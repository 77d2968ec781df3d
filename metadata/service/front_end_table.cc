#include "metadata/service/front_end_table.h"

#include <algorithm>
#include <set>
#include <utility>
#include "common/limit_use.h"
#include "metadata/contract/features.h"

namespace openefs::metadata {
namespace {

// Whoever looks at the list asks again every few seconds.
constexpr int64_t kClientsWantedMs = 10'000;

// Keeps the list small when every front-end refuses clients.
constexpr int kMaxListedRefusals = 256;

// Only front-ends with floating addresses stand by, and those hold none without a link.
bool HasLostLink(const pb::FrontEnd& front_end) {
  return !front_end.holds_addresses() && !front_end.standby_zones().empty();
}

}  // namespace

void FrontEndTable::Reset(int64_t now_ms) {
  MutexLock lock(mu_);
  reset_ms_ = now_ms;
  control_seen_ms_ = now_ms;
  control_heard_ms_.clear();
  clients_wanted_until_ms_ = 0;
  front_ends_.clear();
  zone_heard_ms_.clear();
}

pb::OperationResult FrontEndTable::Hear(const pb::FrontEndHeartbeat& heartbeat, int64_t now_ms,
                                        uint32_t rules) {
  MutexLock lock(mu_);
  ForgetSilent(now_ms);
  const pb::FrontEnd& self = heartbeat.self();
  if (!front_ends_.contains(self.id()) && front_ends_.size() >= kMaxFrontEnds) {
    pb::OperationResult full;
    full.set_error(pb::FS_RESOURCE);
    return full;
  }
  Entry& entry = front_ends_[self.id()];
  Successor successor = Successor::kNone;
  if (!entry.left) {
    // A farewell repeats only the front-end's configuration.
    const bool yields =
        self.holds_addresses() && (heartbeat.leaving() ? entry.told : self).in_maintenance();
    entry.left = heartbeat.leaving();
    entry.told = self;
    // An old build that comes back after an upgrade would fail the NFSv4.2 mounts that it took
    // over, or admit clients that a copy's source refuses.
    const bool is_outdated = !FindsFileSystems(self.known_rules(), rules);
    if (is_outdated) entry.told.set_holds_addresses(false);
    const bool short_lease = self.holds_addresses() && !entry.left;
    entry.until_ms = now_ms + (short_lease ? kLeaseMs : kForgetMs);
    if (yields) successor = FindSuccessor(self.az());
    if (successor != Successor::kNone) entry.told.set_holds_addresses(false);
    if (successor == Successor::kStandby) zone_heard_ms_.erase(self.az());
    // A new leader may not have heard the successor yet.
    const bool stays = !yields || (successor == Successor::kNone && now_ms - reset_ms_ >= kLeaseMs);
    if (stays && !HasLostLink(self) && !is_outdated) zone_heard_ms_[self.az()] = now_ms;
  }
  pb::OperationResult result = Answer(now_ms);
  // Standbys take nothing from a new leader's answer, so nothing may be given up either.
  if (successor == Successor::kStandby && now_ms - reset_ms_ < kOrphanedMs) {
    result.mutable_front_ends()->set_complete(false);
  }
  for (const auto& [id, other] : front_ends_) {
    const bool shares = other.told.holds_addresses() && other.told.az() == self.az();
    if (shares && !other.left) result.mutable_front_ends()->add_front_ends()->set_id(id);
  }
  result.mutable_front_ends()->set_want_probe(std::exchange(entry.wants_probe, false));
  AddOrphanedZones(self, now_ms, result.mutable_front_ends());
  if (now_ms - reset_ms_ >= kOrphanedMs) AddLiveZones(result.mutable_front_ends());
  return result;
}

FrontEndTable::Successor FrontEndTable::FindSuccessor(const std::string& zone) const {
  bool is_served = false;
  bool has_standby = false;
  for (const auto& [id, other] : front_ends_) {
    const pb::FrontEnd& told = other.told;
    if (other.left || told.in_maintenance() || HasLostLink(told)) continue;
    if (told.az() == zone && told.holds_addresses()) return Successor::kPeer;
    is_served |= told.az() == zone;
    has_standby |= std::ranges::count(told.standby_zones(), zone) > 0;
  }
  return has_standby && !is_served ? Successor::kStandby : Successor::kNone;
}

void FrontEndTable::AddLiveZones(pb::FrontEndsResult* answer) const {
  std::set<std::string> zones;
  // A mount keeps its address for good, so a zone still counts while it is only briefly silent.
  for (const auto& [zone, heard_ms] : zone_heard_ms_) zones.insert(zone);
  for (const auto& [id, entry] : front_ends_) {
    if (entry.left || HasLostLink(entry.told)) continue;
    zones.insert(entry.told.zones().begin(), entry.told.zones().end());
  }
  for (const std::string& zone : zones) answer->add_live_zones(zone);
}

void FrontEndTable::AddOrphanedZones(const pb::FrontEnd& standby, int64_t now_ms,
                                     pb::FrontEndsResult* answer) {
  std::erase_if(zone_heard_ms_,
                [now_ms](const auto& each) { return now_ms - each.second >= kOrphanedMs; });
  // A new leader lists the zones that it has not heard yet. Standbys only keep what they have then.
  answer->set_knows_orphaned_zones(now_ms - reset_ms_ >= kOrphanedMs);
  for (const std::string& zone : standby.standby_zones()) {
    if (zone_heard_ms_.contains(zone)) continue;
    pb::FrontEndsResult::OrphanedZone* orphaned = answer->add_orphaned_zones();
    orphaned->set_zone(zone);
    for (const auto& [id, other] : front_ends_) {
      const auto& zones = other.told.standby_zones();
      const bool stands_by = std::find(zones.begin(), zones.end(), zone) != zones.end();
      if (stands_by && other.told.holds_addresses() && !other.left) orphaned->add_standbys(id);
    }
  }
}

void FrontEndTable::RequestProbe(uint64_t id) {
  MutexLock lock(mu_);
  const auto found = front_ends_.find(id);
  if (found != front_ends_.end()) found->second.wants_probe = true;
}

void FrontEndTable::NoteControlNode(int64_t now_ms, uint32_t known_rules) {
  MutexLock lock(mu_);
  control_seen_ms_ = now_ms;
  control_heard_ms_[std::min(known_rules, kKnownRules)] = now_ms;  // which bounds the map
}

pb::OperationResult FrontEndTable::List(int64_t now_ms, bool with_clients) {
  MutexLock lock(mu_);
  ForgetSilent(now_ms);
  if (with_clients) clients_wanted_until_ms_ = now_ms + kClientsWantedMs;
  pb::OperationResult result = Answer(now_ms);
  result.mutable_front_ends()->set_new_leader(now_ms - reset_ms_ < kForgetMs);
  if (now_ms > control_seen_ms_) {
    result.mutable_front_ends()->set_control_silent_ms(now_ms - control_seen_ms_);
  }
  std::erase_if(control_heard_ms_,
                [now_ms](const auto& each) { return now_ms - each.second >= kControlHeardMs; });
  if (now_ms - reset_ms_ >= kControlHeardMs && !control_heard_ms_.empty())
    result.mutable_front_ends()->set_oldest_control_rules(control_heard_ms_.begin()->first);
  *result.mutable_front_ends()->add_limits() =
      LimitUseOf("front_ends", front_ends_.size(), kMaxFrontEnds);
  size_t clients = 0;
  size_t activities = 0;
  size_t recent_activities = 0;
  int refusals = 0;
  for (const auto& [id, entry] : front_ends_) {
    if (entry.left) continue;
    pb::FrontEnd* listed = result.mutable_front_ends()->add_front_ends();
    *listed = entry.told;
    clients += static_cast<size_t>(listed->clients_size());
    if (clients > kMaxListedClients) listed->clear_clients();
    activities += static_cast<size_t>(listed->activity_size());
    if (activities > kMaxListedActivities) listed->clear_activity();
    recent_activities += static_cast<size_t>(listed->recent_activity_size());
    if (recent_activities > kMaxListedActivities) listed->clear_recent_activity();
    refusals += listed->refused_mounts_size();
    if (refusals > kMaxListedRefusals) listed->clear_refused_mounts();
  }
  return result;
}

void FrontEndTable::ForgetSilent(int64_t now_ms) {
  std::erase_if(front_ends_, [now_ms](const auto& each) { return each.second.until_ms <= now_ms; });
}

pb::OperationResult FrontEndTable::Answer(int64_t now_ms) const {
  pb::OperationResult result;
  pb::FrontEndsResult* answer = result.mutable_front_ends();
  answer->set_complete(now_ms - reset_ms_ >= kLeaseMs);
  answer->set_lease_ms(kLeaseMs);
  answer->set_want_clients(now_ms < clients_wanted_until_ms_);
  return result;
}

}  // namespace openefs::metadata
