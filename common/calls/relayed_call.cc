#include "common/calls/relayed_call.h"

#include <string>

#include "common/calls/pending_calls.h"
#include "proto/relay.pb.h"

namespace openefs::calls {
namespace {

// A busy relay must not be taken for a full target.
absl::Status FailureOfRelay(const absl::Status& failure) {
  if (!absl::IsResourceExhausted(failure)) return failure;
  return NotSent(absl::UnavailableError(failure.message()));
}

absl::StatusOr<Message> UnwrapOutcome(absl::StatusOr<Message> wrapped) {
  if (!wrapped.ok()) return FailureOfRelay(wrapped.status());
  pb::RelayReply reply;
  if (!reply.ParseFromString(wrapped->header))
    return absl::UnavailableError("the relay's reply is malformed");
  if (reply.not_sent()) return NotSent(absl::UnavailableError(reply.header()));
  const auto code = static_cast<absl::StatusCode>(reply.code());
  if (code == absl::StatusCode::kCancelled) return absl::UnavailableError("the relay has stopped");
  if (code != absl::StatusCode::kOk) return absl::Status(code, reply.header());
  return Message{std::move(*reply.mutable_header()), std::move(wrapped->payload)};
}

}  // namespace

Target DecodeTarget(const pb::RelayTarget& target) {
  return {target.is_data_node() ? Role::kDataNode : Role::kMetadata, target.node_id()};
}

void EncodeTarget(Target target, pb::RelayTarget* out) {
  out->set_is_data_node(target.first == Role::kDataNode);
  out->set_node_id(target.second);
}

bool MayRelay(Method method, Role to) {
  switch (method) {
    case Method::kMetadataExecute:
    case Method::kMetadataRun:
    case Method::kMetadataStatus:
      return to == Role::kMetadata;
    case Method::kPutFragment:
    case Method::kGetFragment:
      return to == Role::kDataNode;
    default:
      return false;
  }
}

void CallThrough(Caller& relay, Target target, Method method, Message request, int64_t timeout_ms,
                 ReplyCallback done) {
  pb::RelayRequest wrapped;
  EncodeTarget(target, wrapped.mutable_target());
  wrapped.set_method(static_cast<uint32_t>(method));
  wrapped.set_header(std::move(request.header));
  wrapped.set_timeout_ms(static_cast<uint32_t>(timeout_ms));
  request.header = wrapped.SerializeAsString();
  relay.Call(Method::kRelay, std::move(request), timeout_ms,
             [done = std::move(done)](absl::StatusOr<Message> reply) mutable {
               done(UnwrapOutcome(std::move(reply)));
             });
}

Message WrapOutcome(absl::StatusOr<Message> outcome) {
  pb::RelayReply reply;
  if (outcome.ok()) {
    reply.set_header(std::move(outcome->header));
    return {reply.SerializeAsString(), std::move(outcome->payload)};
  }
  reply.set_code(static_cast<uint32_t>(outcome.status().code()));
  reply.set_header(std::string(outcome.status().message()));
  reply.set_not_sent(WasNotSent(outcome.status()));
  return {reply.SerializeAsString(), {}};
}

}  // namespace openefs::calls
