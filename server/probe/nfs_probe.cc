#include "server/probe/nfs_probe.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <string>

#include "server/probe/probe_requests.h"

namespace openefs::nfs4 {
namespace {

constexpr auto kProbeRetryPause = std::chrono::seconds(1);
// Probes are only tasks, so the rounds are empty.
constexpr int64_t kEmptyRoundMs = 3'600'000;

pb::NfsProbeReport::Outcome ProbeOutcomeOf(const absl::Status& status) {
  if (status.ok()) return pb::NfsProbeReport::PASSED;
  if (absl::IsResourceExhausted(status)) return pb::NfsProbeReport::NO_SPACE;
  return pb::NfsProbeReport::FAILED;
}

}  // namespace

NfsProbe::NfsProbe(Services* services, rpc::IoPool* io)
    : services_(services), rounds_(io->at(0), kEmptyRoundMs, [](Rounds&) {}) {}

void NfsProbe::Begin() {
  const int64_t now_ms = services_->clock().AwakeMs();
  {
    MutexLock lock(mu_);
    if (began_ms_.has_value()) return;
    began_ms_ = now_ms;
  }
  rounds_.Spawn(Run(now_ms));
}

pb::NfsProbeReport NfsProbe::Report() const {
  const Clock& clock = services_->clock();
  MutexLock lock(mu_);
  pb::NfsProbeReport report = last_;
  if (last_.outcome() != pb::NfsProbeReport::NONE) {
    report.set_age_ms(clock.MonotonicMs() - ended_ms_);
  }
  if (began_ms_.has_value()) {
    report.set_running_ms(std::max<int64_t>(1, clock.AwakeMs() - *began_ms_));
    report.set_waits_for_metadata(waits_for_metadata_);
  }
  return report;
}

boost::asio::awaitable<void> NfsProbe::Run(int64_t began_ms) {
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  while (!rounds_.stopping()) {
    const absl::Status status = co_await RunProbeRequests(*services_, waits_for_metadata_);
    if (!absl::IsUnavailable(status)) co_return End(status);
    if (services_->clock().AwakeMs() - began_ms >= kPatienceMs) {
      co_return End(absl::UnavailableError(waits_for_metadata_ ? "the metadata did not answer"
                                                               : "data nodes did not answer"));
    }
    if (rounds_.stopping()) break;
    timer.expires_after(kProbeRetryPause);
    co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  }
}

void NfsProbe::End(const absl::Status& status) {
  const Clock& clock = services_->clock();
  MutexLock lock(mu_);
  last_.set_outcome(ProbeOutcomeOf(status));
  last_.set_failure(std::string(status.message()));
  last_.set_took_ms(clock.AwakeMs() - *began_ms_);
  ended_ms_ = clock.MonotonicMs();
  began_ms_.reset();
}

}  // namespace openefs::nfs4
