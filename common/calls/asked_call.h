// The serving end of a call that comes by itself and is no frame of a stream: a unary call, or
// reflection. Includes gRPC: for .cc files of common/calls.
#pragma once

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/support/byte_buffer.h>

#include <functional>
#include <memory>
#include <string>

#include <atomic>
#include "common/calls/serving.h"
#include "common/calls/stream.h"

namespace openefs::calls {

// Answers the messages of one call, one after the other, until the client has no more: a unary call
// has one.
class AskedCall final : public grpc::ServerGenericBidiReactor,
                        public Answers,
                        public std::enable_shared_from_this<AskedCall> {
 public:
  // `handler` outlives the call, which ends with `done`. There is no way back to the client:
  // `origin` is a stream that is closed.
  AskedCall(const OriginHandler& handler, grpc::CallbackServerContext* context,
            std::shared_ptr<Stream> origin, std::function<void(AskedCall&)> done)
      : handler_(handler), origin_(std::move(origin)), done_(std::move(done)), context_(context) {}

  // From here until `done` the call keeps itself alive.
  void Begin();
  // Any thread. The call ends once its handler owes no answer.
  void Cancel();
  bool Owes() const { return owes_; }
  const PeerRights& rights() const { return origin_->rights(); }

 private:
  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnDone() override;
  void AnswerCall(uint64_t call_id, size_t request_bytes, absl::StatusOr<Message> result) override;

  const OriginHandler& handler_;
  const std::shared_ptr<Stream> origin_;
  const std::function<void(AskedCall&)> done_;
  std::shared_ptr<AskedCall> self_;  // gRPC's reference, until OnDone
  grpc::ByteBuffer request_;
  grpc::ByteBuffer reply_;
  std::atomic<bool> owes_{false};

  Mutex mu_;
  grpc::CallbackServerContext* context_ ABSL_GUARDED_BY(mu_);  // null after OnDone
};

}  // namespace openefs::calls
