#include "common/calls/security.h"

#include <grpcpp/security/auth_context.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_certificate_verifier.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <grpcpp/server_context.h>

#include <cstdlib>
#include <mutex>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/calls/file_in_memory.h"
#include "common/calls/grpc_status.h"
#include "common/calls/lasting_watch.h"
#include "common/calls/revocation_list.h"
#include "common/check.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/log.h"
#include "common/metrics/metrics.h"
#include "common/periodic_worker.h"
#include "common/tls/authority.h"
#include "common/tls/pem.h"
#include "common/tls/trust.h"

namespace openefs::calls {
namespace {

using tls::PeerEnd;

// How often files are looked at. gRPC counts in seconds.
constexpr int kRefreshSeconds = 1;
// A role renews its certificate long before. Somebody has to see to one that ends this soon.
constexpr int64_t kWarnSeconds = int64_t{21} * 24 * 3600;
constexpr int64_t kWarnAgainMs = int64_t{24} * 3600 * 1000;

// Under which servers and channels know what the provider of this process gives. With one name for
// both, gRPC 1.51 tells a server nothing of new certificates once there is a channel.
constexpr char kOwnName[] = "own";
constexpr char kAuthorityName[] = "authority";

// Of the certificates that a caller shows, as PEM: ten large ones. Anybody can have them parsed.
constexpr size_t kMaxChainBytes = 32 << 10;

int64_t NowSeconds() { return SystemClock::Get()->WallMs() / 1000; }

// gRPC 1.51 has no public way to ask for TLS 1.3 alone, but one to choose the ciphers of TLS 1.2.
// The one chosen needs a key that both ends have shared before, which gRPC never has, so no
// handshake of that version succeeds. The ciphers of TLS 1.3 have a list of their own.
void RefuseOldTls() {
  static std::once_flag once;
  std::call_once(
      once, [] { ::setenv("GRPC_SSL_CIPHER_SUITES", "PSK-AES256-GCM-SHA384", /*replace=*/1); });
}

// Decides who a peer is by the certificates it has shown.
class Judge {
 public:
  virtual ~Judge() = default;
  // UNAUTHENTICATED, in words that can follow "the peer's".
  virtual absl::StatusOr<tls::Identity> Check(const std::string& chain, PeerEnd end) const = 0;
};

// For members of a cluster: others have a certificate of its authority and name the same cluster.
class MemberJudge final : public Judge {
 public:
  MemberJudge(tls::Trust trust, std::string cluster_id, const Clock* clock)
      : cluster_id_(std::move(cluster_id)), clock_(clock), trust_(std::move(trust)) {}

  void Set(tls::Trust trust) {
    MutexLock lock(mu_);
    trust_ = std::move(trust);
  }
  absl::StatusOr<tls::Identity> Check(const std::string& chain, PeerEnd end) const override {
    absl::StatusOr<tls::Identity> identity = Current().Check(chain, end, clock_->WallMs() / 1000);
    if (!identity.ok()) return identity;
    if (identity->cluster_id != cluster_id_)
      return absl::UnauthenticatedError("certificate belongs to another cluster");
    if (!revocations_.Contains({identity->role, identity->node_id})) return identity;
    return MarkRevoked(absl::UnauthenticatedError(
        absl::StrCat("certificate is revoked (", tls::Describe(*identity), ")")));
  }
  RevocationList& revocations() { return revocations_; }
  absl::StatusOr<std::string> CheckToken(const std::string& chain) const {
    return Current().CheckToken(chain, clock_->WallMs() / 1000);
  }
  absl::Status CheckHandshake(const std::string& chain) const {
    if (chain.empty()) return absl::UnauthenticatedError("certificate is missing");
    if (chain.size() > kMaxChainBytes)
      return absl::UnauthenticatedError("certificates are too long");
    return Current().CheckHandshake(chain, clock_->WallMs() / 1000);
  }

