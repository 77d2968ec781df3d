#include "control/cluster/enrolment/enrol.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/calls/channel.h"
#include "common/calls/security.h"
#include "common/clock.h"
#include "common/random.h"
#include "common/stop_signal.h"
#include "common/tls/authority.h"
#include "proto/enrolment.pb.h"

namespace openefs::control {
namespace {

// The cluster may elect a leader meanwhile. Less than how long a host with a token is
// listened to (common/calls/server.cc).
constexpr int64_t kAnswerMs = 20'000;

// A node enrols few hosts at a time, and tells the others ABORTED. They ask again for a minute or
// so.
constexpr int kMostTries = 120;
constexpr uint64_t kLongestPauseMs = 1'000;

struct Asked {
  pb::EnrolRequest request;
  std::vector<std::string> keys;  // in the order of the roles; they stay here
};

absl::StatusOr<Asked> MakeRequest(const JoinToken& token, const HostRequest& host) {
  Asked asked;
  asked.request.set_token_id(token.id);
  asked.request.set_secret(token.secret);
  asked.request.set_az(host.az);
  asked.request.set_host_id(host.host_id);
  for (const RoleRequest& wanted : host.roles) {
    absl::StatusOr<tls::KeyRequest> key = tls::MakeKeyRequest();
    if (!key.ok()) return key.status();
    pb::EnrolRequest::Role* const role = asked.request.add_roles();
    role->set_role(RoleName(wanted.role));
    role->set_node_id(wanted.node_id);
    role->set_certificate_request(key->request);
    asked.keys.push_back(std::move(key->key));
  }
  return asked;
}

absl::StatusOr<pb::EnrolReply> Ask(const std::string& member, const calls::SecurityPtr& security,
                                   const std::string& request) {
  using Answer = absl::StatusOr<calls::Message>;
  const auto channel = calls::MakeChannel(
      member, nullptr, {.security = security, .stream_of = calls::Method::kEnrol});
  const Answer answer = StopSignal::Wait<Answer>(std::make_shared<StopSignal>(), [&](auto done) {
    channel->Call(calls::Method::kEnrol, {request, {}}, kAnswerMs, std::move(done));
  });
  if (absl::IsUnimplemented(answer.status())) {
    return absl::UnimplementedError("it enrols no hosts");
  }
  if (!answer.ok()) return answer.status();
  pb::EnrolReply reply;
  if (reply.ParseFromString(answer->header)) return reply;
  return absl::InternalError("the answer does not parse");
}

absl::StatusOr<pb::EnrolReply> AskInTurn(const std::string& member,
                                         const calls::SecurityPtr& security,
                                         const std::string& request) {
  for (int tries = 1;; ++tries) {
    absl::StatusOr<pb::EnrolReply> reply = Ask(member, security, request);
    if (!absl::IsAborted(reply.status())) return reply;
    if (tries == kMostTries) return absl::UnavailableError(reply.status().message());
    (void)StopSignal().Sleep(static_cast<int64_t>(SystemRandom::Get()->Next64() % kLongestPauseMs));
  }
}

absl::StatusOr<Enrolled> Finish(const HostRequest& host, Asked asked, const pb::EnrolReply& reply) {
  if (reply.roles_size() != asked.request.roles_size()) {
    return absl::InternalError("the answer is for another request");
  }
  Enrolled enrolled{.cluster_id = reply.cluster_id(),
                    .authority = reply.authority(),
                    .root_key = reply.root_key(),
                    .lease_seconds = reply.lease_seconds(),
                    .time_ms = reply.time_ms()};
  for (const auto& node : reply.metadata_nodes()) {
    enrolled.metadata_nodes.push_back({node.node_id(), node.az(), node.address()});
  }
  for (int i = 0; i < reply.roles_size(); ++i) {
    const auto at = static_cast<size_t>(i);
    enrolled.roles.push_back({host.roles[at].role, reply.roles(i).node_id(),
                              asked.keys[at] + reply.roles(i).certificate()});
  }
  return enrolled;
}

// A node hangs up on a token whose certificate has ended, and says no more than one that is down.
// This host's clock may be wrong, so it is looked at only when the nodes have been asked.
absl::Status NobodyAnswers(const JoinToken& token, const std::vector<std::string>& reasons) {
  if (token.certificate_end_s < SystemClock::Get()->WallMs() / 1'000) {
    return absl::PermissionDeniedError(
        "the token has expired, if this host's clock is right: make a new one with `openefs "
        "cluster "
        "token create`");
  }
  return absl::UnavailableError(absl::StrCat("no metadata node of the token's cluster answers: ",
                                             absl::StrJoin(reasons, ", ")));
}

}  // namespace

absl::StatusOr<Enrolled> Enrol(const JoinToken& token, const HostRequest& request) {
  absl::StatusOr<Asked> asked = MakeRequest(token, request);
  if (!asked.ok()) return asked.status();
  absl::StatusOr<tls::Credential> own = tls::CredentialOf(token.certificate());
  if (!own.ok()) return own.status();
  const calls::SecurityPtr security = calls::SecurityOfNewHost(token.authority, *std::move(own));
  std::vector<std::string> reasons;
  for (const std::string& member : token.members) {
    const absl::StatusOr<pb::EnrolReply> reply =
        AskInTurn(member, security, asked->request.SerializeAsString());
    if (reply.ok()) return Finish(request, *std::move(asked), *reply);
    const bool elsewhere = absl::IsUnavailable(reply.status()) ||
                           absl::IsDeadlineExceeded(reply.status()) ||
                           absl::IsUnimplemented(reply.status());
    if (!elsewhere) return reply.status();
    reasons.push_back(absl::StrCat(member, " (", reply.status().message(), ")"));
  }
  return NobodyAnswers(token, reasons);
}

}  // namespace openefs::control
