#include "metadata/contract/shard_choice.h"

#include <algorithm>

#include "common/crc64.h"
#include "common/shards.h"
#include "metadata/contract/operation_properties.h"
#include "metadata/contract/stateid.h"

namespace openefs::metadata {
namespace {

std::optional<uint16_t> ShardOfFile(FileSystemId fs, const pb::FileRef& file) {
  if (file.fs_id() != ShardIdOfInode(fs, file.inode())) return std::nullopt;
  return ShardNumber(file.fs_id());
}

std::optional<uint16_t> ShardOfState(FileSystemId fs, const pb::Stateid& stateid,
                                     const pb::Registers& registers) {
  const bool is_current = ParseStateid(stateid).kind == StateidClass::kCurrent;
  return ShardOfStateid(fs, is_current ? registers.current_stateid() : stateid);
}

}  // namespace

bool IsShardVisit(const pb::SegmentRequest& request) {
  return IsSharded(request.fs_id()) && std::ranges::all_of(request.operations(), IsOfClients);
}

std::optional<uint16_t> ShardOfStateid(FileSystemId fs, const pb::Stateid& stateid) {
  const uint32_t shard = ParseStateid(stateid).shard - kOnlyShardTag;
  return shard < ShardCount(fs) ? std::optional<uint16_t>(shard) : std::nullopt;
}

std::optional<uint16_t> ShardOfOperation(FileSystemId fs, const pb::Operation& operation,
                                         const pb::Registers& registers) {
  switch (operation.kind_case()) {
    case pb::Operation::kSaveFile:
    case pb::Operation::kRestoreFile:
      return std::nullopt;
    case pb::Operation::kPutRoot:
    case pb::Operation::kLabelInode:
      return 0;
    case pb::Operation::kPutFile:
      return ShardOfFile(fs, operation.put_file().file());
    case pb::Operation::kFreeStateid:
      return ShardOfState(fs, operation.free_stateid().stateid(), registers);
    case pb::Operation::kTestStateid:
      if (operation.test_stateid().stateids().empty()) return std::nullopt;
      return ShardOfState(fs, operation.test_stateid().stateids(0), registers);
    case pb::Operation::kRefuseWrite:
      // The end of a request is settled where all its copies begin.
      if (operation.refuse_write().error() == pb::FS_NOT_SAME) return std::nullopt;
      return ShardOfFile(fs, registers.current());
    default:
      using enum OperationProperties::Subject;
      const OperationProperties::Subject subject = PropertiesOf(operation).subject;
      return subject == kFile || subject == kState ? ShardOfFile(fs, registers.current()) : 0;
  }
}

uint64_t DigestOf(const pb::Crossing& crossing) { return Crc64(crossing.SerializeAsString()) | 1; }

}  // namespace openefs::metadata
