#include "metadata/service/held_garbage.h"

namespace openefs::metadata {

bool AsksForGarbage(const pb::SegmentRequest& request) {
  if (request.operations_size() != 1) return false;
  const pb::Operation& operation = request.operations(0);
  return operation.has_condemn_blobs() ||
         (operation.has_list_collectable() && !operation.list_collectable().needs_space());
}

std::unique_ptr<pb::SegmentResponse> AnswerWithoutGarbage(const pb::SegmentRequest& request) {
  auto response = std::make_unique<pb::SegmentResponse>();
  pb::OperationResult& result = *response->add_results();
  if (const pb::Operation& operation = request.operations(0); operation.has_condemn_blobs()) {
    result.mutable_condemn_blobs()->mutable_garbage()->Resize(
        operation.condemn_blobs().blobs_size(), false);
  } else {
    result.mutable_collectable();
  }
  return response;
}

}  // namespace openefs::metadata
