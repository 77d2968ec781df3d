#include "metadata/service/ready_reads.h"

#include <map>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "metadata/service/request_check.h"
#include "metadata/service/service_metrics.h"

namespace openefs::metadata {

ReadyReads::Read ReadyReads::MakeRead(SharedRequest request, SegmentCallback done) const {
  auto response = std::make_unique<pb::SegmentResponse>();
  Fiber fiber([this, asked = request.get(), answer = response.get()] { serve_(*asked, answer); });
  return {std::move(request), std::move(done), std::move(response), std::move(fiber)};
}

void ReadyReads::Begin(SharedRequest request, SegmentCallback done) {
  Read read = MakeRead(std::move(request), std::move(done));
  if (Start(read)) return;
  std::vector<Read> left;
  left.push_back(std::move(read));
  Submit(std::move(left));
}

void ReadyReads::Add(SharedRequest request, SegmentCallback done) {
  Read read = MakeRead(std::move(request), std::move(done));
  {
    MutexLock lock(mu_);
    waiting_.push_back(std::move(read));
  }
  if (!Turn::Defer(shared_from_this())) Submit(Take());
}

std::vector<ReadyReads::Read> ReadyReads::Take() {
  MutexLock lock(mu_);
  return std::exchange(waiting_, {});
}

bool ReadyReads::Start(Read& read) {
  // Steps need stacks more: one that gets none is overtaken, and runs twice.
  constexpr size_t kStacksForSteps = Fiber::kMaxStacks / 4;
  if (!MayBeShortRead(*read.request) || !read.fiber.Start(kStacksForSteps)) return false;
  read.done(std::move(read.response));
  return true;
}

void ReadyReads::OnTurnEnd() {
  ++ending_turns_;
  const absl::Cleanup ended = [this] { --ending_turns_; };
  std::vector<Read> reads = Take();
  std::vector<Read> left;
  for (Read& read : reads) {
    if (reads.size() > kReadsAtOnce || !Start(read)) left.push_back(std::move(read));
  }
  Submit(std::move(left));
}

void ReadyReads::Drain() {
  Submit(Take());
  while (ending_turns_ != 0) std::this_thread::yield();
}

// A client's reads go together, so that clients take turns at the workers.
void ReadyReads::Submit(std::vector<Read> reads) {
  std::map<Requester, std::vector<Read>> shares;
  for (Read& read : reads) {
    const Requester requester = RequesterOf(*read.request);
    std::vector<Read>& share = shares[requester];
    if (share.size() == kReadsPerJob) SubmitShare(requester, std::exchange(share, {}));
    share.push_back(std::move(read));
  }
  for (auto& [requester, share] : shares) SubmitShare(requester, std::move(share));
}

void ReadyReads::SubmitShare(const Requester& requester, std::vector<Read> share) {
  WorkerPool::Job job = [self = shared_from_this(), share = std::move(share)](bool run) mutable {
    const Turn turn;
    for (Read& read : share) {
      if (!run) {
        CountRefused("workers");
        read.done(absl::UnavailableError("too many reads are waiting"));
      } else {
        read.fiber.Finish();
        read.done(std::move(read.response));
      }
    }
  };
  if (!workers_->Submit(job, requester)) job(false);
}

}  // namespace openefs::metadata
