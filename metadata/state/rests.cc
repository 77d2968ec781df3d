#include "metadata/state/rests.h"

#include <algorithm>

#include "metadata/state/shard_table.h"
#include "metadata/state/shard_visit.h"

namespace openefs::metadata {
namespace {

constexpr uint64_t kShortestRestMs = 4;
// Waiters pause for a third of that at most.
constexpr uint64_t kLongestRestMs = 100;
// Every segment reads the shard's record, so that stays short.
constexpr int kMostRests = 16;

// A rest that ends further ahead has come from a group with another time.
bool Lasts(const pb::Rest& rest, uint64_t now_ms) {
  return rest.until_ms() > now_ms && rest.until_ms() <= now_ms + kLongestRestMs;
}

}  // namespace

bool CanRest(const OperationContext& context) { return context.visit->request.travel().can_rest(); }

void NoteWaiter(OperationContext& context, pb::Leg leg) {
  if (leg.is_awaited() || leg.client() == 0 || leg.client() == context.client_id) return;
  leg.set_is_awaited(true);
  StoreLeg(context.txn, context.fs_id, leg);
}

void BeginRest(OperationContext& context, const pb::Leg& leg) {
  if (!leg.is_awaited()) return;
  const uint64_t now_ms = context.environment.WallMs();
  const uint64_t held_ms = now_ms - std::min(now_ms, leg.made_ms());
  pb::ShardRecord shard = LoadShard(context.txn, context.fs_id);
  auto& rests = *shard.mutable_rests();
  const auto is_over = [now_ms](const pb::Rest& rest) { return !Lasts(rest, now_ms); };
  rests.erase(std::remove_if(rests.begin(), rests.end(), is_over), rests.end());
  const auto own = std::ranges::find(rests, leg.client(), &pb::Rest::client);
  pb::Rest* rest = own != rests.end() ? &*own : rests.Add();
  const uint64_t rest_ms = std::clamp(2 * held_ms, kShortestRestMs, kLongestRestMs);
  rest->set_client(leg.client());
  rest->set_until_ms(std::max(rest->until_ms(), now_ms + rest_ms));
  if (rests.size() > kMostRests) rests.erase(rests.begin());
  StoreShard(context.txn, context.fs_id, shard);
}

// The front-end times the rest, so a group's time that stands still holds up nobody for long. An
// operation that has locks gives them up to rest, so it does not if it has rested before.
std::optional<pb::Rest> DueRest(const OperationContext& context) {
  if (!CanRest(context)) return std::nullopt;
  const uint64_t rested_until_ms = context.visit->request.travel().rested_until_ms();
  if (rested_until_ms != 0 && context.visit->crossing.transaction() != 0) return std::nullopt;
  const uint64_t now_ms = context.environment.WallMs();
  const pb::ShardRecord shard = LoadShard(context.txn, context.fs_id);
  const auto own = std::ranges::find(shard.rests(), context.client_id, &pb::Rest::client);
  if (own == shard.rests().end() || own->until_ms() == rested_until_ms || !Lasts(*own, now_ms))
    return std::nullopt;
  pb::Rest rest = *own;
  rest.set_left_ms(static_cast<uint32_t>(rest.until_ms() - now_ms));
  return rest;
}

}  // namespace openefs::metadata