 private:
  tls::Trust Current() const {
    MutexLock lock(mu_);
    return trust_;
  }

  const std::string cluster_id_;
  const Clock* const clock_;
  RevocationList revocations_;
  mutable Mutex mu_;
  tls::Trust trust_ ABSL_GUARDED_BY(mu_);
};

class FingerprintJudge final : public Judge {
 public:
  explicit FingerprintJudge(std::string fingerprint) : fingerprint_(std::move(fingerprint)) {}
  absl::StatusOr<tls::Identity> Check(const std::string& chain, PeerEnd end) const override {
    const absl::StatusOr<std::string> authority = tls::AuthorityIn(chain, fingerprint_);
    if (!authority.ok()) return authority.status();
    const absl::StatusOr<tls::Trust> trust = tls::Trust::In(*authority);
    if (!trust.ok()) return trust.status();
    // The fingerprint is proof enough, and a new host may have a wrong clock: so the certificate is
    // judged at a time when it is good.
    return trust->Check(chain, end, tls::EndOf(chain).value_or(0) - 1);
  }

 private:
  const std::string fingerprint_;
};

std::string Joined(const std::vector<grpc::string_ref>& texts) {
  std::string joined;
  for (const grpc::string_ref& text : texts) joined.append(text.data(), text.size());
  return joined;
}

// What gRPC asks after the handshake with a server.
class ServerCheck final : public grpc::experimental::ExternalCertificateVerifier {
 public:
  ServerCheck(std::shared_ptr<const Judge> judge, std::string address, Role role, NodeId node,
              std::function<void()> on_met, std::function<void()> on_other)
      : judge_(std::move(judge)),
        address_(std::move(address)),
        role_(role),
        node_(node),
        on_met_(std::move(on_met)),
        on_other_(std::move(on_other)) {}

  bool Verify(grpc::experimental::TlsCustomVerificationCheckRequest* request,
              std::function<void(grpc::Status)>, grpc::Status* result) override {
    const std::string why = Refuse(Joined({request->peer_cert(), request->peer_cert_full_chain()}));
    *result = why.empty() ? grpc::Status::OK : grpc::Status(grpc::UNAUTHENTICATED, why);
    if (!why.empty()) ReportWrongPeer(address_, why);
    if (why.empty() && on_met_) on_met_();
    return true;  // this was all
  }
  void Cancel(grpc::experimental::TlsCustomVerificationCheckRequest*) override {}

 private:
  // Empty: it is who it must be.
  std::string Refuse(const std::string& chain) const {
    const absl::StatusOr<tls::Identity> identity = judge_->Check(chain, PeerEnd::kServer);
    if (!identity.ok()) return absl::StrCat("the server's ", identity.status().message());
    if (identity->role == role_ && (node_ == 0 || identity->node_id == node_)) return "";
    if (on_other_) on_other_();
    const tls::Identity expected{.az = "any zone", .role = role_, .node_id = node_};
    return absl::StrCat("there is ", tls::Describe(*identity), ", not ", tls::Describe(expected));
  }

  const std::shared_ptr<const Judge> judge_;
  const std::string address_;
  const Role role_;
  const NodeId node_;
  const std::function<void()> on_met_;
  const std::function<void()> on_other_;
};

// What gRPC asks after the handshake with a client, before it reads a byte of HTTP/2.
class ClientCheck final : public grpc::experimental::ExternalCertificateVerifier {
 public:
  explicit ClientCheck(std::shared_ptr<const MemberJudge> judge) : judge_(std::move(judge)) {}

  bool Verify(grpc::experimental::TlsCustomVerificationCheckRequest* request,
              std::function<void(grpc::Status)>, grpc::Status* result) override {
    const absl::Status known =
        judge_->CheckHandshake(Joined({request->peer_cert(), request->peer_cert_full_chain()}));
    const std::string why(known.message());
    *result = known.ok() ? grpc::Status::OK : grpc::Status(grpc::UNAUTHENTICATED, why);
    if (!known.ok()) ReportStranger(why);
    return true;  // this was all
  }
  void Cancel(grpc::experimental::TlsCustomVerificationCheckRequest*) override {}

