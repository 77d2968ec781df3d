// A call of gRPC whose operations end on the threads of a Poller (poller.h).
#pragma once

#include <atomic>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"

namespace grpc {
class CompletionQueue;
}  // namespace grpc

namespace openefs::calls {

// Made by `new`. It deletes itself when its last operation and all others have ended.
class PolledCall {
 public:
  // For the Poller: the operation with that tag has ended.
  static void Complete(void* tag, bool ok);

 protected:
  // One kind of operation, of which one at a time is under way. `then` must not block. With several
  // polling threads, those of two kinds may run at the same time.
  struct Operation {
    PolledCall* call;
    absl::AnyInvocable<void(bool ok)> then;
  };

  virtual ~PolledCall() = default;

  // The tag of an operation that begins now. Any thread.
  void* Tag(Operation& operation);
  // Begins an operation that usually ends within `begin`, which gets its tag. True: it has
  // succeeded so, which wakes no polling thread, and its `then` is not called. The last operation
  // must not begin meanwhile. After false, the call may have been deleted already.
  bool TryAtOnce(grpc::CompletionQueue* queue, Operation& operation,
                 absl::FunctionRef<void(void* tag)> begin);
  // The tag of the operation after which none begins.
  void* LastTag() { return Tag(last_); }
  // Within a `then`: an operation that has a tag, or the last one, will never begin.
  void GiveUpOperation() { --open_; }

  // On a polling thread, after all else, just before the call is deleted.
  virtual void OnDone() = 0;

 private:
  Operation last_{this, [this](bool) { --open_; }};
  std::atomic<int> open_ = 1;  // operations under way, and one more until the last one has ended
};

}  // namespace openefs::calls
