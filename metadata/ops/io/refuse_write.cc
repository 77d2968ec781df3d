#include "metadata/ops/io/refuse_write.h"

namespace openefs::metadata {

pb::FsError RefuseWriteOp::Apply(OperationContext&, const Request& request, pb::OperationResult*) {
  return request.error() == pb::FS_OK ? pb::FS_INVAL : request.error();
}

}  // namespace openefs::metadata
