#include "server/nfs4/user_groups.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "common/user_groups.h"
#include "metadata/contract/mode_classes.h"
#include "server/nfs4/siphash.h"

namespace openefs::nfs4 {

void UserGroups::Set(uint32_t uid, std::vector<uint32_t> gids) {
  std::erase(gids, 0);
  std::ranges::sort(gids);
  // The metadata nodes would refuse every request of a user with more.
  if (gids.size() > kMaxUserGroups) gids.resize(kMaxUserGroups);
  MutexLock lock(mu_);
  if (const auto old = gids_.find(uid); old != gids_.end()) Toggle(uid, old->second);
  Toggle(uid, gids);
  if (gids.empty()) {
    gids_.erase(uid);
  } else {
    gids_[uid] = std::move(gids);
  }
}

// Zobrist hashing: a set's digest is the XOR of its members' hashes, in whatever order they came.
void UserGroups::Toggle(uint32_t uid, const std::vector<uint32_t>& gids) {
  for (const uint32_t gid : gids) {
    const auto membership = std::bit_cast<std::array<char, 8>>(uint64_t{uid} << 32 | gid);
    const uint64_t hash = SipHash24({}, {membership.data(), membership.size()});
    digest_ ^= hash;
    if ((digests_[gid] ^= hash) == 0) digests_.erase(gid);
  }
}

uint64_t UserGroups::Digest() const {
  MutexLock lock(mu_);
  return digest_;
}

uint64_t UserGroups::DigestOf(uint32_t gid) const {
  MutexLock lock(mu_);
  if (gid == metadata::kAnyGid) return digest_;
  const auto found = digests_.find(gid);
  return found == digests_.end() ? 0 : found->second;
}

// A shorter list is complete, so a program that has dropped its groups does not get them back. The
// claimed groups stay, because the table does not know those that a container runtime adds.
void UserGroups::AddTo(pb::Credentials& who) const {
  if (who.gids_size() != static_cast<int>(kMaxGroups) || who.uid() == 0) return;
  std::array<uint32_t, kMaxGroups> claimed;
  std::ranges::copy(who.gids(), claimed.begin());
  std::ranges::sort(claimed);
  MutexLock lock(mu_);
  const auto user = gids_.find(who.uid());
  if (user == gids_.end()) return;
  const std::vector<uint32_t>& known = user->second;
  auto& gids = *who.mutable_gids();
  gids.Resize(static_cast<int>(claimed.size() + known.size()), 0);
  const auto end = std::ranges::set_union(claimed, known, gids.mutable_data()).out;
  gids.Truncate(static_cast<int>(end - gids.data()));
}

}  // namespace openefs::nfs4
