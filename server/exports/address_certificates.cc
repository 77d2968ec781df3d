#include "server/exports/address_certificates.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <utility>

#include "common/log.h"
#include "metadata/secrets/server_certificate.h"
#include "server/rpc/await.h"

namespace openefs::nfs4 {
namespace {

using metadata::ServerCertificate;

// With one thread, the connections of one mount wait for one certificate.
constexpr int kIssuingThreads = 1;
// Clients beyond it connect again.
constexpr size_t kMaxWaitingProbes = 4'096;

// An older certificate is not shown while it is renewed: a client's clock may be ahead.
constexpr int64_t kMaxCertificateAgeMs = tls::kServerCertificateSeconds * 1'000 / 2;

}  // namespace

AddressCertificates::AddressCertificates(Options options, metadata::Vault* vault,
                                         const Clock* clock, std::shared_ptr<StopSignal> stop)
    : options_(std::move(options)),
      vault_(vault),
      clock_(clock),
      stop_(std::move(stop)),
      log_gate_(clock),
      worker_(kIssuingThreads, kMaxWaitingProbes) {}

boost::asio::awaitable<rpc::TlsUpgrades::Context> AddressCertificates::ContextFor(
    std::string address) {
  if (auto known = Find(address)) co_return known;
  const Context context = co_await rpc::Await<Context>([&](auto done) {
    WorkerPool::Job job = [this, address, done = std::move(done)](bool run) mutable {
      if (!run) return done(absl::ResourceExhaustedError("too many clients mount at once"));
      done(Obtain(address));
    };
    if (!worker_.Submit(job)) job(false);
  });
  if (!context.ok()) LogFailure("server.tls_probe_failed", address, context.status());
  co_return context;
}

std::shared_ptr<tls::ServerContext> AddressCertificates::Find(const std::string& address) {
  if (options_.given != nullptr) return {std::shared_ptr<void>(), options_.given()};  // not owned
  const std::vector<std::string> names = options_.names_of(address);
  const int64_t now_ms = clock_->WallMs();
  MutexLock lock(mu_);
  const auto found = certificates_.find(address);
  if (found == certificates_.end() || found->second.names != names) return nullptr;
  Certificate& certificate = found->second;
  const int64_t age_ms = std::abs(now_ms - certificate.issued_ms);
  if (age_ms >= kMaxCertificateAgeMs) return nullptr;
  if (age_ms >= ServerCertificate::kRenewMs &&
      std::abs(now_ms - certificate.renewal_ms) >= ServerCertificate::kRetryMs) {
    WorkerPool::Job renew = [this, address](bool /*run*/) {
      const Context renewed = Issue(address);
      if (!renewed.ok()) LogFailure("server.tls_not_renewed", address, renewed.status());
    };
    if (worker_.Submit(renew)) certificate.renewal_ms = now_ms;
  }
  return certificate.context;
}

rpc::TlsUpgrades::Context AddressCertificates::Obtain(const std::string& address) {
  if (auto known = Find(address)) return known;
  if (options_.given == nullptr) return Issue(address);
  return absl::UnavailableError("the files in tls_certificate and tls_key cannot be used");
}

rpc::TlsUpgrades::Context AddressCertificates::Issue(const std::string& address) {
  metadata::CertificateSource source;
  source.names = options_.names_of(address);
  source.use = tls::ServerUse::kRpcOnly;
  auto made = metadata::MakeServerContext(source, *vault_, stop_);
  // Whatever the cause, clients that are mounted must wait rather than fail.
  if (!made.ok()) return absl::UnavailableError(made.status().message());
  const std::shared_ptr<tls::ServerContext> context = *std::move(made);
  MutexLock lock(mu_);
  if (!certificates_.contains(address) && certificates_.size() >= options_.max_certificates) {
    certificates_.erase(std::ranges::min_element(
        certificates_, {}, [](const auto& entry) { return entry.second.issued_ms; }));
  }
  certificates_[address] = {std::move(source.names), context, clock_->WallMs()};
  return context;
}

void AddressCertificates::LogFailure(const char* event, const std::string& address,
                                     const absl::Status& status) {
  const std::optional<uint64_t> left_out = log_gate_.Pass();
  if (!left_out || stop_->Stopped()) return;
  Log(LogLevel::kWarning, event,
      {{"address", address}, {"status", status.ToString()}, {"left_out", *left_out}});
}

}  // namespace openefs::nfs4
