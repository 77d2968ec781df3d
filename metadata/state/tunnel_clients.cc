#include "metadata/state/tunnel_clients.h"

#include <vector>

#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/budget.h"
#include "metadata/state/client_instance.h"
#include "metadata/state/client_table.h"
#include "metadata/state/doubts.h"
#include "metadata/state/limits.h"
#include "metadata/state/lock_table.h"

namespace openefs::metadata {
namespace {

// efs-utils has 1,000 local ports for its tunnels.
constexpr size_t kMaxTunnelsScanned = 1'024;
// Linux answers as soon as it has the replies to its other requests.
constexpr uint64_t kTurnToReclaimMs = 10'000;

// Includes the owner id without a suffix, which tunnels from before kRulesTunnelClients share.
std::vector<std::string> OwnerIdsOfHost(const Transaction& txn, const std::string& host) {
  std::vector<std::string> owners = {host};
  const std::string prefix = keys::ClientByOwner(host + '\0');
  for (const std::string& key : KeysUnder(txn, prefix, kMaxTunnelsScanned)) {
    owners.push_back(key.substr(kKeyPrefixBytes));
  }
  return owners;
}

bool IsOtherBoot(const pb::ClientRecord& other, const pb::ClientRecord& client) {
  return HostOwnerOf(other) == HostOwnerOf(client) && other.uid() == client.uid() &&
         other.verifier() != client.verifier() && !IsToPurge(other.verifier());
}

// Of the host's tunnels in doubt, the one that was last asked to reclaim.
std::optional<pb::ClientRecord> FindAskedTunnel(const OperationContext& context,
                                                const std::string& host, uint64_t verifier) {
  std::optional<pb::ClientRecord> last;
  if (context.environment.rules < kRulesLocalOpens) return last;
  for (const std::string& owner_id : OwnerIdsOfHost(context.txn, host)) {
    const uint64_t id = FindOwner(context.txn, owner_id).confirmed();
    std::optional<pb::ClientRecord> client = id == 0 ? std::nullopt : FindClient(context.txn, id);
    if (client.has_value() && client->verifier() == verifier && IsInDoubt(context, *client) &&
        client->doubt().asked_ms() > (last.has_value() ? last->doubt().asked_ms() : 0))
      last = std::move(client);
  }
  return last;
}

}  // namespace

std::string ChooseOwnerId(OperationContext& context, const pb::ExchangeId& request) {
  const std::string& host = request.owner_id();
  if (!request.has_tunnel_client() || context.environment.rules < kRulesTunnelClients) return host;
  if (host.size() + kTunnelSuffixBytes > kMaxClientOwnerBytes) return host;  // never from Linux
  const std::optional<pb::ClientRecord> known = FindClient(context.txn, request.tunnel_client());
  if (known.has_value() && HostOwnerOf(*known) == host) return known->owner_id();
  if (const auto asked = FindAskedTunnel(context, host, request.verifier()))
    return asked->owner_id();
  return host + '\0' + EncodeU64(context.environment.NextRandom());
}

bool AskTunnelToReclaim(OperationContext& context, uint64_t client_id) {
  if (context.environment.rules < kRulesLocalOpens) return false;
  std::optional<pb::ClientRecord> client = FindClient(context.txn, client_id);
  if (!client.has_value() || !IsInDoubt(context, *client)) return false;
  if (!client->has_tunnel_suffix()) return true;
  const uint64_t now_ms = context.environment.WallMs();
  if (client->doubt().asked_ms() == 0) {
    const auto other =
        FindAskedTunnel(context, std::string(HostOwnerOf(*client)), client->verifier());
    if (other.has_value() && now_ms < other->doubt().asked_ms() + kTurnToReclaimMs) return false;
  }
  client->mutable_doubt()->set_asked_ms(now_ms);
  PutClient(context.txn, *client);
  return true;
}

void RemoveEarlierBoots(OperationContext& context, pb::ClientRecord* client,
                        std::optional<pb::NameClash>* clash) {
  if (IsToPurge(client->verifier())) return;  // one mount discards its own state
  const std::string host(HostOwnerOf(*client));
  RangeRemover ranges(&context);
  for (const std::string& owner_id : OwnerIdsOfHost(context.txn, host)) {
    const pb::ClientOwnerRecord owner = FindOwner(context.txn, owner_id);
    for (const uint64_t id : {owner.confirmed(), owner.unconfirmed()}) {
      if (MustPause(context)) return;
      if (id == 0) continue;
      const std::optional<pb::ClientRecord> other = FindClient(context.txn, id);
      if (!other.has_value() || !IsOtherBoot(*other, *client)) continue;
      if (other->confirmed() && !clash->has_value()) *clash = LookForClash(*other, client);
      RemoveClient(context, id, &ranges);
    }
  }
}

}  // namespace openefs::metadata
