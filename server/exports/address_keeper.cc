#include "server/exports/address_keeper.h"

#include <utility>

#include "common/log.h"
#include "server/exports/address_division.h"

namespace openefs::nfs4 {
namespace {

constexpr int64_t kLifetimeMs = HostAddresses::kLifetimeSeconds * 1'000;

// A thousand addresses cost the kernel some 10 ms each time, so not with every heartbeat.
constexpr int64_t kRenewMs = 1'000;

// For so long the one who had an address before may answer for it, too.
constexpr int64_t kContestedMs = kLifetimeMs + HostAddresses::kSlackMs;

// Lapses count as a row while they are so close. From the third on, no single outage explains them.
constexpr int64_t kLapseRowMs = 30'000;
constexpr uint32_t kRepeatedLapses = 3;

std::vector<std::string> List(const std::set<std::string>& addresses) {
  return {addresses.begin(), addresses.end()};
}

}  // namespace

void AddressKeeper::Take(const pb::FrontEndsResult& answer,
                         const std::vector<std::string>& addresses, const AddressesByZone& foreign,
                         const std::set<std::string>& unused) {
  const int64_t now_ms = clock_->MonotonicMs();
  NoticeLapse(now_ms);
  NoteOrphanedZones(answer);
  // A new leader does not know yet who holds what is not held here.
  if (answer.complete()) Divide(answer, addresses, foreign, unused, now_ms);
  HandOver(now_ms);
  if (now_ms - renewed_ms_ >= kRenewMs) Renew(now_ms);
}

bool AddressKeeper::HasLapsed(int64_t now_ms) const {
  return !held_.empty() && now_ms - renewed_ms_ >= kLifetimeMs;
}

size_t AddressKeeper::lapsed() const {
  return lapsed_.size() + (HasLapsed(clock_->MonotonicMs()) ? held_.size() : 0);
}

uint32_t AddressKeeper::repeated_lapses() const {
  const bool goes_on = clock_->MonotonicMs() - lapse_ms_ < kLapseRowMs;
  return goes_on && lapses_in_row_ >= kRepeatedLapses ? lapses_in_row_ : 0;
}

// Others may have what was not renewed in time: it has to be taken anew.
void AddressKeeper::NoticeLapse(int64_t now_ms) {
  if (!HasLapsed(now_ms)) return;
  if (now_ms - std::exchange(lapse_ms_, now_ms) >= kLapseRowMs) lapses_in_row_ = 0;
  ++lapses_in_row_;
  Log(LogLevel::kWarning, "server.addresses_lapsed",
      {{"addresses", held_.size()}, {"silent_ms", now_ms - renewed_ms_}});
  for (const auto& [address, holding] : std::exchange(held_, {})) lapsed_.insert(address);
}

void AddressKeeper::NoteOrphanedZones(const pb::FrontEndsResult& answer) {
  const auto before = std::exchange(standbys_, {});
  for (const auto& zone : answer.orphaned_zones()) {
    if (answer.knows_orphaned_zones()) {
      standbys_[zone.zone()].assign(zone.standbys().begin(), zone.standbys().end());
    } else if (before.contains(zone.zone())) {
      standbys_[zone.zone()] = before.at(zone.zone());
    }
  }
}

void AddressKeeper::Divide(const pb::FrontEndsResult& answer,
                           const std::vector<std::string>& addresses,
                           const AddressesByZone& foreign, const std::set<std::string>& unused,
                           int64_t now_ms) {
  std::vector<uint64_t> front_ends;
  for (const pb::FrontEnd& each : answer.front_ends()) front_ends.push_back(each.id());
  std::set<std::string> ours;
  std::vector<std::string> missing;
  const auto claim = [&](const std::vector<std::string>& some,
                         const std::vector<uint64_t>& holders) {
    for (const std::string& address : some) {
      if (HolderOf(address, holders) != self_) continue;
      ours.insert(address);
      if (!held_.contains(address)) missing.push_back(address);
    }
  };
  claim(addresses, front_ends);
  for (const auto& [zone, standbys] : standbys_) {
    if (foreign.contains(zone)) claim(foreign.at(zone), standbys);
  }
  for (auto& [address, holding] : held_) {
    if (ours.contains(address)) {
      holding.other_since_ms = 0;
    } else if (holding.other_since_ms == 0) {
      holding.other_since_ms = now_ms;
    }
  }
  std::vector<std::string> to_probe = missing;
  std::erase_if(to_probe, [&](const std::string& address) { return !unused.contains(address); });
  const std::set<std::string> withheld = detector_.Withhold(to_probe, *host_, now_ms);
  std::erase_if(missing, [&](const std::string& address) { return withheld.contains(address); });
  if (!missing.empty()) {
    const std::vector<std::string> taken = host_->Take(missing);
    for (const std::string& address : taken) held_[address] = {.taken_ms = now_ms};
    if (!taken.empty()) {
      Log(LogLevel::kInfo, "server.addresses_taken",
          {{"addresses", taken.size()}, {"first", taken.front()}, {"held", held_.size()}});
    }
  }
  std::erase_if(lapsed_, [&](const std::string& address) { return ours.contains(address); });
  if (!lapsed_.empty()) end_(std::exchange(lapsed_, {}), true);
}

// Clients that are sent away come back at once, by when the address must be elsewhere; and a reply
// that could not leave any more would keep its client waiting.
void AddressKeeper::HandOver(int64_t now_ms) {
  std::set<std::string> ending;
  std::set<std::string> gone;
  for (const auto& [address, holding] : held_) {
    if (holding.other_since_ms == 0) continue;
    const int64_t since_ms = now_ms - holding.other_since_ms;
    if (since_ms >= 2 * kHandOverMs) {
      gone.insert(address);
    } else if (since_ms >= kHandOverMs) {
      ending.insert(address);
    }
  }
  if (!ending.empty()) end_(ending, false);
  if (gone.empty()) return;
  end_(gone, true);
  host_->Drop(List(gone));
  for (const std::string& address : gone) held_.erase(address);
  Log(LogLevel::kInfo, "server.addresses_left",
      {{"addresses", gone.size()}, {"first", *gone.begin()}, {"held", held_.size()}});
}

void AddressKeeper::Renew(int64_t now_ms) {
  renewed_ms_ = now_ms;
  if (held_.empty()) return;
  std::vector<std::string> all;
  std::vector<std::string> contested;
  for (const auto& [address, holding] : held_) {
    all.push_back(address);
    const bool ours = holding.other_since_ms == 0;
    if (ours && now_ms - holding.taken_ms <= kContestedMs) contested.push_back(address);
  }
  host_->Renew(all);
  host_->Announce(contested);
}

size_t AddressKeeper::weight() const {
  size_t weight = 0;
  for (const auto& [address, holding] : held_)
    weight += address.find(':') == std::string::npos ? 1 : kWeightOfIpv6;
  return weight;
}

void AddressKeeper::DropAll() {
  std::vector<std::string> all;
  for (const auto& [address, holding] : std::exchange(held_, {})) all.push_back(address);
  host_->Drop(all);
}

}  // namespace openefs::nfs4
