// Calls that come by themselves, not over the stream between two roles: what a person asks with
// grpcurl, or a program that is no part of the cluster. Includes gRPC: for .cc files of
// common/calls.
#pragma once

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/support/byte_buffer.h>

#include <functional>
#include <memory>
#include <string>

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
  static grpc::ServerGenericBidiReactor* Begin(const OriginHandler& handler,
                                               std::shared_ptr<Stream> origin,
                                               std::function<void()> done);

 private:
  AskedCall(const OriginHandler& handler, std::shared_ptr<Stream> origin,
            std::function<void()> done)
      : handler_(handler), origin_(std::move(origin)), done_(std::move(done)) {}

  void OnReadDone(bool ok) override;
  void OnWriteDone(bool ok) override;
  void OnDone() override;
  void AnswerCall(uint64_t call_id, size_t request_bytes, absl::StatusOr<Message> result) override;

  const OriginHandler& handler_;
  const std::shared_ptr<Stream> origin_;
  const std::function<void()> done_;
  std::shared_ptr<AskedCall> self_;  // gRPC's reference, until OnDone
  grpc::ByteBuffer request_;
  grpc::ByteBuffer reply_;
};

}  // namespace openefs::calls
