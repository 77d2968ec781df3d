#include "metadata/ops/nfs_state/list_holders.h"

#include <algorithm>
#include <optional>
#include <string>

#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/state/client_instance.h"
#include "metadata/state/client_scan.h"
#include "metadata/state/client_table.h"
#include "metadata/state/limits.h"
#include "metadata/state/shard_table.h"

namespace openefs::metadata {
namespace {

// A reply has at most about 1 MiB of names.
constexpr uint32_t kMaxListedHolders = 1'000;

// The scope of an export begins with a set bit (server/nfs4/export.h). Older clients have none.
std::string NameOfHolder(const pb::ClientRecord& client) {
  constexpr size_t kScopeBytes = kMaxClientOwnerBytes - kMaxOwnerBytes;
  const absl::string_view owner = HostOwnerOf(client);
  const bool has_scope = owner.size() >= kScopeBytes && (owner[0] & 0x80) != 0;
  return std::string(owner.substr(has_scope ? kScopeBytes : 0));
}

// Mounts of SERVER:/fs-ID share the client of the oldest file system, and a client from before
// migrations names none. Such a client belongs to every file system in which it has opens.
void AddIfHolder(const OperationContext& context, const pb::ClientRecord& client,
                 pb::HoldersResult* list) {
  if (!client.confirmed() || IsGuest(client.client_id())) return;
  const auto has_rows = [&context](const std::string& begin, const std::string& end) {
    return context.txn.Scan(begin, end)->Valid();
  };
  const std::string opens = keys::StatesOfOwners(client.client_id(), pb::StateRecord::OPEN);
  const std::string here = opens + EncodeU64(context.fs_id);
  const bool is_at_home = client.fs_id() == context.fs_id;
  if (!is_at_home && !has_rows(here, PrefixEnd(here))) return;
  pb::Holder& holder = *list->add_holders();
  holder.set_client_id(client.client_id());
  holder.set_name(NameOfHolder(client));
  holder.set_address(client.address());
  holder.set_minor_zero(!client.replay_address().empty());
  holder.set_uses_other_file_systems((!is_at_home && client.fs_id() != 0) ||
                                     has_rows(opens, here) ||
                                     has_rows(PrefixEnd(here), PrefixEnd(opens)));
}

void ScanHolders(const OperationContext& context, const pb::ListHolders& request,
                 pb::HoldersResult* list) {
  const int limit = static_cast<int>(std::clamp(request.limit(), 1u, kMaxListedHolders));
  ClientScan clients(&context.txn, request.after());
  uint64_t last = 0;
  for (int examined = 0; clients.Valid(); ++examined, clients.Next()) {
    if (examined == ListHoldersOp::kMaxExamined || list->holders_size() == limit) {
      list->set_next(last);
      return;
    }
    last = clients.id();
    if (!clients.IsAtGuest()) AddIfHolder(context, clients.Record(), list);
  }
}

}  // namespace

pb::FsError ListHoldersOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  if (!IsFormatted(context.txn, context.fs_id)) return pb::FS_STALE;
  if (request.client_ids_size() > kMaxExamined) return pb::FS_INVAL;
  pb::HoldersResult* list = result->mutable_holders();
  if (request.client_ids().empty()) ScanHolders(context, request, list);
  for (const uint64_t id : request.client_ids()) {
    const std::optional<pb::ClientRecord> client = FindClient(context.txn, id);
    if (client.has_value()) AddIfHolder(context, *client, list);
  }
  return pb::FS_OK;
}

}  // namespace openefs::metadata
