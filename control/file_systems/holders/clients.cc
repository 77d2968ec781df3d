#include "control/file_systems/holders/clients.h"

#include <memory>

#include "common/assign_or_return.h"
#include "common/return_if_error.h"
#include "control/file_systems/transfer/shard_calls.h"

namespace openefs::control {

// The leader's cursor may name a client of another account, so it never leaves this function. The
// loop ends because a group has at most kMaxClients.
absl::StatusOr<NfsClientPage> ListNfsClients(metadata::MetadataClient& client, FileSystemId fs,
                                             uint64_t after, size_t limit) {
  NfsClientPage page;
  do {
    pb::Operation operation;
    operation.mutable_list_holders()->set_after(after);
    operation.mutable_list_holders()->set_limit(limit + 1 - page.clients.size());
    OPENEFS_ASSIGN_OR_RETURN(const pb::OperationResult result,
                             CallShard(client, std::make_shared<StopSignal>(), fs, operation));
    const auto& found = result.holders().holders();
    page.clients.insert(page.clients.end(), found.begin(), found.end());
    after = result.holders().next();
  } while (after != 0 && page.clients.size() <= limit);
  page.more = page.clients.size() > limit;
  if (page.more) page.clients.resize(limit);
  return page;
}

absl::StatusOr<std::map<uint64_t, pb::Holder>> FindNfsClients(metadata::MetadataClient& client,
                                                              FileSystemId fs,
                                                              const std::set<uint64_t>& ids) {
  std::map<uint64_t, pb::Holder> found;
  if (ids.empty()) return found;
  pb::Operation operation;
  operation.mutable_list_holders()->mutable_client_ids()->Assign(ids.begin(), ids.end());
  OPENEFS_ASSIGN_OR_RETURN(const pb::OperationResult result,
                           CallShard(client, std::make_shared<StopSignal>(), fs, operation));
  for (const pb::Holder& holder : result.holders().holders()) found[holder.client_id()] = holder;
  return found;
}

absl::Status EvictNfsClient(metadata::MetadataClient& client, FileSystemId fs, uint64_t id) {
  pb::Operation operation;
  operation.mutable_expire_client()->set_client_id(id);
  OPENEFS_RETURN_IF_ERROR(
      CallShard(client, std::make_shared<StopSignal>(), fs, operation).status());
  // The operation spares a client while another of its file systems migrates.
  OPENEFS_ASSIGN_OR_RETURN(const auto left, FindNfsClients(client, fs, {id}));
  return left.empty() ? absl::OkStatus() : absl::UnavailableError("the client is migrating");
}

}  // namespace openefs::control
