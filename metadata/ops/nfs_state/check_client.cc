#include "metadata/ops/nfs_state/check_client.h"

#include "metadata/state/client_table.h"

namespace openefs::metadata {

pb::FsError CheckClientOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult*) {
  const auto client = FindClient(context.txn, request.client_id());
  return client.has_value() && client->confirmed() ? pb::FS_OK : pb::FS_STALE_CLIENTID;
}

}  // namespace openefs::metadata
