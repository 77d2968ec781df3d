#include "server/exports/client_identity.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <utility>

#include "common/log.h"
#include "common/log_gate.h"
#include "common/policy/arn.h"
#include "metadata/client/find_record.h"
#include "server/rpc/await.h"
#include "server/tls/client_certificate.h"

namespace openefs::nfs4 {
namespace {

using boost::asio::awaitable;

// People make an access key and mount with it in the next moment, before it is heard of here.
constexpr auto kNewKeyPatience = std::chrono::milliseconds(2 * metadata::RecordWatcher::kPollMs);

// Each TLS handshake with `iam` asks one question, so few threads keep up with them.
constexpr int kThreads = 2;
constexpr size_t kMaxQuestions = 4'096;

void LogUnchecked(const std::string& access_key, const absl::Status& status) {
  static auto* gate = new LogGate(SystemClock::Get());
  if (!gate->Pass()) return;
  Log(LogLevel::kWarning, "server.signature_not_checked",
      {{"access_key", access_key}, {"error", std::string(status.message())}});
}

// Empty: it may mount the file system that it has reached.
std::string FindFault(const absl::StatusOr<tls::ClientClaim>& claim, const std::string& reached) {
  if (!claim.ok()) return std::string(claim.status().message());
  // Without a file system it is some certificate that is none of EFS.
  if (claim->file_system.empty() || claim->file_system == reached) return "";
  return "the certificate is for " + claim->file_system + ", but the address leads to " + reached;
}

}  // namespace

ClientIdentifier::ClientIdentifier(metadata::Vault* vault, const metadata::RecordWatcher* records,
                                   const Clock* clock, std::shared_ptr<StopSignal> stop)
    : vault_(vault),
      records_(records),
      clock_(clock),
      stop_(std::move(stop)),
      workers_(kThreads, kMaxQuestions) {}

awaitable<bool> ClientIdentifier::Identify(const pb::EfsFileSystem& reached,
                                           const std::string& certificate, Arrival* arrival) {
  const absl::StatusOr<tls::ClientClaim> claim = ReadClaim(certificate);
  arrival->refused = FindFault(claim, reached.id());
  if (!arrival->refused.empty()) co_return true;
  co_return co_await TakeClaim(*claim, arrival);
}

awaitable<std::optional<std::string>> ClientIdentifier::IdentifyInTunnel(
    const std::string& certificate, Arrival* arrival) {
  const absl::StatusOr<tls::ClientClaim> claim =
      certificate.empty() ? tls::ClientClaim() : ReadClaim(certificate);
  if (!claim.ok()) {
    arrival->refused = std::string(claim.status().message());
  } else if (!claim->signed_request) {
    arrival->refused = "the tunnel port needs a certificate that is signed with an access key";
  } else if (!co_await TakeClaim(*claim, arrival)) {
    co_return std::nullopt;
  }
  if (!arrival->refused.empty()) co_return std::string();
  const std::string account(policy::AccountOf(arrival->principal));
  co_return efs_keys::FileSystem(account, claim->file_system);
}

absl::StatusOr<tls::ClientClaim> ClientIdentifier::ReadClaim(const std::string& certificate) const {
  return tls::ReadClientCertificate(certificate, metadata::RegionOf(*records_),
                                    clock_->WallMs() / 1000);
}

awaitable<bool> ClientIdentifier::TakeClaim(const tls::ClientClaim& claim, Arrival* arrival) {
  if (claim.signed_request) {
    const absl::StatusOr<pb::EfsAccessKey> key = co_await FindSigner(*claim.signed_request);
    if (absl::IsUnauthenticated(key.status()))
      arrival->refused = std::string(key.status().message());
    if (!key.ok()) co_return !arrival->refused.empty();
    arrival->access_key = key->id();
    arrival->principal = policy::PrincipalArn(key->account(), key->user(), key->role());
  }
  arrival->access_point = claim.access_point;
  co_return true;
}

awaitable<std::optional<pb::EfsAccessKey>> ClientIdentifier::FindAccessKey(std::string id) const {
  const std::string record = efs_keys::AccessKey(id);
  if (records_->Find(record).revision == 0) {
    boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor, kNewKeyPatience);
    co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  }
  co_return metadata::FindRecord<pb::EfsAccessKey>(*records_, record);
}

awaitable<absl::StatusOr<pb::EfsAccessKey>> ClientIdentifier::FindSigner(
    pb::SignedRequest request) {
  const std::string& id = request.access_key();
  const std::optional<pb::EfsAccessKey> key = co_await FindAccessKey(id);
  if (!key || key->disabled()) {
    co_return absl::UnauthenticatedError("there is no access key " + id + ", or it is disabled");
  }
  pb::VaultRequest question;
  *question.mutable_check_signature() = request;
  const auto reply = co_await rpc::Await<absl::StatusOr<pb::VaultReply>>([&](auto done) {
    WorkerPool::Job job = [this, question, done = std::move(done)](bool run) mutable {
      if (!run) return done(absl::ResourceExhaustedError("too many clients mount at once"));
      done(vault_->Ask(question, stop_));
    };
    if (!workers_.Submit(job)) job(false);
  });
  if (!reply.ok()) {
    LogUnchecked(id, reply.status());
    // A host whose configuration lacks the root key would never get an answer.
    const bool lasts = absl::IsFailedPrecondition(reply.status());
    co_return absl::Status(
        lasts ? absl::StatusCode::kUnauthenticated : absl::StatusCode::kUnavailable,
        reply.status().message());
  }
  if (reply->signature_holds()) co_return *key;
  co_return absl::UnauthenticatedError("the signature with access key " + id +
                                       " is wrong: another secret, another region than " +
                                       request.region() + ", or a stolen one");
}

}  // namespace openefs::nfs4
