#include "metadata/ops/nfs_state/destroy_client_id.h"

#include <optional>

#include "metadata/state/client_table.h"
#include "metadata/state/file_audit.h"

namespace openefs::metadata {

pb::FsError DestroyClientIdOp::Apply(OperationContext& context, const Request& request,
                                     pb::OperationResult*) {
  std::optional<pb::ClientRecord> client = FindSessionsClient(context.txn, request.client_id());
  if (!client.has_value()) return pb::FS_STALE_CLIENTID;
  if (client->sessions() > 0 || HoldsState(context, request.client_id())) {
    return pb::FS_CLIENTID_BUSY;
  }
  RemoveClient(context, request.client_id());
  if (client->confirmed()) AuditClient(context, pb::FileAuditEvent::UNMOUNT, *client);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
