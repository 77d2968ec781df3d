#include "server/cache/known_opens.h"

#include <utility>

namespace openefs::cache {

bool KnownOpens::Has(uint64_t client_id, const NamedOpen& open, InodeId inode,
                     int64_t now_ms) const {
  const auto found = opens_.find(open.state);
  if (found == opens_.end()) return false;
  const Open& known = found->second;
  return known.client_id == client_id && known.inode == inode && open.Accepts(known.seqid) &&
         now_ms < known.until_ms;
}

void KnownOpens::Confirm(uint64_t client_id, const NamedOpen& open, InodeId inode, int64_t now_ms) {
  opens_.erase(open.state);
  Allowance::Share memory = allowance_.Take(kOpenBytes);
  if (memory == nullptr || opens_.size() >= kMostOpens) return;
  opens_.emplace(open.state,
                 Open{std::move(memory), client_id, inode, open.seqid, now_ms + kTrustMs});
}

void KnownOpens::DropExpired(int64_t now_ms) {
  absl::erase_if(opens_, [now_ms](const auto& each) { return now_ms >= each.second.until_ms; });
}

}  // namespace openefs::cache
