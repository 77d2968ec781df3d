#include "metadata/service/growth.h"

#include <algorithm>
#include <utility>

#include "metadata/contract/mutations.h"
#include "metadata/contract/operation_properties.h"
#include "metadata/contract/shard_choice.h"
#include "metadata/kv/transaction.h"
#include "metadata/ops/driver/segment.h"
#include "metadata/ops/driver/slot_row.h"
#include "metadata/ops/snapshots/gate.h"
#include "metadata/schema/keys.h"
#include "metadata/service/request_check.h"
#include "proto/records.pb.h"

namespace openefs::metadata {
namespace {

bool MayAdd(const pb::Operation& operation) {
  using Growth = OperationProperties::Growth;
  switch (PropertiesOf(operation).growth) {
    case Growth::kSame:
      return false;
    case Growth::kIfRedo:
      return !operation.revert_rows().undoes();
    case Growth::kIfNew:
      return operation.open().create_mode() != pb::Open::NO_CREATE;
    case Growth::kAdds:
    case Growth::kBulk:
      break;
  }
  return true;
}

bool FreesData(const pb::Operation& operation) {
  return operation.has_remove() || operation.has_deallocate() ||
         operation.set_attr().change().has_size();
}

// The slot has a result of this operation, or of one behind it.
bool HasRun(const Transaction& txn, const pb::SegmentRequest& request, uint32_t rules, int index) {
  const pb::SlotRef& slot = request.slot();
  pb::SlotRecord record;
  if (!txn.GetRecord(SlotRow(txn, request, rules).key(), &record)) return false;
  const uint32_t position = request.first_operation_index() + static_cast<uint32_t>(index);
  return record.sequence_id() == slot.sequence_id() && record.checksum() == slot.checksum() &&
         std::any_of(record.done().begin(), record.done().end(),
                     [&](const auto& done) { return done.operation_index() >= position; });
}

// The file that an OPEN names is there. What is in front of the OPEN says in which directory; if
// that changes something itself, nobody knows yet.
bool OpensExisting(Transaction& txn, const pb::SegmentRequest& request, int index) {
  const pb::Operation& operation = request.operations(index);
  if (!operation.has_open()) return false;
  pb::SegmentRequest question;
  question.set_group(request.group());
  *question.mutable_credentials() = request.credentials();
  *question.mutable_registers() = request.registers();
  for (int i = 0; i < index; ++i) *question.add_operations() = request.operations(i);
  if (SegmentMutates(question)) return false;
  question.add_operations()->mutable_lookup()->set_name(operation.open().name());
  ApplyEnvironment environment;
  environment.group = request.group();
  pb::SegmentResponse answer;
  ReadSegment(txn, environment, question, &answer);
  return answer.results_size() == question.operations_size() &&
         answer.results(index).error() == pb::FS_OK;
}

void Refuse(pb::Operation* operation) {
  // NFSv4.0: its owner has to count it.
  if (operation->has_sequence()) return operation->mutable_sequence()->set_refused(pb::FS_NOSPC);
  pb::RefuseWrite refusal;
  refusal.set_error(pb::FS_NOSPC);
  refusal.set_offset(operation->write_commit().offset());
  refusal.set_length(operation->write_commit().length());
  *operation->mutable_refuse_write() = std::move(refusal);
}

}  // namespace

bool MayGrow(const pb::SegmentRequest& request) {
  return std::ranges::any_of(request.operations(), MayAdd) ||
         std::ranges::any_of(request.operations(), ChangesFiles);
}

bool IsGrowthOfClient(const pb::SegmentRequest& request) {
  return std::ranges::any_of(request.operations(), [](const pb::Operation& operation) {
    return MayAdd(operation) && ChangesFiles(operation);
  });
}

bool IsGrowthOfJob(const pb::SegmentRequest& request) {
  return std::ranges::any_of(request.operations(), [](const pb::Operation& operation) {
    // Early moves free the disk where metadata and data share one.
    if (operation.apply_lifecycle().early()) return false;
    return PropertiesOf(operation).growth == OperationProperties::Growth::kBulk ||
           operation.create().allow_regular();
  });
}

void ReportLowSpace(pb::SegmentResponse* response) {
  for (pb::OperationResult& result : *response->mutable_results()) {
    if (result.write().unmerged_bytes() > 0) result.mutable_write()->set_low_space(true);
  }
}

void RefuseGrowth(std::unique_ptr<KvSnapshot> state, uint32_t rules, pb::SegmentRequest* request,
                  bool has_half_reserve) {
  if (IsShardVisit(*request)) return request->mutable_travel()->set_lacks_room(true);
  Transaction txn(std::move(state));
  const FileSystemId fs = RequesterOf(*request).file_system;
  for (int i = 0; i < request->operations_size(); ++i) {
    const pb::Operation& operation = request->operations(i);
    if (!MayAdd(operation) && !SavesVersions(txn, fs, operation)) continue;
    if (has_half_reserve && FreesData(operation)) continue;
    if (request->has_slot() && HasRun(txn, *request, rules, i)) continue;
    if (OpensExisting(txn, *request, i)) continue;
    Refuse(request->mutable_operations(i));
    request->mutable_operations()->DeleteSubrange(i + 1, request->operations_size() - i - 1);
    return;
  }
}

}  // namespace openefs::metadata
