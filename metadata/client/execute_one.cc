#include "metadata/client/execute_one.h"

#include <utility>

namespace openefs::metadata {
namespace {

using Response = absl::StatusOr<std::unique_ptr<pb::SegmentResponse>>;

std::unique_ptr<pb::SegmentRequest> SegmentOf(GroupId group, pb::Operation operation) {
  auto request = std::make_unique<pb::SegmentRequest>();
  request->set_group(group);
  *request->add_operations() = std::move(operation);
  return request;
}

absl::StatusOr<pb::OperationResult> OnlyResult(Response response) {
  if (!response.ok()) return response.status();
  if ((*response)->results_size() != 1) return absl::InternalError("the reply has no result");
  return std::move(*(*response)->mutable_results(0));
}

}  // namespace

absl::StatusOr<pb::OperationResult> ExecuteOne(MetadataClient& client, GroupId group,
                                               pb::Operation operation) {
  return ExecuteOne(std::make_shared<StopSignal>(), client, group, std::move(operation));
}

absl::StatusOr<pb::OperationResult> ExecuteOne(const std::shared_ptr<StopSignal>& signal,
                                               MetadataClient& client, GroupId group,
                                               pb::Operation operation) {
  return OnlyResult(StopSignal::Wait<Response>(signal, [&](auto done) {
    client.Execute(SegmentOf(group, std::move(operation)), std::move(done));
  }));
}

absl::StatusOr<pb::OperationResult> ExecuteOneWithin(int64_t patience_ms,
                                                     const std::shared_ptr<StopSignal>& signal,
                                                     MetadataClient& client, GroupId group,
                                                     pb::Operation operation) {
  const auto answers = std::make_shared<Inbox<Response>>(signal);
  client.Execute(SegmentOf(group, std::move(operation)),
                 [answers](Response response) { answers->Put(std::move(response)); });
  std::optional<Response> answer = answers->Take(patience_ms);
  if (!answer.has_value()) return absl::UnavailableError("the metadata service does not answer");
  return OnlyResult(*std::move(answer));
}

}  // namespace openefs::metadata
