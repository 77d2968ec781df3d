#include "server/nfs4/file_audit.h"

#include <algorithm>

#include "server/nfs4/export.h"

namespace openefs::nfs4 {
namespace {

bool MayCauseFileEvent(const pb::Operation& operation) {
  switch (operation.kind_case()) {
    case pb::Operation::kCreate:
    case pb::Operation::kLink:
    case pb::Operation::kRemove:
    case pb::Operation::kRename:
    case pb::Operation::kCreateSession:
    case pb::Operation::kConfirmClientId:
    case pb::Operation::kDestroyClientId:
      return true;
    case pb::Operation::kOpen:
      return operation.open().create_mode() != pb::Open::NO_CREATE;
    case pb::Operation::kSetAttr: {
      const pb::AttributeChange& change = operation.set_attr().change();
      return change.has_mode() || change.has_uid() || change.has_gid() || change.has_acls();
    }
    default:
      return false;
  }
}

}  // namespace

void RequestFileAudit(const CompoundContext& context, pb::SegmentRequest* request) {
  const Export& exported = *context.exported;
  // A client that may not mount still gets a session. It must not be able to flush the log.
  if (!exported.audit || !exported.may_mount) return;
  if (std::ranges::none_of(request->operations(), MayCauseFileEvent)) return;
  *request->mutable_audit() = *exported.audit;
  if (context.claimed_uid != request->credentials().uid())
    request->mutable_audit()->mutable_client()->set_claimed_uid(context.claimed_uid);
}

}  // namespace openefs::nfs4
