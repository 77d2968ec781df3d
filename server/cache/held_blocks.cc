#include "server/cache/held_blocks.h"

#include <utility>

namespace openefs::cache {
namespace {

using metadata::BlockOf;
using metadata::InodeSet;
using metadata::PlaceInBlock;

// A node of a map, besides its value.
constexpr size_t kMapNodeBytes = 64;
// So that a scan of a large tree leaves memory for the leases themselves.
constexpr size_t kMostDemands = 2 * metadata::kMaxBlocksPerHolder;
// A block whose inodes keep changing is requested again after up to so many first backoffs. Such a
// request holds up no writer, and the inodes may become quiet at any time.
constexpr int64_t kLongestPauseOfRequests = 4;
// So many misses cost more than a futile request, and end that pause after one first backoff.
constexpr uint32_t kMissesWorthARequest = 32;

}  // namespace

bool HeldBlocks::HasHeldSince(InodeId inode, uint64_t epoch, int64_t now_ms) {
  const auto found = leases_.find(BlockOf(inode));
  if (found == leases_.end()) return false;
  Lease& lease = found->second;
  const size_t place = PlaceInBlock(inode);
  if (!lease.held[place] || lease.since[place] > epoch) return false;
  lease.used_ms = now_ms;
  return true;
}

HeldBlocks::Demand* HeldBlocks::DemandFor(uint64_t block, int64_t now_ms) {
  auto found = demands_.find(block);
  if (found == demands_.end()) {
    Allowance::Share memory = shared_.allowance.Take(sizeof(Demand) + kMapNodeBytes);
    if (memory == nullptr || demands_.size() >= kMostDemands) return nullptr;
    found = demands_.emplace(block, Demand{.memory = std::move(memory)}).first;
  }
  found->second.noted_ms = now_ms;
  return &found->second;
}

void HeldBlocks::NoteMiss(InodeId inode, int64_t now_ms) {
  Demand* const demand = DemandFor(BlockOf(inode), now_ms);
  if (demand == nullptr || ++demand->misses < shared_.options.reads_before_lease) return;
  const bool is_busy = demand->misses >= kMissesWorthARequest &&
                       now_ms - shared_.options.first_backoff_ms >= demand->requested_ms;
  if ((is_busy || demand->after_request.IsOver(now_ms)) && demand->after_recall.IsOver(now_ms)) {
    wanted_.insert(BlockOf(inode));
  }
}

// A second recall soon after the first means that somebody works through the block, and would
// wait for each of its files in turn.
void HeldBlocks::NoteRecall(uint64_t block, const InodeSet& inodes, int64_t now_ms) {
  InodeSet& returned = returns_[block];
  const auto lease = leases_.find(block);
  const bool is_news = lease != leases_.end() && (lease->second.held & inodes & ~returned).any();
  returned |= inodes;
  if (!is_news) return;
  ++shared_.stats.recalls;
  wanted_.erase(block);
  Demand* const demand = DemandFor(block, now_ms);
  if (demand == nullptr || !demand->recent_recall.IsOver(now_ms)) returned.set();
  if (demand == nullptr) return;
  const int64_t first_ms = shared_.options.first_backoff_ms;
  demand->recent_recall.Extend(now_ms, first_ms, first_ms);
  if (demand->after_recall.IsOver(now_ms)) shared_.BackOff(&demand->after_recall, now_ms);
}

void HeldBlocks::Tend(int64_t now_ms) {
  const int64_t idle_since_ms = now_ms - shared_.options.idle_ms;
  for (const auto& [block, lease] : leases_) {
    if (lease.used_ms <= idle_since_ms && lease.held.any()) returns_[block].set();
  }
  std::erase_if(demands_, [&](const auto& each) {
    const auto& [block, demand] = each;
    if (demand.noted_ms > idle_since_ms) return false;
    wanted_.erase(block);
    return true;
  });
}

void HeldBlocks::Fill(pb::ChangeLeases* change, int64_t now_ms) {
  FillReturns(change);
  FillWants(change, now_ms);
}

void HeldBlocks::FillReturns(pb::ChangeLeases* change) {
  while (!returns_.empty() && change->returned_blocks_size() < metadata::kMaxBlocksPerHolder) {
    const auto next = returns_.extract(returns_.begin());
    pb::LeasedBlock* const returned = change->add_returned_blocks();
    returned->set_block(next.key());
    returned->set_inodes(metadata::EncodeInodeSet(next.mapped()));
    const auto lease = leases_.find(next.key());
    if (lease == leases_.end() || shared_.Injects(PlantedBug::kRecallKeepsCache)) continue;
    lease->second.held &= ~next.mapped();
    if (lease->second.held.none()) leases_.erase(lease);
  }
}

void HeldBlocks::FillWants(pb::ChangeLeases* change, int64_t now_ms) {
  const int64_t first_ms = shared_.options.first_backoff_ms;
  while (!wanted_.empty() && change->wanted_blocks_size() < metadata::kMaxWantedPerChange) {
    const uint64_t block = wanted_.extract(wanted_.begin()).value();
    Demand& demand = demands_.at(block);
    demand.misses = 0;
    demand.requested_ms = now_ms;
    demand.after_request.Extend(now_ms, first_ms, kLongestPauseOfRequests * first_ms);
    if (!leases_.contains(block)) {
      Allowance::Share memory = shared_.allowance.Take(sizeof(Lease) + kMapNodeBytes);
      if (memory == nullptr || std::ssize(leases_) >= metadata::kMaxBlocksPerHolder) continue;
      leases_.emplace(block, Lease{.memory = std::move(memory), .used_ms = now_ms});
    }
    change->add_wanted_blocks(block);
    change->set_quiet_ms(shared_.options.quiet_ms);
  }
}

void HeldBlocks::OnChanged(const pb::ChangeLeases& change, const pb::LeasesResult& result) {
  for (const pb::LeasedBlock& granted : result.blocks()) {
    const auto found = leases_.find(granted.block());
    if (found == leases_.end()) continue;
    Lease& lease = found->second;
    const InodeSet added = metadata::DecodeInodeSet(granted.inodes()) & ~lease.held;
    if (added.none()) continue;
    ++shared_.stats.grants;
    ++shared_.epoch;
    lease.held |= added;
    for (size_t place = 0; place < added.size(); ++place) {
      if (added[place]) lease.since[place] = shared_.epoch;
    }
  }
  for (const uint64_t block : change.wanted_blocks()) {
    const auto lease = leases_.find(block);
    if (lease != leases_.end() && lease->second.held.none()) leases_.erase(lease);
  }
}

void HeldBlocks::DropAll() {
  leases_.clear();
  wanted_.clear();
  returns_.clear();
}

}  // namespace openefs::cache
