#include "common/calls/polled_call.h"

#include <grpc/grpc.h>
#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>

#include "common/tsan.h"

namespace openefs::calls {
namespace {

// Takes the end of an operation to a polling thread.
class LateEnd final : public PolledCall {
 public:
  static void Post(grpc::CompletionQueue* queue, void* tag, bool ok) {
    auto* const end = new LateEnd(tag, ok);
    end->alarm_.Set(queue, gpr_inf_past(GPR_CLOCK_MONOTONIC), end->LastTag());
  }

 private:
  LateEnd(void* tag, bool ok) : tag_(tag), ok_(ok) {}
  void OnDone() override { Complete(tag_, ok_); }

  void* const tag_;
  const bool ok_;
  grpc::Alarm alarm_;
};

}  // namespace

void* PolledCall::Tag(Operation& operation) {
  ++open_;
  TsanRelease(&kTsanNetwork);
  return &operation;
}

// gRPC keeps the first operation that ends on this thread out of the queue. That may be any other
// one whose work this thread has happened to do.
bool PolledCall::TryAtOnce(grpc::CompletionQueue* queue, Operation& operation,
                           absl::FunctionRef<void(void* tag)> begin) {
  grpc_completion_queue* const core_queue = queue->cq();
  void* const own = Tag(operation);
  grpc_completion_queue_thread_local_cache_init(core_queue);
  begin(own);
  void* tag = nullptr;
  int core_ok = 0;
  if (grpc_completion_queue_thread_local_cache_flush(core_queue, &tag, &core_ok) == 0) return false;
  const TsanHandOver hand_over;
  bool ok = core_ok != 0;
  if (!static_cast<grpc::internal::CompletionQueueTag*>(tag)->FinalizeResult(&tag, &ok))
    return false;
  if (tag != own || !ok) {
    LateEnd::Post(queue, tag, ok);
    return false;
  }
  --open_;
  return true;
}

void PolledCall::Complete(void* tag, bool ok) {
  const TsanHandOver hand_over;
  Operation& operation = *static_cast<Operation*>(tag);
  PolledCall* const call = operation.call;
  operation.then(ok);
  if (--call->open_ != 0) return;
  call->OnDone();
  delete call;
}

}  // namespace openefs::calls
