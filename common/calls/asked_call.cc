#include "common/calls/asked_call.h"

#include <utility>

#include "common/calls/grpc_bytes.h"
#include "common/tsan.h"

namespace openefs::calls {
namespace {

// gRPC takes 8 KiB of trailers, and may need three bytes for one of the text.
constexpr size_t kMaxErrorBytes = 2'048;

}  // namespace

void AskedCall::Begin() {
  self_ = shared_from_this();
  TsanRelease(this);
  StartRead(&request_);
}

void AskedCall::Cancel() {
  MutexLock lock(mu_);
  if (context_ != nullptr) context_->TryCancel();
}

void AskedCall::OnReadDone(bool ok) {
  const TsanHandOver hand_over(this);
  if (!ok) return Finish(grpc::Status::OK);
  if (rights().is_nobody() && request_.Length() > kMaxStrangersBatchBytes) {
    return Finish({grpc::StatusCode::INVALID_ARGUMENT, "request too large"});
  }
  owes_ = true;
  Message request;
  for (const Buffer& piece : FromGrpc(request_)) request.header += piece.view();
  request_.Clear();
  handler_(std::move(request), Reply(shared_from_this(), 0, 0), *origin_);
}

void AskedCall::AnswerCall(uint64_t, size_t, absl::StatusOr<Message> result) {
  owes_ = false;
  TsanRelease(this);
  if (!result.ok()) {
    return Finish({static_cast<grpc::StatusCode>(result.status().code()),
                   std::string(result.status().message().substr(0, kMaxErrorBytes))});
  }
  reply_ = ToGrpc({Buffer::FromString(std::move(result->header))});
  StartWrite(&reply_);
}

void AskedCall::OnWriteDone(bool ok) {
  const TsanHandOver hand_over(this);
  if (!ok) return Finish(grpc::Status::OK);
  StartRead(&request_);
}

void AskedCall::OnDone() {
  TsanAcquire(this);
  const std::shared_ptr<AskedCall> self = std::move(self_);
  {
    MutexLock lock(mu_);
    context_ = nullptr;
  }
  done_(*this);
}

}  // namespace openefs::calls
