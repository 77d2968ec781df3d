#include "common/calls/asked_call.h"

#include <utility>

#include "common/calls/grpc_bytes.h"
#include "common/calls/grpc_status.h"

namespace openefs::calls {
namespace {

// Of a request of a host with a join token: what one with many roles needs to enrol.
// Parsing takes many times the memory.
constexpr size_t kMaxEnrolmentBytes = size_t{256} << 10;

}  // namespace

void AskedCall::Cancel() {
  MutexLock lock(mu_);
  if (!has_ended_) port_->Cancel();
}

// Any other call ends because its next read or write fails.
void AskedCall::OnCancelled() {
  if (stays_open_ && has_had_one_.exchange(true)) port_->End(grpc::Status::CANCELLED);
}

void AskedCall::OnRead(bool ok) {
  if (!ok && stays_open_) return OnCancelled();
  if (!ok) return port_->End(grpc::Status::OK);
  if (rights().is_nobody() && request_.Length() > kMaxEnrolmentBytes) {
    return port_->End({grpc::StatusCode::INVALID_ARGUMENT, "request too large"});
  }
  owes_ = true;
  Message request;
  for (const Buffer& piece : FromGrpc(request_)) request.header += piece.view();
  request_.Clear();
  handler_(std::move(request), Reply(shared_from_this(), 0, {}), *origin_);
}

void AskedCall::AnswerCall(uint64_t, const Footprint&, absl::StatusOr<Message> result) {
  owes_ = false;
  if (!result.ok()) return port_->End(ToGrpcStatus(result.status()));
  port_->Write(ToGrpc({Buffer::FromString(std::move(result->header))}));
}

void AskedCall::OnWritten(bool ok) { ok ? port_->Read(&request_) : port_->End(grpc::Status::OK); }

void AskedCall::OnEnded(const grpc::Status&) {
  {
    MutexLock lock(mu_);
    has_ended_ = true;
  }
  done_(*this);
}

}  // namespace openefs::calls
