// How a stream answers what the other end asks; the same at both ends.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "common/calls/channel.h"
#include "common/calls/frame.h"

namespace openefs::calls {

// The stream that answers go out on.
class Answers {
 public:
  virtual ~Answers() = default;
  virtual void AnswerCall(uint64_t call_id, const Footprint& request,
                          absl::StatusOr<Message> result) = 0;
};

Frame ReplyFrame(uint64_t call_id, absl::StatusOr<Message> result);

// The one answer a handler owes. Moved around by it; destroyed unused, it says so to the caller.
class Reply {
 public:
  Reply(std::shared_ptr<Answers> stream, uint64_t call_id, const Footprint& request)
      : stream_(std::move(stream)), call_id_(call_id), request_(request) {}
  Reply(Reply&& other) noexcept = default;
  ~Reply();
  void operator()(absl::StatusOr<Message> result);

 private:
  std::shared_ptr<Answers> stream_;
  uint64_t call_id_;
  Footprint request_;
};

}  // namespace openefs::calls
