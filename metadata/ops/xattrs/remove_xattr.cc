#include "metadata/ops/xattrs/remove_xattr.h"

#include "metadata/ops/xattrs/change_xattr.h"

namespace openefs::metadata {

pb::FsError RemoveXattrOp::Apply(OperationContext& context, const Request& request,
                                 pb::OperationResult* result) {
  return ChangeXattr(context, request.name(), std::nullopt, pb::SetXattr::REPLACE, result);
}

}  // namespace openefs::metadata
