// A call that is made once at the end of a thread's turn (turn.h), however often it was asked for.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <thread>
#include <utility>

#include "common/turn.h"

namespace openefs {

// Any thread. Its owner may go before a turn ends, after Close.
class TurnEndCall final : public Deferred, public std::enable_shared_from_this<TurnEndCall> {
 public:
  explicit TurnEndCall(std::function<void()> call) : call_(std::move(call)) {}

  // False: the caller has to make the call itself, because it is in no turn or comes after Close.
  [[nodiscard]] bool Defer() { return !closed_ && Turn::Defer(shared_from_this()); }

  // Waits for calls that are being made, and drops those that are deferred. Not from the call.
  void Close() {
    closed_ = true;
    while (calls_ != 0) std::this_thread::yield();
  }

  void OnTurnEnd() override {
    ++calls_;
    if (!closed_) call_();
    --calls_;
  }

 private:
  const std::function<void()> call_;
  std::atomic<bool> closed_ = false;
  std::atomic<int> calls_ = 0;
};

}  // namespace openefs
