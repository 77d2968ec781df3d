#include "metadata/ops/driver/named_file_system.h"

#include <algorithm>
#include "common/shards.h"
#include "metadata/contract/operation_properties.h"
#include "metadata/contract/shard_choice.h"
#include "metadata/state/residence.h"

namespace openefs::metadata {
namespace {

// 0: none.
FileSystemId NamedBy(const pb::Operation& operation) {
  return PropertiesOf(operation).names(operation);
}

// Only a visit can follow such a file's links, which may lead to other shards.
bool NamesShardedFile(const pb::SegmentRequest& request) {
  const pb::Registers& registers = request.registers();
  return IsSharded(registers.current().fs_id()) || IsSharded(registers.saved().fs_id()) ||
         std::ranges::any_of(request.operations(), [](const pb::Operation& operation) {
           return IsOfClients(operation) && IsSharded(NamedBy(operation));
         });
}

}  // namespace

bool ServesSegment(const Transaction& txn, const ApplyEnvironment& environment,
                   const pb::SegmentRequest& request) {
  if (IsShardVisit(request)) return Serves(txn, environment, request.fs_id());
  if (NamesShardedFile(request)) return false;
  FileSystemId served = 0;
  const auto serves = [&](FileSystemId fs) {
    if (fs == 0 || fs == served) return true;
    served = fs;
    return Serves(txn, environment, fs);
  };
  if (!serves(request.fs_id()) || !serves(request.registers().current().fs_id())) return false;
  for (const pb::Operation& operation : request.operations()) {
    if (!serves(NamedBy(operation))) return false;
  }
  return true;
}

}  // namespace openefs::metadata
