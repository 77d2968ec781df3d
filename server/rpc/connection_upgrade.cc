// A connection in clear text upgrades to TLS (RFC 9289).
//
// Linux connects again if the server closes without answering the probe. It fails system calls with
// EACCES if the probe is refused or the handshake breaks. So the certificate and room for the
// handshake are obtained before the answer.
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "common/metrics/metrics.h"
#include "common/tls/stream.h"
#include "server/rpc/connection.h"

namespace openefs::rpc {
namespace {

// RFC 9289 7.2. Linux's tlshd offers no protocol at all, so only a different one is refused.
constexpr char kRpcAlpnName[] = "sunrpc";

void CountProbe(const char* result) {
  metrics::GetCounter("openefs_rpc_tls_probes_total", "Requests to start TLS (RFC 9289), by answer",
                      {{"result", result}})
      .Add();
}

}  // namespace

// RFC 9289 4.1 forbids a probe inside TLS. One after a request is refused too: that request, its
// reply and the callbacks that it has set up must never count as protected.
bool Connection::MayUpgrade() const {
  return environment_.upgrades != nullptr && tls_ == nullptr && !ran_request_ && !of_balancer_;
}

boost::asio::awaitable<void> Connection::AnswerProbe(TlsProbe probe) {
  // RFC 9289 5.1.1: bytes between probe and handshake are discarded, and the connection dropped.
  if (assembler_.in_record()) co_return DropProbe(probe, "malformed");
  // Linux reports EIO if its probe times out on an open connection, so this wait has a limit too.
  handshake_began_ms_ = environment_.now_ms();
  TlsUpgrades::Context context = co_await environment_.upgrades->ContextFor(route_.address);
  handshake_began_ms_ = 0;
  if (absl::IsFailedPrecondition(context.status())) {
    CountProbe("refused");
    co_return Answer(EncodeDenied(probe.xid, CallFault::kTooWeak), {}, probe.record_bytes);
  }
  const bool has_room = ++environment_.upgrades_under_way <= environment_.limits.max_upgrades;
  if (!context.ok() || !has_room || draining_) {
    --environment_.upgrades_under_way;  // before the client sees the close and tries again
    co_return DropProbe(probe, "unavailable");
  }
  const absl::Cleanup leave = [this] { --environment_.upgrades_under_way; };
  CountProbe("accepted");
  upgrade_context_ = *std::move(context);
  upgrading_ = true;
  handshake_began_ms_ = environment_.now_ms();
  Answer(EncodeStartTls(probe.xid), {}, probe.record_bytes);
  co_await Upgrade();
}

void Connection::DropProbe(const TlsProbe& probe, const char* result) {
  CountProbe(result);
  EndRequest(probe.record_bytes);
  Close();
}

boost::asio::awaitable<void> Connection::Upgrade() {
  while (requests_ > 0 && !closed_) co_await WaitForRoom();  // the answer leaves in clear text
  const std::optional<bool> wants_tls = co_await WantsTls();
  if (closed_ || !wants_tls.value_or(false)) co_return Close();
  tls_ = std::make_unique<tls::Stream>(*upgrade_context_, socket_);
  tls_->Require(kRpcAlpnName);
  co_await Handshake();
  upgrading_ = false;
  if (draining_) co_return Close();
  drained_socket_ = false;  // TLS may have read the first request already

  // The program keeps nothing that it has decided for clear text.
  state_->End();
  state_ = environment_.program->Accept(route_.address, route_.client);
  if (state_ == nullptr) co_return Close();
  state_->upgraded = true;
  co_await Identify();
}

}  // namespace openefs::rpc
