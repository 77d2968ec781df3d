#include "metadata/service/ready_reads.h"

#include <map>
#include <utility>

#include "metadata/service/request_check.h"
#include "metadata/service/service_metrics.h"

namespace openefs::metadata {

void ReadyReads::Add(Read read) {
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

bool ReadyReads::TryFromMemory(Read& read) const {
  if (std::exchange(read.missed, true)) return false;
  std::unique_ptr<pb::SegmentResponse> response = at_once_(*read.request);
  if (response == nullptr) return false;
  read.done(std::move(response));
  return true;
}

void ReadyReads::OnTurnEnd() {
  std::vector<Read> reads = Take();
  std::vector<Read> left;
  for (Read& read : reads) {
    if (reads.size() > kReadsAtOnce || !TryFromMemory(read)) left.push_back(std::move(read));
  }
  Submit(std::move(left));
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
      } else if (!self->TryFromMemory(read)) {
        read.done(self->on_worker_(*read.request));
      }
    }
  };
  if (!workers_->Submit(job, requester)) job(false);
}

}  // namespace openefs::metadata
