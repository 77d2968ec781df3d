#include "metadata/ops/nfs_state/find_open.h"

#include <algorithm>

#include "metadata/ops/namespace/permission.h"
#include "metadata/schema/keys.h"
#include "metadata/state/inode.h"
#include "metadata/state/leased_opens.h"

namespace openefs::metadata {

pb::FsError FindOpen(OperationContext& context, const pb::Stateid& stateid, HeldState* open) {
  const pb::FileRef& current = context.registers.current();
  const uint64_t unknown = UnknownLeasedOpen(context, stateid);
  Inode file;
  if (unknown != 0 && MayHaveLostOpens(context, current) &&
      LoadCurrent(context, &file) == pb::FS_OK && MayReadData(context.credentials, file.record)) {
    pb::LeasedOpen lost;
    lost.set_client_id(context.client_id);
    lost.set_state(unknown);
    lost.set_seqid(std::max(stateid.seqid(), 1u));
    lost.set_owner(EncodeU64(unknown));  // only the front-end knew the real one
    *lost.mutable_file() = current;
    RegisterOpen(context, lost);
  }
  return FindStateOfFile(context, stateid, pb::StateRecord::OPEN, current, open);
}

}  // namespace openefs::metadata
