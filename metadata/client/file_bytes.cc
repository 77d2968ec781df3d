#include "metadata/client/file_bytes.h"

#include <algorithm>

namespace openefs::metadata {
namespace {

void AddRows(pb::RowBatch* batch, calls::PayloadFields* fields) {
  for (auto& row : *batch->mutable_rows()) fields->push_back(row.mutable_value());
}

}  // namespace

bool HasFileBytes(const pb::SegmentRequest& request) {
  return std::ranges::any_of(request.operations(), [](const pb::Operation& operation) {
    return operation.write_commit().has_inline_data() || operation.take_rows().has_batch();
  });
}

calls::PayloadFields FileBytesIn(pb::SegmentRequest* request) {
  calls::PayloadFields fields;
  for (pb::Operation& operation : *request->mutable_operations()) {
    if (operation.write_commit().has_inline_data()) {
      fields.push_back(operation.mutable_write_commit()->mutable_inline_data());
    } else if (operation.take_rows().has_batch()) {
      AddRows(operation.mutable_take_rows()->mutable_batch(), &fields);
    }
  }
  return fields;
}

calls::PayloadFields FileBytesIn(pb::SegmentResponse* response) {
  calls::PayloadFields fields;
  for (pb::OperationResult& result : *response->mutable_results()) {
    if (result.has_batch()) AddRows(result.mutable_batch(), &fields);
    if (!result.has_read_plan()) continue;
    for (pb::ReadPlanResult::Piece& piece : *result.mutable_read_plan()->mutable_pieces()) {
      if (piece.has_inline_data()) fields.push_back(piece.mutable_inline_data());
    }
  }
  return fields;
}

}  // namespace openefs::metadata
