#include "control/web/http/link.h"

#include <map>

#include "absl/strings/cord.h"
#include "common/return_if_error.h"

namespace openefs::control {
namespace {

constexpr char kLinkBusyPayload[] = "openefs/link-busy";
// A waiting request looks so often whether it shall give up.
constexpr int64_t kLookMs = 100;
// Beyond so many, unused links are forgotten. A cluster has a few servers.
constexpr size_t kRememberedLinks = 64;

}  // namespace

bool IsLinkBusy(const absl::Status& status) {
  return status.GetPayload(kLinkBusyPayload).has_value();
}

std::shared_ptr<Link> Link::Named(const std::string& name, LinkLimits limits) {
  static auto& mu = *new Mutex;
  static auto& links = *new std::map<std::string, std::shared_ptr<Link>>;
  MutexLock lock(mu);
  if (links.size() > kRememberedLinks)
    std::erase_if(links, [](const auto& each) { return each.second.use_count() == 1; });
  std::shared_ptr<Link>& link = links[name];
  if (link == nullptr) link = std::make_shared<Link>(limits);
  return link;
}

absl::StatusOr<std::unique_ptr<Link::Turn>> Link::Begin(uint64_t bytes, int64_t wait_ms,
                                                        const StopSignal& signal) {
  MutexLock lock(mu_);
  if (bytes > 0) OPENEFS_RETURN_IF_ERROR(AwaitRoom(wait_ms, signal));
  auto turn = std::make_unique<Turn>(this, window_.Begin(bytes));
  WakeFirst();
  return turn;
}

absl::Status Link::AwaitRoom(int64_t wait_ms, const StopSignal& signal) {
  const int64_t began_ms = clock_.MonotonicMs();
  const uint64_t timeouts = timeouts_;
  const auto own = waiting_.emplace(waiting_.end());
  absl::Status status;
  while (status.ok() && (own != waiting_.begin() || !window_.HasRoom(clock_.MonotonicMs()))) {
    own->WaitForMs(mu_, kLookMs);
    if (signal.Stopped()) {
      status = absl::CancelledError("stopping");
    } else if (timeouts_ != timeouts) {
      status = absl::UnavailableError("the requests before this one have timed out");
    } else if (clock_.MonotonicMs() - began_ms > wait_ms) {
      status = absl::UnavailableError("too many requests wait for a slow link");
      status.SetPayload(kLinkBusyPayload, absl::Cord());
    }
  }
  waiting_.erase(own);
  return status;
}

void Link::WakeFirst() {
  if (!waiting_.empty() && window_.HasRoom(clock_.MonotonicMs())) waiting_.front().Signal();
}

uint64_t Link::WindowBytes() const {
  MutexLock lock(mu_);
  return window_.Bytes(clock_.MonotonicMs());
}

void Link::Turn::NoteMoved(uint64_t bytes) {
  if (bytes == 0 || request_.bytes == 0) return;
  MutexLock lock(link_.mu_);
  link_.window_.NoteMoved(bytes, link_.clock_.MonotonicMs());
  link_.WakeFirst();
}

Link::Turn::~Turn() {
  MutexLock lock(link_.mu_);
  link_.window_.End(request_, met_congestion_);
  if (has_timed_out_) ++link_.timeouts_;
  link_.WakeFirst();
}

}  // namespace openefs::control
