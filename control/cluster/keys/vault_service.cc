#include "control/cluster/keys/vault_service.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "common/calls/peer_rights.h"

namespace openefs::control {
namespace {

constexpr int kThreads = 4;
// Each front-end has a few questions under way. Who finds no room asks the next node.
constexpr size_t kMaxQuestions = 256;
// A request holds a few names, or a client's certificate.
constexpr size_t kMaxRequestBytes = 64 << 10;

// With an ordinary certificate for another name a front-end could pass for a server of the API,
// which may have the same address.
bool ServesFileSystemsOnly(const pb::VaultRequest& request) {
  const pb::VaultRequest::CertifyServer& asked = request.certify_server();
  const auto& names = asked.names();
  if (asked.rpc_only()) {
    const auto has_wildcard = [](const std::string& name) { return absl::StrContains(name, '*'); };
    return asked.end_s() != 0 && std::none_of(names.begin(), names.end(), has_wildcard);
  }
  return std::all_of(names.begin(), names.end(),
                     [](const std::string& name) { return name.starts_with("*.efs."); });
}

}  // namespace

VaultService::VaultService(calls::Server& server) : workers_(kThreads, kMaxQuestions) {
  server.RegisterWithOrigin(
      calls::Method::kVault,
      [this](const calls::Message& message, calls::ReplyCallback reply, calls::Origin& origin) {
        Take(message, std::move(reply), origin);
      });
}

void VaultService::Open(metadata::VaultPtr vault) {
  MutexLock lock(mu_);
  vault_ = std::move(vault);
}

void VaultService::Stop() {
  stop_->Stop();
  workers_.Stop();
}

void VaultService::Take(const calls::Message& message, calls::ReplyCallback reply,
                        calls::Origin& origin) {
  pb::VaultRequest request;
  if (message.header.size() > kMaxRequestBytes || !request.ParseFromString(message.header)) {
    return reply(absl::InvalidArgumentError("the request is malformed"));
  }
  if (!ServesFileSystemsOnly(request)) {
    return reply(origin.rights().Refuse(calls::Method::kVault,
                                        "a front-end is certified only for *.efs.REGION.SUFFIX, or "
                                        "as an RPC server with exact names"));
  }
  WorkerPool::Job job = [this, request = std::move(request),
                         reply = std::move(reply)](bool run) mutable {
    if (!run) return reply(absl::UnavailableError("this node's vault is busy or stopping"));
    reply(Answer(request));
  };
  if (!workers_.Submit(job)) job(false);
}

absl::StatusOr<calls::Message> VaultService::Answer(const pb::VaultRequest& request) {
  metadata::VaultPtr vault;
  {
    MutexLock lock(mu_);
    vault = vault_;
  }
  if (vault == nullptr) return absl::UnavailableError("this metadata node is starting");
  const absl::StatusOr<pb::VaultReply> reply = vault->Ask(request, stop_);
  if (stop_->Stopped()) return absl::UnavailableError("this metadata node is stopping");
  if (!reply.ok()) return reply.status();
  return calls::Message{reply->SerializeAsString(), {}};
}

}  // namespace openefs::control
