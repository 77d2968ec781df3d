#include "common/calls/poller.h"

#include <algorithm>
#include <atomic>
#include <cstdlib>

#include "absl/strings/numbers.h"
#include "common/calls/grpc_options.h"
#include "common/calls/polled_call.h"
#include "common/resource_limits.h"
#include "common/thread_name.h"
#include "common/thread_priority.h"

namespace openefs::calls {
namespace {

// One thread of a process waits for the network, and passes that duty on at every event if another
// thread is free. On two processors a second thread doubles the processor time of a call (decision
// 0038). So further threads come only where one could not encrypt all that the others have to send.
constexpr unsigned kProcessorsPerThread = 4;
constexpr unsigned kMaxThreads = 16;

unsigned ThreadsOr(unsigned usual) {
  const char* const wanted = std::getenv("OPENEFS_POLLING_THREADS");
  unsigned threads = 0;
  if (wanted == nullptr || !absl::SimpleAtoi(wanted, &threads)) threads = usual;
  return std::clamp(threads, 1u, kMaxThreads);
}

const std::shared_ptr<Poller>& ProcessPoller() {
  static const auto* const poller = new std::shared_ptr(
      std::make_shared<Poller>(ThreadsOr(UsableProcessors() / kProcessorsPerThread)));
  return *poller;
}

}  // namespace

Poller& Poller::OfProcess() { return *ProcessPoller(); }

std::shared_ptr<Poller> Poller::ForNewServer() {
  static std::atomic<bool> is_taken = false;
  return is_taken.exchange(true) ? std::make_shared<Poller>(ThreadsOr(1)) : ProcessPoller();
}

Poller::Poller(unsigned threads) {
  ConfigureServer(builder_);
  queue_ = builder_.AddCompletionQueue();
  for (unsigned i = 0; i < threads; ++i) threads_.emplace_back([this] { Poll(); });
}

Poller::~Poller() {
  queue_->Shutdown();
  for (std::thread& thread : threads_) thread.join();
}

void Poller::Poll() {
  NameThread("poller");
  RunPromptly();
  void* tag = nullptr;
  bool ok = false;
  while (queue_->Next(&tag, &ok)) PolledCall::Complete(tag, ok);
}

}  // namespace openefs::calls
