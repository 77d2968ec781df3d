#include "metadata/service/client_limit_watch.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/limit_use.h"
#include "common/log.h"
#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/schema/range_counts.h"
#include "metadata/state/client_table.h"
#include "metadata/state/limits.h"

namespace openefs::metadata {
namespace {

// The leader reads them all in every round. Further rows are noticed once some have emptied.
constexpr size_t kMostFullRows = 256;
constexpr uint64_t kNearLimitPercent = 80;
constexpr int64_t kLogLimitEveryMs = 10 * 60'000;

// The limits that a row fills by more than a half.
std::vector<pb::LimitUse> HighUsesOfRow(absl::string_view key, absl::string_view value) {
  std::vector<pb::LimitUse> uses;
  const auto add = [&](const char* name, uint64_t used, uint64_t limit) {
    if (2 * used <= limit) return;
    const uint64_t id = KeyReader(key.substr(kKeyPrefixBytes)).U64();
    uses.push_back(LimitUseOf(name, used, limit,
                              TagOf(key) == KeyTag::kRangeCounts
                                  ? absl::StrCat("inode ", id)
                                  : absl::StrFormat("client %016x", ClientInShard(id, 0))));
  };
  if (TagOf(key) == KeyTag::kRangeCounts) {
    const std::optional<RangeCounts> counts = RangeCounts::Decode(value);
    if (counts.has_value()) add("file_lock_ranges", counts->Total(), kMaxLockRangesPerFile);
  } else if (TagOf(key) == KeyTag::kClient) {
    pb::ClientRecord client;
    if (ParseRecord(value, &client))
      add("client_sessions", client.sessions(), kMaxSessionsPerClient);
  } else if (pb::ClientUsageRecord usage; ParseRecord(value, &usage)) {
    add("client_states", usage.states(), kMaxStatesPerClient);
    add("client_lock_ranges", usage.lock_ranges(), kMaxLockRangesPerClient);
  }
  return uses;
}

bool IsLimitedRow(absl::string_view key) {
  if (key.size() != kKeyPrefixBytes + sizeof(uint64_t)) return false;
  const KeyTag tag = TagOf(key);
  return tag == KeyTag::kClientUsage || tag == KeyTag::kClient || tag == KeyTag::kRangeCounts;
}

std::vector<pb::LimitUse> UsesOfWholeGroup(const Transaction& state, GroupId group) {
  const std::string scope = absl::StrCat("metadata group ", group);
  return {LimitUseOf("clients", CountClients(state), kMaxClients, scope),
          LimitUseOf("shadow_clients", CountGuests(state), kMaxGuests, scope)};
}

}  // namespace

void ClientLimitWatch::Notice(const Changes& changes) {
  for (const auto& row : changes) {
    if (!IsLimitedRow(row.first)) continue;
    const bool is_full = row.second.has_value() && !HighUsesOfRow(row.first, *row.second).empty();
    MutexLock lock(mu_);
    if (!is_full) {
      full_rows_.erase(row.first);
    } else if (full_rows_.size() < kMostFullRows) {
      full_rows_.insert(row.first);
    }
  }
}

// The store is read without the lock, which the applier needs.
void ClientLimitWatch::Look(const Transaction& state, int64_t now_ms) {
  std::set<std::string> rows;
  {
    MutexLock lock(mu_);
    rows = full_rows_;
  }
  std::map<std::string, pb::LimitUse> fullest;
  for (const std::string& key : rows) {
    std::string value;
    if (!state.Get(key, &value)) continue;
    for (pb::LimitUse& use : HighUsesOfRow(key, value)) {
      pb::LimitUse& known = fullest[use.name()];
      if (use.used() > known.used()) known = std::move(use);
    }
  }
  std::vector<pb::LimitUse> uses = UsesOfWholeGroup(state, group_);
  for (auto& [name, use] : fullest) {
    absl::StrAppend(use.mutable_scope(), " of metadata group ", group_);
    uses.push_back(std::move(use));
  }
  MutexLock lock(mu_);
  for (const pb::LimitUse& use : uses) LogIfNear(use, now_ms);
  uses_ = std::move(uses);
}

void ClientLimitWatch::LogIfNear(const pb::LimitUse& use, int64_t now_ms) {
  if (100 * use.used() < kNearLimitPercent * use.limit()) return;
  const char* event = use.used() < use.limit() ? "metadata.limit_near" : "metadata.limit_reached";
  int64_t& quiet_until_ms = quiet_until_ms_.try_emplace(event + use.name(), now_ms).first->second;
  if (now_ms < quiet_until_ms) return;
  quiet_until_ms = now_ms + kLogLimitEveryMs;
  Log(LogLevel::kWarning, event,
      {{"name", use.name()}, {"scope", use.scope()}, {"used", use.used()}, {"limit", use.limit()}});
}

std::vector<pb::LimitUse> ClientLimitWatch::uses() const {
  MutexLock lock(mu_);
  return uses_;
}

}  // namespace openefs::metadata
