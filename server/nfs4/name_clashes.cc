#include "server/nfs4/name_clashes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "common/log.h"
#include "common/metrics/metrics.h"

namespace openefs::nfs4 {
namespace {

void Count() {
  static metrics::Counter& clashes =
      metrics::GetCounter("openefs_nfs_name_clashes_total",
                          "Sessions that a client lost to another host with the same name");
  clashes.Add();
}

void Say(const pb::NameClash& clash) {
  Log(LogLevel::kWarning, "server.name_clash",
      {{"name", absl::CHexEscape(clash.owner())},
       {"client", clash.address()},
       {"other_client", clash.other_address()},
       {"meaning",
        "two hosts have the same name as NFS clients and end each other's sessions: give each its "
        "own host name, or on Linux its own nfs4_unique_id (options nfs nfs4_unique_id=...)"}});
}

}  // namespace

void NameClashes::Note(pb::NameClash clash, size_t scope_bytes) {
  clash.mutable_owner()->erase(0, scope_bytes);
  Count();
  const int64_t now_ms = clock_->MonotonicMs();
  MutexLock lock(mu_);
  Known* known = Find(clash.owner(), now_ms);
  known->noted_ms = now_ms;
  known->clash = std::move(clash);
  if (known->logged_ms != 0 && now_ms - known->logged_ms < kLineEveryMs) return;
  known->logged_ms = now_ms;
  Say(known->clash);
}

// A new name takes the place of the one that was quiet the longest.
NameClashes::Known* NameClashes::Find(const std::string& owner, int64_t now_ms) {
  const auto found = std::ranges::find_if(
      known_, [&owner](const Known& known) { return known.clash.owner() == owner; });
  if (found != known_.end()) return &*found;
  if (known_.size() < kMaxNames) return &known_.emplace_back();
  Known& oldest = *std::ranges::min_element(known_, {}, &Known::noted_ms);
  oldest = {.noted_ms = now_ms};
  return &oldest;
}

void NameClashes::Tell(pb::FrontEnd* front_end) const {
  const int64_t now_ms = clock_->MonotonicMs();
  MutexLock lock(mu_);
  for (const Known& known : known_) {
    if (now_ms - known.noted_ms > kForgetMs) continue;
    pb::NameClash* told = front_end->add_name_clashes();
    *told = known.clash;
    told->set_seconds_ago(static_cast<uint32_t>((now_ms - known.noted_ms) / 1000));
  }
}

}  // namespace openefs::nfs4