 private:
  const std::shared_ptr<const MemberJudge> judge_;
};

std::shared_ptr<grpc::ChannelCredentials> MakeChannelCredentials(
    std::shared_ptr<grpc::experimental::CertificateProviderInterface> provider, bool shows_own,
    std::shared_ptr<const Judge> judge, const std::string& address, Role role, NodeId node,
    std::function<void()> on_met, std::function<void()> on_other) {
  grpc::experimental::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(std::move(provider));
  options.watch_root_certs();  // which gRPC wants, though the judge decides
  options.set_root_cert_name(kAuthorityName);
  if (shows_own) options.watch_identity_key_cert_pairs();
  if (shows_own) options.set_identity_cert_name(kOwnName);
  // OpenSSL checks that the server has the key of its certificate, the judge does the rest: so the
  // reason for a refusal is known.
  options.set_verify_server_certs(false);
  options.set_check_call_host(false);
  options.set_certificate_verifier(
      grpc::experimental::ExternalCertificateVerifier::Create<ServerCheck>(
          std::move(judge), address, role, node, std::move(on_met), std::move(on_other)));
  return grpc::experimental::TlsCredentials(options);
}

// What the files hold, when they fit together.
struct Loaded {
  tls::Trust trust;
  tls::Identity self;
  int64_t end_s = 0;
  std::string credential;  // PEM: the key, then the certificate
};

absl::Status Unusable(const std::string& file, absl::string_view why) {
  return absl::FailedPreconditionError(absl::StrCat(file, ": ", why));
}

absl::StatusOr<Loaded> LoadFiles(const SecurityFiles& files) {
  const absl::StatusOr<std::string> authority = ReadSmallFile(files.authority);
  if (!authority.ok()) return Unusable(files.authority, authority.status().message());
  const absl::StatusOr<std::string> certificate = ReadSmallFile(files.certificate);
  if (!certificate.ok()) return Unusable(files.certificate, certificate.status().message());
  const absl::StatusOr<std::string> key = ReadSmallFile(files.key);
  if (!key.ok()) return Unusable(files.key, key.status().message());
  absl::StatusOr<tls::Trust> trust = tls::Trust::In(*authority);
  if (!trust.ok()) return Unusable(files.authority, trust.status().message());
  const auto chain = tls::ReadCertificates(*certificate);
  if (chain.empty()) return Unusable(files.certificate, "holds no certificate (PEM)");
  const tls::KeyPtr own_key = tls::ReadKey(*key);
  if (own_key == nullptr) return Unusable(files.key, "holds no private key (PEM)");
  if (X509_check_private_key(chain.front().get(), own_key.get()) != 1) {
    tls::TakeError();
    return Unusable(files.certificate, absl::StrCat("is not for the key in ", files.key));
  }
  const absl::StatusOr<tls::Identity> self =
      trust->Check(*certificate, PeerEnd::kClient, NowSeconds());
  if (!self.ok()) return Unusable(files.certificate, absl::StrCat("the ", self.status().message()));
  std::string credential = tls::WriteKey(own_key.get());
  for (const auto& shown : chain) credential += tls::WriteCertificate(shown.get());
  return Loaded{*std::move(trust), *self, tls::EndOf(*certificate).value_or(0),
                std::move(credential)};
}

std::vector<std::string> TextsOf(const SecurityFiles& files) {
  return {ReadSmallFile(files.authority).value_or(""),
          ReadSmallFile(files.certificate).value_or(""), ReadSmallFile(files.key).value_or("")};
}

class MemberSecurity final : public Security {
 public:
  MemberSecurity(SecurityFiles files, Loaded loaded, const Clock* clock)
      : files_(std::move(files)),
        self_(loaded.self),
        judge_(std::make_shared<MemberJudge>(std::move(loaded.trust), self_.cluster_id, clock)),
        credential_(std::move(loaded.credential)),
        in_use_(credential_),
        provider_(std::make_shared<grpc::experimental::FileWatcherCertificateProvider>(
            in_use_.path(), in_use_.path(), in_use_.path(), kRefreshSeconds)),
        watch_(WatchingAll()) {
    Tell(loaded.end_s);
    follower_.StartEvery("cert-reload", kRefreshSeconds * 1000, [this] { Follow(); });
  }

