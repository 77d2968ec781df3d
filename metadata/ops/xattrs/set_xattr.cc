#include "metadata/ops/xattrs/set_xattr.h"

#include "metadata/ops/xattrs/change_xattr.h"

namespace openefs::metadata {

pb::FsError SetXattrOp::Apply(OperationContext& context, const Request& request,
                              pb::OperationResult* result) {
  return ChangeXattr(context, request.name(), request.value(), request.mode(), result);
}

}  // namespace openefs::metadata
