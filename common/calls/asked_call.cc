#include "common/calls/asked_call.h"

#include <utility>

#include "common/calls/grpc_bytes.h"
#include "common/tsan.h"

namespace openefs::calls {

grpc::ServerGenericBidiReactor* AskedCall::Begin(const OriginHandler& handler,
                                                 std::shared_ptr<Stream> origin,
                                                 std::function<void()> done) {
  const std::shared_ptr<AskedCall> call(new AskedCall(handler, std::move(origin), std::move(done)));
  call->self_ = call;
  TsanRelease(call.get());
  call->StartRead(&call->request_);
  return call.get();
}

void AskedCall::OnReadDone(bool ok) {
  const TsanHandOver hand_over(this);
  if (!ok) return Finish(grpc::Status::OK);
  Message request;
  for (const Buffer& piece : FromGrpc(request_)) request.header += piece.view();
  request_.Clear();
  handler_(std::move(request), Reply(shared_from_this(), 0, 0), *origin_);
}

void AskedCall::AnswerCall(uint64_t, size_t, absl::StatusOr<Message> result) {
  TsanRelease(this);
  if (!result.ok()) {
    return Finish({static_cast<grpc::StatusCode>(result.status().code()),
                   std::string(result.status().message())});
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
  done_();
}

}  // namespace openefs::calls