  const tls::Identity& self() const override { return self_; }
  RevocationList& revocations() const override { return judge_->revocations(); }

  std::shared_ptr<grpc::ServerCredentials> ForServer() const override {
    grpc::experimental::TlsServerCredentialsOptions options = WatchingOwn();
    options.set_cert_request_type(GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_BUT_DONT_VERIFY);
    options.set_certificate_verifier(
        grpc::experimental::ExternalCertificateVerifier::Create<ClientCheck>(judge_));
    return grpc::experimental::TlsServerCredentials(options);
  }

  PeerRights RightsOf(const grpc::ServerContextBase& stream) const override {
    const auto context = stream.auth_context();
    const std::string chain =
        Joined(context->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME)) +
        Joined(context->FindPropertyValues(GRPC_X509_PEM_CERT_CHAIN_PROPERTY_NAME));
    const absl::StatusOr<tls::Identity> identity = judge_->Check(chain, PeerEnd::kClient);
    if (identity.ok()) return {stream.peer(), *identity};
    const absl::StatusOr<std::string> token_id = judge_->CheckToken(chain);
    if (token_id.ok()) return PeerRights::OfToken(stream.peer(), *token_id);
    return PeerRights::OfRefused(stream.peer(), identity.status());
  }

  std::shared_ptr<grpc::ChannelCredentials> ForChannel(
      const std::string& address, Role role, NodeId node, std::function<void()> on_met,
      std::function<void()> on_other) const override {
    return MakeChannelCredentials(provider_, /*shows_own=*/true, judge_, address, role, node,
                                  std::move(on_met), std::move(on_other));
  }

 private:
  grpc::experimental::TlsServerCredentialsOptions WatchingOwn() const {
    grpc::experimental::TlsServerCredentialsOptions options(provider_);
    options.watch_identity_key_cert_pairs();
    options.set_identity_cert_name(kOwnName);
    return options;
  }

  grpc::experimental::TlsServerCredentialsOptions WatchingAll() const {
    grpc::experimental::TlsServerCredentialsOptions options = WatchingOwn();
    options.watch_root_certs();
    options.set_root_cert_name(kAuthorityName);
    return options;
  }

  void Follow() {
    // OpenSSL takes milliseconds for them, too much for every second.
    const std::vector<std::string> texts = TextsOf(files_);
    const bool same = std::exchange(last_texts_, texts) == texts;
    if (same && last_error_.empty() && NowSeconds() < end_s_) return Tell(end_s_);
    absl::StatusOr<Loaded> loaded = LoadFiles(files_);
    if (loaded.ok() && loaded->self != self_) {
      loaded = Unusable(files_.certificate,
                        absl::StrCat("is the certificate of ", tls::Describe(loaded->self),
                                     ", this is ", tls::Describe(self_)));
    }
    const std::string error(loaded.status().message());
    if (!loaded.ok() && error != last_error_) {
      Log(LogLevel::kWarning, "common.calls.certificate_unusable", {{"error", error}});
    }
    last_error_ = error;
    if (!loaded.ok()) return;
    judge_->Set(std::move(loaded->trust));
    Show(loaded->credential);
    end_s_ = credential_ == loaded->credential ? loaded->end_s : 0;  // 0: to be tried again
    Tell(loaded->end_s);
  }

