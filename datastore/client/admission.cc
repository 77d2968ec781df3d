#include "datastore/client/admission.h"

#include <utility>

namespace openefs::datastore {

Admission::Verdict Admission::Enter(uint64_t bytes, absl::AnyInvocable<void()> go,
                                    const Requester& requester) {
  MutexLock lock(mu_);
  if (waiting_.empty() && Fits(bytes)) {
    inside_bytes_ += bytes;
    return Verdict::kGo;
  }
  if (max_waiting_bytes_ == 0 ||
      !waiting_.HasRoom(requester, waiting_bytes_ + bytes, max_waiting_bytes_))
    return Verdict::kRefused;
  waiting_bytes_ += bytes;
  waiting_.Push(requester, {bytes, std::move(go)}, bytes);
  waiting_metric_->Add(1);
  return Verdict::kWait;
}

// Who is let in may be done, and leave, within the call. So one thread at a time lets them in, in a
// loop, and not each the next one, ever deeper.
void Admission::Leave(uint64_t bytes) {
  {
    MutexLock lock(mu_);
    inside_bytes_ -= bytes;
    if (std::exchange(letting_in_, true)) return;
  }
  while (std::optional<Waiting> next = Next()) next->go();
}

std::optional<Admission::Waiting> Admission::Next() {
  MutexLock lock(mu_);
  letting_in_ = !waiting_.empty() && Fits(waiting_.front().bytes);
  if (!letting_in_) return std::nullopt;
  Waiting next = waiting_.Pop();
  inside_bytes_ += next.bytes;
  waiting_bytes_ -= next.bytes;
  waiting_metric_->Add(-1);
  return next;
}

}  // namespace openefs::datastore
