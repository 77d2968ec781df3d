#include "common/calls/unary_calls.h"

#include <grpcpp/client_context.h>
#include <utility>
#include "common/calls/grpc_bytes.h"
#include "common/calls/methods.h"
#include "common/calls/serving.h"
#include "common/check.h"
#include "common/tsan.h"

namespace openefs::calls {
namespace {

// To a caller CANCELLED means that its own channel was closed.
absl::Status ErrorOf(const grpc::Status& status) {
  const auto code = static_cast<absl::StatusCode>(status.error_code());
  return {code == absl::StatusCode::kCancelled ? absl::StatusCode::kUnavailable : code,
          status.error_message()};
}

}  // namespace

struct UnaryCalls::Call {
  uint64_t id = 0;
  grpc::ClientContext context;
  grpc::ByteBuffer request;
  grpc::ByteBuffer reply;
};

void UnaryCalls::Start(grpc::GenericStub& stub, Frame request, int64_t timeout_ms) {
  OPENEFS_CHECK(request.message.payload.empty());
  const auto call = std::make_shared<Call>();
  call->id = request.call_id;
  call->context.set_deadline(gpr_time_from_millis(timeout_ms, GPR_TIMESPAN));
  call->request = ToGrpc({Buffer::FromString(std::move(request.message.header))});
  MutexLock lock(mu_);
  under_way_.insert(call.get());
  TsanRelease(&kTsanNetwork);
  stub.UnaryCall(&call->context, PathOf(static_cast<Method>(request.method)), {}, &call->request,
                 &call->reply, [self = shared_from_this(), call](const grpc::Status& status) {
                   self->OnEnded(*call, status);
                 });
}

void UnaryCalls::OnEnded(Call& call, const grpc::Status& status) {
  {
    MutexLock lock(mu_);
    under_way_.erase(&call);
  }
  if (!status.ok()) return pending_->OnReplies({ReplyFrame(call.id, ErrorOf(status))});
  Message reply;
  for (const Buffer& piece : FromGrpc(call.reply)) reply.header += piece.view();
  pending_->OnReplies({ReplyFrame(call.id, std::move(reply))});
}

void UnaryCalls::CancelAll() {
  MutexLock lock(mu_);
  for (Call* call : under_way_) call->context.TryCancel();
}

}  // namespace openefs::calls