  void Show(std::string credential) {
    if (credential == credential_) return;
    const absl::Status replaced = in_use_.Replace(credential);
    if (replaced.ok()) {
      credential_ = std::move(credential);
    } else {
      Log(LogLevel::kWarning, "common.calls.certificate_unusable",
          {{"error", replaced.ToString()}});
    }
  }

  void Tell(int64_t end_s) {
    static metrics::Gauge& end =
        metrics::GetGauge("openefs_certificate_end_timestamp_seconds",
                          "Expiry of this node's certificate, in Unix seconds");
    end.Set(end_s);
    const int64_t now_ms = SystemClock::Get()->MonotonicMs();
    if (end_s - NowSeconds() > kWarnSeconds || now_ms < warn_again_ms_) return;
    warn_again_ms_ = now_ms + kWarnAgainMs;
    Log(LogLevel::kWarning, "common.calls.certificate_ends",
        {{"file", files_.certificate}, {"days_left", (end_s - NowSeconds()) / (24 * 3600)}});
  }

  // Constant.
  const SecurityFiles files_;
  const tls::Identity self_;
  const std::shared_ptr<MemberJudge> judge_;

  // What gRPC gets to read: nothing that was not looked at. It ends the process over a file that is
  // empty, as one is while it is copied.
  std::string credential_;  // the constructor, then the follower
  FileInMemory in_use_;     // the same
  const std::shared_ptr<grpc::experimental::FileWatcherCertificateProvider> provider_;
  const LastingWatch watch_;

  int64_t warn_again_ms_ = 0;  // the constructor, then the follower

  // The follower only.
  std::string last_error_;
  std::vector<std::string> last_texts_;
  int64_t end_s_ = 0;

  PeriodicWorker follower_;
};

class NewHostSecurity final : public Security {
 public:
  NewHostSecurity(std::string fingerprint, tls::Credential token)
      : judge_(std::make_shared<FingerprintJudge>(std::move(fingerprint))),
        token_(std::move(token)) {}

  const tls::Identity& self() const override { return nobody_; }
  RevocationList& revocations() const override { return revocations_; }
  std::shared_ptr<grpc::ServerCredentials> ForServer() const override { return nullptr; }
  PeerRights RightsOf(const grpc::ServerContextBase& stream) const override {
    return {stream.peer(), std::string("cluster is unknown here")};
  }
  std::shared_ptr<grpc::ChannelCredentials> ForChannel(
      const std::string& address, Role role, NodeId node, std::function<void()> on_met,
      std::function<void()> on_other) const override {
    // gRPC does not begin without authorities. The judge asks for another one.
    const absl::StatusOr<tls::Credential> unused = tls::MakeAuthority("unused");
    OPENEFS_CHECK(unused.ok());
    std::vector<grpc::experimental::IdentityKeyCertPair> own;
    if (!token_.key.empty()) own.push_back({token_.key, token_.certificate});
    return MakeChannelCredentials(
        std::make_shared<grpc::experimental::StaticDataCertificateProvider>(unused->certificate,
                                                                            own),
        /*shows_own=*/!own.empty(), judge_, address, role, node, std::move(on_met),
        std::move(on_other));
  }

 private:
  const tls::Identity nobody_;
  const std::shared_ptr<const Judge> judge_;
  const tls::Credential token_;
  mutable RevocationList revocations_;
};

}  // namespace

absl::StatusOr<SecurityPtr> LoadSecurity(const SecurityFiles& files, const Clock* clock) {
  absl::StatusOr<Loaded> loaded = LoadFiles(files);
  if (!loaded.ok()) return loaded.status();
  RefuseOldTls();
  return std::make_shared<const MemberSecurity>(files, *std::move(loaded), clock);
}

SecurityPtr SecurityOfNewHost(std::string fingerprint, tls::Credential token) {
  RefuseOldTls();
  return std::make_shared<const NewHostSecurity>(std::move(fingerprint), std::move(token));
}

}  // namespace openefs::calls
