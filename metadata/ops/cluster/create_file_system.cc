#include "metadata/ops/cluster/create_file_system.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_format.h"
#include "common/config/api_limits.h"
#include "common/shards.h"
#include "metadata/schema/keys.h"
#include "metadata/state/cluster_table.h"

namespace openefs::metadata {
namespace {

// Names are ids of the API, and stand in paths and keys.
bool ValidName(const std::string& name) {
  const bool safe = std::all_of(name.begin(), name.end(), [](unsigned char c) {
    return std::isalnum(c) || c == '-' || c == '_' || c == '.';
  });
  return safe && !name.empty() && name.size() <= kMaxFsNameBytes && name[0] != '.';
}

bool ValidGroups(const pb::CreateFileSystem& request) {
  if (request.groups_size() < 1 || request.groups_size() > int{kMaxShards}) return false;
  return std::none_of(request.groups().begin(), request.groups().end(),
                      [](uint32_t group) { return group == kSystemGroup || group > UINT16_MAX; });
}

uint64_t UnusedFsId(OperationContext& context) {
  uint64_t id = kPseudoFileSystem;
  while (id == kPseudoFileSystem || IsSharded(id) || context.txn.Contains(keys::FileSystem(id))) {
    id = context.environment.NextRandom();  // ends: at most kMaxFileSystems of 2^64 are taken
  }
  return id;
}

}  // namespace

pb::FsError CheckNewFileSystem(OperationContext& context, const pb::CreateFileSystem& request,
                               size_t rows, pb::OperationResult* result) {
  if (ClusterEpoch(context.txn) == 0) return pb::FS_NOENT;
  if (!ValidGroups(request)) return pb::FS_INVAL;
  if (!request.name().empty() && !ValidName(request.name())) return pb::FS_BADNAME;
  NamedFileSystem existing = FindFileSystem(context, request.name());
  if (existing.found.has_value()) {
    *result->mutable_file_system() = *std::move(existing.found);
    return pb::FS_EXIST;
  }
  return existing.count + rows > kMaxFileSystems ? pb::FS_DQUOT : pb::FS_OK;
}

pb::FsError CreateFileSystemOp::Apply(OperationContext& context, const Request& request,
                                      pb::OperationResult* result) {
  if (pb::FsError error = CheckNewFileSystem(context, request, 1, result); error != pb::FS_OK)
    return error;
  pb::FileSystem* fs = result->mutable_file_system();
  fs->set_fs_id(UnusedFsId(context));
  // 68 bits, as EFS names have: the id and four more.
  fs->set_name(request.name().empty() ? absl::StrFormat("fs-%016x%x", fs->fs_id(),
                                                        context.environment.NextRandom() & 15)
                                      : request.name());
  *fs->mutable_groups() = request.groups();
  fs->set_created_ms(context.environment.wall_time_ns / 1'000'000);
  InsertFileSystem(context, *fs);
  BumpEpoch(context.txn);
  return pb::FS_OK;
}

}  // namespace openefs::metadata
