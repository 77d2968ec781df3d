#include "common/calls/probed_link.h"

#include <string>

#include "common/random.h"

namespace openefs::calls {
namespace {

// A slow probe has not failed. A lost one breaks its connection long before, by a keepalive.
constexpr int64_t kLinkProbeTimeoutMs = 30'000;
// Refresh probes this often, and the proof lasts for three such periods.
constexpr int64_t kLinkRefreshMs = 2'000;
constexpr int64_t kLinkFreshMs = 3 * kLinkRefreshMs;
// A channel needs less to connect again.
constexpr int64_t kLinkReconnectMs = 2'500;

// Random, so that no tunnel compresses it.
const Buffer& LinkProbeBytes() {
  static const auto* const kBytes =
      new Buffer(Buffer::FromString(SystemRandom::Get()->Bytes(kLinkProbeBytes)));
  return *kBytes;
}

}  // namespace

void ProbedLink::Redirect(const std::string& address, Connect connect) {
  MutexLock lock(mu_);
  connect_ = std::move(connect);
  channel_->Redirect(address);
  if (prober_ != nullptr) prober_->Redirect(address);
}

void ProbedLink::Tend() {
  std::shared_ptr<Channel> idle;  // closed after the lock
  MutexLock lock(mu_);
  const bool is_up = channel_->IsUp();
  const uint64_t lost = channel_->LostConnections();
  if (std::exchange(lost_connections_, lost) != lost || !is_up) Distrust();
  if (is_up && in_doubt_since_ms_.has_value()) {
    connected_ms_ = clock_->AwakeMs();
    Probe();
  } else if (!probing_ && !IsWithin(passed_ms_, kLinkFreshMs)) {
    idle.swap(prober_);
  }
}

void ProbedLink::Refresh() {
  MutexLock lock(mu_);
  if (channel_->IsUp() && !IsWithin(passed_ms_, kLinkRefreshMs)) Probe();
}

bool ProbedLink::IsUsable() const {
  MutexLock lock(mu_);
  return trusted_ && channel_->IsUp() && channel_->LostConnections() == lost_connections_;
}

bool ProbedLink::IsFresh() const {
  if (!IsUsable()) return false;
  MutexLock lock(mu_);
  return IsWithin(passed_ms_, kLinkFreshMs);
}

bool ProbedLink::DropsLargePackets() const {
  MutexLock lock(mu_);
  return in_doubt_since_ms_.has_value() && IsWithin(connected_ms_, kLinkReconnectMs);
}

std::optional<LinkFault> ProbedLink::Fault() const {
  if (IsFresh()) return std::nullopt;
  {
    MutexLock lock(mu_);
    if (!in_doubt_since_ms_.has_value() || IsWithin(in_doubt_since_ms_, kLinkFaultAfterMs)) {
      return std::nullopt;
    }
  }
  return DropsLargePackets() ? LinkFault::kDropsLargePackets : LinkFault::kNoConnection;
}

void ProbedLink::Probe() {
  if (std::exchange(probing_, true)) return;
  if (!in_doubt_since_ms_.has_value()) in_doubt_since_ms_ = clock_->AwakeMs();
  if (prober_ == nullptr) prober_ = connect_();
  prober_->Call(Method::kLinkProbe, {"", {LinkProbeBytes()}}, kLinkProbeTimeoutMs,
                [this, was_trusted = trusted_](const absl::StatusOr<Message>& reply) {
                  OnProbed(reply.status(), was_trusted);
                });
}

void ProbedLink::OnProbed(const absl::Status& status, bool was_trusted) {
  MutexLock lock(mu_);
  probing_ = false;
  if (!status.ok()) {
    if (WasNotSent(status)) return;
    held_down_ = held_down_ || !was_trusted;
    return Distrust();
  }
  passed_ms_ = clock_->AwakeMs();
  if (!passing_since_ms_.has_value()) passing_since_ms_ = passed_ms_;
  if (held_down_ && IsWithin(passing_since_ms_, kLinkHoldDownMs)) return;
  trusted_ = true;
  held_down_ = false;
  in_doubt_since_ms_.reset();
  connected_ms_.reset();
}

void ProbedLink::Distrust() {
  trusted_ = false;
  passing_since_ms_.reset();
  if (!in_doubt_since_ms_.has_value()) in_doubt_since_ms_ = clock_->AwakeMs();
}

bool ProbedLink::IsWithin(const std::optional<int64_t>& then_ms, int64_t span_ms) const {
  return then_ms.has_value() && clock_->AwakeMs() - *then_ms < span_ms;
}

}  // namespace openefs::calls
