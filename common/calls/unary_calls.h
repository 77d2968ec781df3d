// The unary calls that a channel makes beside its stream. Includes gRPC: for .cc files of
// common/calls.
#pragma once

#include <grpcpp/generic/generic_stub.h>
#include <cstdint>
#include <memory>
#include <set>
#include "common/calls/pending_calls.h"
#include "common/mutex.h"

namespace openefs::calls {

// Any thread. Held by a shared_ptr.
class UnaryCalls : public std::enable_shared_from_this<UnaryCalls> {
 public:
  explicit UnaryCalls(std::shared_ptr<PendingCalls> pending) : pending_(std::move(pending)) {}

  // Sends a request that has no payload. Its reply goes to `pending`, never within this call.
  void Start(grpc::GenericStub& stub, Frame request, int64_t timeout_ms);
  void CancelAll();

 private:
  struct Call;

  void OnEnded(Call& call);

  const std::shared_ptr<PendingCalls> pending_;

  Mutex mu_;
  std::set<Call*> under_way_ ABSL_GUARDED_BY(mu_);
};

}  // namespace openefs::calls
