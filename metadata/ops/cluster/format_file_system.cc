#include "metadata/ops/cluster/format_file_system.h"

#include "common/check.h"
#include "common/shards.h"
#include "metadata/ops/namespace/directory.h"
#include "metadata/rules.h"
#include "metadata/schema/keys.h"
#include "metadata/state/shard_table.h"

namespace openefs::metadata {
namespace {

constexpr uint32_t kRootMode = 0755;  // root:root, as EFS makes it
constexpr uint32_t kAllModeBits = 07777;

}  // namespace

pb::FsError FormatFileSystemOp::Apply(OperationContext& context, const Request& request,
                                      pb::OperationResult*) {
  const FileSystemId fs = request.fs_id();
  if (fs == kPseudoFileSystem) return pb::FS_INVAL;
  if (IsFormatted(context.txn, fs)) return IsSharded(fs) ? pb::FS_OK : pb::FS_EXIST;
  if (IsSharded(fs)) StoreShard(context.txn, fs, {});
  if (ShardNumber(fs) != 0) return pb::FS_OK;
  Inode root = NewInode(context, fs, pb::DIRECTORY);
  OPENEFS_CHECK(root.id == kRootInode);
  const bool has_mode = context.environment.rules >= kRulesRootMode && request.has_root_mode();
  root.record.set_mode(has_mode ? request.root_mode() & kAllModeBits : kRootMode);
  root.record.set_nlink(2);
  root.record.set_parent(kRootInode);
  root.record.set_next_cookie(kFirstCookie);
  StoreInode(context.txn, &root);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
