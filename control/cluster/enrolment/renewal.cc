#include "control/cluster/enrolment/renewal.h"

#include <utility>

#include "common/calls/channel.h"
#include "common/clock.h"
#include "common/files.h"
#include "common/log.h"
#include "common/tls/authority.h"
#include "common/tls/pem.h"
#include "common/tls/trust.h"
#include "control/cluster/enrolment/certificate_file.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "proto/enrolment.pb.h"

namespace openefs::control {
namespace {

constexpr int64_t kAnswerMs = 20'000;
constexpr int64_t kLookMs = int64_t{3'600} * 1'000;
constexpr int64_t kRenewAfterSeconds = int64_t{30} * 24 * 3600;

absl::StatusOr<std::string> Ask(NodeId node, const std::string& address,
                                const calls::SecurityPtr& security, const std::string& request) {
  using Answer = absl::StatusOr<calls::Message>;
  const auto channel = calls::MakeChannel(address, nullptr, {security, Role::kMetadata, node});
  const Answer answer = StopSignal::Wait<Answer>(std::make_shared<StopSignal>(), [&](auto done) {
    channel->Call(calls::Method::kRenewCertificate, {request, {}}, kAnswerMs, std::move(done));
  });
  if (!answer.ok()) return answer.status();
  pb::RenewCertificateReply reply;
  if (reply.ParseFromString(answer->header)) return reply.certificate();
  return absl::InternalError("the answer does not parse");
}

// A certificate that comes from elsewhere is renewed there.
absl::Status CheckAuthority(const std::string& file, const std::string& renewed) {
  const absl::StatusOr<std::string> present = ReadSmallFile(file);
  if (!present.ok()) return present.status();
  const std::vector<tls::CertificatePtr> chain = tls::ReadCertificates(renewed);
  if (chain.empty()) return absl::InternalError("the answer holds no certificate");
  const absl::StatusOr<std::string> authority =
      tls::FingerprintOf(tls::WriteCertificate(chain.back().get()));
  if (authority.ok() && tls::AuthorityIn(*present, *authority).ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "it was signed by another authority than the cluster's own, and has to be renewed there");
}

}  // namespace

absl::Status RenewCertificate(const std::string& file, const calls::SecurityPtr& security,
                              const std::map<NodeId, std::string>& addresses) {
  const absl::StatusOr<tls::KeyRequest> key = tls::MakeKeyRequest();
  if (!key.ok()) return key.status();
  pb::RenewCertificateRequest request;
  request.set_certificate_request(key->request);
  absl::Status last = absl::UnavailableError("no metadata node is configured");
  for (const auto& [node, address] : addresses) {
    const absl::StatusOr<std::string> certificate =
        Ask(node, address, security, request.SerializeAsString());
    // A refusal says more than a node that is down.
    if (!absl::IsPermissionDenied(last)) last = certificate.status();
    if (!certificate.ok()) continue;
    if (absl::Status same = CheckAuthority(file, *certificate); !same.ok()) return same;
    return WriteCertificateFile(file, key->key + *certificate);
  }
  return last;
}

std::map<NodeId, std::string> PresentMembers(const calls::SecurityPtr& security,
                                             const std::map<NodeId, std::string>& addresses,
                                             const std::shared_ptr<StopSignal>& stop) {
  MetadataNodes nodes(addresses, security);
  nodes.Refresh(stop);
  return nodes.nodes().empty() ? addresses : nodes.addresses();
}

CertificateRenewal::CertificateRenewal(std::string file, calls::SecurityPtr security,
                                       std::map<NodeId, std::string> addresses,
                                       KnownAddresses known)
    : file_(std::move(file)),
      security_(std::move(security)),
      known_(std::move(known)),
      addresses_(std::move(addresses)) {
  worker_.StartEvery("cert-renewal", kLookMs, [this] { Run(); });
}

bool CertificateRenewal::IsDue() const {
  const absl::StatusOr<std::string> text = ReadSmallFile(file_);
  const absl::StatusOr<int64_t> end_s = text.ok() ? tls::EndOf(*text) : text.status();
  const int64_t now_s = SystemClock::Get()->WallMs() / 1000;
  return end_s.ok() && *end_s - now_s < tls::kRoleCertificateSeconds - kRenewAfterSeconds;
}

void CertificateRenewal::Run() {
  if (known_) {
    std::map<NodeId, std::string> followed = known_();
    followed.merge(addresses_);
    addresses_ = std::move(followed);
  }
  addresses_ = PresentMembers(security_, addresses_, worker_.signal());
  if (!IsDue()) return;
  const absl::Status renewed = RenewCertificate(file_, security_, addresses_);
  if (renewed.ok()) {
    Log(LogLevel::kInfo, "control.certificate_renewed", {{"file", file_}});
  } else {
    Log(LogLevel::kWarning, "control.certificate_not_renewed",
        {{"file", file_}, {"why", std::string(renewed.message())}});
  }
}

}  // namespace openefs::control
