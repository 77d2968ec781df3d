// Calls from the server to the client of a connection, and their replies.
#include <boost/asio/post.hpp>
#include <utility>

#include "server/rpc/connection.h"

namespace openefs::rpc {

void Connection::CallBack(Callback call, Done done) {
  boost::asio::post(socket_.get_executor(), [self = shared_from_this(), call = std::move(call),
                                             done = std::move(done)]() mutable {
    self->StartCallback(call, std::move(done));
  });
}

void Connection::StartCallback(const Callback& call, Done done) {
  if (draining_ || callbacks_.size() >= environment_.limits.max_callbacks) {
    return done(absl::UnavailableError("the client cannot be called"));
  }
  const auto deliver = [weak = weak_from_this(),
                        executor = socket_.get_executor()](const Buffer& reply) {
    boost::asio::post(executor, [weak, reply] {
      if (const auto self = weak.lock()) self->TakeReply(reply);
    });
  };
  const uint32_t xid = environment_.callback_routes->Add(state_->ClientName(), deliver);
  const std::string header =
      EncodeCall(xid, call.program, call.version, call.procedure, call.flavor, call.credentials);
  callbacks_[xid] = {std::move(done), environment_.now_ms()};
  Reply message;
  message.is_call = true;
  message.pieces.push_back(
      Buffer::FromString(WithRecordMark(header, call.arguments.size()) + call.arguments));
  Send(std::move(message));
}

// False: it is not readable, or nobody has asked.
bool Connection::TakeReply(const Buffer& record) {
  ReplyHeader reply;
  if (closed_ || !DecodeReply(record, &reply)) return false;
  const auto call = callbacks_.find(reply.xid);
  if (call == callbacks_.end()) {
    return environment_.callback_routes->Forward(reply.xid, state_->ClientName(), record);
  }
  environment_.callback_routes->Remove(reply.xid);
  Done done = std::move(call->second.done);
  callbacks_.erase(call);
  if (done == nullptr) return true;
  if (reply.success) {
    done(record.Slice(reply.results_at, record.size()));
  } else {
    done(absl::FailedPreconditionError("the client refuses the call"));
  }
  return true;
}

// No more replies will be read.
void Connection::EndCallbacks() {
  for (auto& [xid, call] : std::exchange(callbacks_, {})) {
    environment_.callback_routes->Remove(xid);
    if (call.done != nullptr) call.done(absl::UnavailableError("the connection is gone"));
  }
}

void Connection::DropSlowCallbacks(int64_t now_ms) {
  for (auto& [xid, call] : callbacks_) {
    if (call.done == nullptr || now_ms - call.began_ms < environment_.limits.callback_timeout_ms) {
      continue;
    }
    std::exchange(call.done, nullptr)(absl::DeadlineExceededError("the client does not answer"));
  }
}

}  // namespace openefs::rpc
