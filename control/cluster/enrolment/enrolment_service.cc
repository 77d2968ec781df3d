#include "control/cluster/enrolment/enrolment_service.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/calls/grpc_status.h"
#include "common/calls/peer_rights.h"
#include "common/clock.h"
#include "common/crypto/root_key.h"
#include "common/files.h"
#include "common/log.h"
#include "common/tls/authority.h"
#include "control/cluster/enrolment/join_tokens.h"
#include "control/cluster/enrolment/node_ids.h"
#include "control/cluster/enrolment/revocation.h"
#include "control/cluster/nodes/metadata_nodes.h"
#include "control/core/records/system_client.h"
#include "metadata/secrets/cluster_authority.h"

namespace openefs::control {
namespace {

// The record of a token keeps the ids of its hosts.
constexpr size_t kMaxHostIdBytes = 16;
// Hosts that wait for their turn. Each takes some milliseconds, or seconds when nodes are down.
constexpr size_t kMaxTasks = 64;

absl::StatusOr<std::vector<RoleRequest>> ReadRoles(const pb::EnrolRequest& request) {
  if (request.roles().empty() || request.roles_size() > kMaxHostRoles) {
    return absl::InvalidArgumentError(absl::StrCat("a host has 1 to ", kMaxHostRoles, " roles"));
  }
  std::vector<RoleRequest> wanted;
  for (const pb::EnrolRequest::Role& asked : request.roles()) {
    const std::optional<Role> role = FindRole(asked.role());
    if (!role) return absl::InvalidArgumentError("no role: " + asked.role());
    wanted.push_back({*role, asked.node_id()});
  }
  return wanted;
}

// What is known of the metadata nodes by those that are members.
struct Members {
  std::map<NodeId, pb::MetadataNodeStatus::Peer> nodes;  // removed ones too
  uint32_t lease_seconds = 0;
};

absl::StatusOr<Members> AskMembers(MetadataNodes& nodes, const std::shared_ptr<StopSignal>& stop) {
  nodes.Refresh(stop);
  Members members;
  for (const auto& [id, status] : nodes.nodes()) {
    if (!status.formed()) continue;
    members.lease_seconds = status.lease_seconds();
    for (const auto& peer : status.peers()) members.nodes.emplace(peer.node_id(), peer);
  }
  if (members.nodes.empty())
    return absl::UnavailableError("the metadata nodes have not formed a cluster yet");
  return members;
}

HighestIds HighestOf(const Members& members, const pb::ClusterMap& map) {
  HighestIds highest;
  if (!members.nodes.empty()) highest.metadata = members.nodes.rbegin()->first;
  for (const pb::DataNode& node : map.data_nodes()) {
    highest.datanode = std::max(highest.datanode, node.node_id());
  }
  return highest;
}

void Fill(const Members& members, const calls::RevocationList& revocations, pb::EnrolReply* reply) {
  reply->set_lease_seconds(members.lease_seconds);
  for (const auto& [id, peer] : members.nodes) {
    if (peer.removed() || peer.address().empty() || revocations.Contains({Role::kMetadata, id}))
      continue;
    pb::EnrolReply::MetadataNode* const node = reply->add_metadata_nodes();
    node->set_node_id(id);
    node->set_az(peer.az());
    node->set_address(peer.address());
  }
}

absl::Status FillRootKey(const std::string& file, const std::vector<RoleRequest>& wanted,
                         pb::EnrolReply* reply) {
  const auto needs_it = [](const RoleRequest& each) { return NeedsRootKey(each.role); };
  if (std::none_of(wanted.begin(), wanted.end(), needs_it)) return absl::OkStatus();
  const absl::StatusOr<std::string> text = ReadSmallFile(file);
  if (text.ok()) reply->set_root_key(std::string(absl::StripAsciiWhitespace(*text)));
  return text.status();
}

// A certificate for each role, in their order.
absl::Status Certify(const tls::Credential& authority, const pb::EnrolRequest& request,
                     const std::vector<RoleRequest>& wanted, const std::vector<NodeId>& ids,
                     int64_t end_s, pb::EnrolReply* reply) {
  for (size_t i = 0; i < ids.size(); ++i) {
    const absl::StatusOr<std::string> certificate = tls::IssueRoleCertificate(
        authority, {reply->cluster_id(), request.az(), wanted[i].role, ids[i]},
        request.roles(static_cast<int>(i)).certificate_request(), end_s);
    if (!certificate.ok()) return certificate.status();
    pb::EnrolReply::Role* const role = reply->add_roles();
    role->set_node_id(ids[i]);
    role->set_certificate(*certificate);
  }
  return absl::OkStatus();
}

// Manually configured nodes choose their own ids, so the next free id may be revoked. Each attempt
// takes new ids, and so passes at least one entry of the list.
absl::StatusOr<std::vector<NodeId>> TakeUnrevokedIds(metadata::RecordStore& records,
                                                     const HighestIds& highest,
                                                     const std::vector<RoleRequest>& wanted,
                                                     const calls::RevocationList& revocations) {
  while (true) {
    absl::StatusOr<std::vector<NodeId>> ids = TakeNodeIds(records, highest, wanted);
    bool any_revoked = false;
    for (size_t i = 0; ids.ok() && i < wanted.size(); ++i) {
      any_revoked = any_revoked || revocations.Contains({wanted[i].role, (*ids)[i]});
    }
    if (!any_revoked) return ids;
  }
}

int64_t EndFrom(const pb::ClusterState& state) {
  return static_cast<int64_t>(state.time_ms()) / 1000 + tls::kRoleCertificateSeconds;
}

bool IsGone(const pb::ClusterMap& map, const Members& members, const tls::Identity& node) {
  if (node.role == Role::kMetadata) {
    return members.nodes.contains(node.node_id) && members.nodes.at(node.node_id).removed();
  }
  return node.role == Role::kDataNode &&
         std::any_of(map.data_nodes().begin(), map.data_nodes().end(), [&](const auto& known) {
           return known.node_id() == node.node_id && known.status() == pb::NODE_GONE;
         });
}

}  // namespace

EnrolmentService::EnrolmentService(EnrolmentOptions options)
    : options_(std::move(options)), wrong_tokens_(SystemClock::Get()), worker_(1, kMaxTasks) {}

EnrolmentService::~EnrolmentService() { Stop(); }

void EnrolmentService::Stop() {
  stop_->Stop();
  worker_.Stop();
}

void EnrolmentService::Add(calls::ReplyCallback reply,
                           absl::AnyInvocable<absl::StatusOr<std::string>()> answer) {
  WorkerPool::Job job = [this, reply = std::move(reply),
                         answer = std::move(answer)](bool run) mutable {
    if (stop_->Stopped()) return reply(absl::UnavailableError("this metadata node stops"));
    if (!run) return reply(absl::AbortedError("too many hosts join at once; try again"));
    absl::StatusOr<std::string> bytes = answer();
    if (!bytes.ok()) return reply(bytes.status());
    reply(calls::Message{*std::move(bytes), {}});
  };
  if (!worker_.Submit(job)) job(false);
}

void EnrolmentService::Serve(calls::Server& server) {
  server.RegisterWithOrigin(
      calls::Method::kEnrol,
      [this](const calls::Message& message, calls::ReplyCallback reply, calls::Origin& origin) {
        pb::EnrolRequest request;
        if (!request.ParseFromString(message.header)) {
          return reply(absl::InvalidArgumentError("the request does not parse"));
        }
        Add(std::move(reply), [this, request = std::move(request),
                               peer = origin.rights().address()] { return Enrol(peer, request); });
      });
  server.RegisterWithOrigin(
      calls::Method::kRenewCertificate,
      [this](const calls::Message& message, calls::ReplyCallback reply, calls::Origin& origin) {
        pb::RenewCertificateRequest request;
        const tls::Identity* const caller = origin.rights().identity();
        if (caller == nullptr || !request.ParseFromString(message.header)) {
          return reply(absl::InvalidArgumentError("the request does not parse"));
        }
        Add(std::move(reply), [this, request = std::move(request), caller = *caller] {
          return Renew(caller, request);
        });
      });
}

metadata::MetadataClient& EnrolmentService::Client() {
  if (client_ == nullptr) client_ = options_.connect();
  return *client_;
}

absl::StatusOr<tls::Credential> EnrolmentService::Authority() {
  const absl::StatusOr<RootKeyPtr> root_key = LoadRootKey(options_.root_key_file);
  if (!root_key.ok()) return root_key.status();
  if (*root_key == nullptr) {
    return absl::FailedPreconditionError("the cluster has no root key, which signs certificates");
  }
  const absl::StatusOr<std::string> certificate = ReadSmallFile(options_.authority_file);
  if (!certificate.ok()) return certificate.status();
  metadata::RecordStore records(&Client(), stop_);
  return metadata::RoleAuthority(records, **root_key, *certificate);
}

absl::Status EnrolmentService::CheckToken(const std::string& address,
                                          const pb::EnrolRequest& request, int64_t now_ms) {
  metadata::RecordStore records(&Client(), stop_);
  absl::Status good = CheckJoinToken(records, request, now_ms);
  // A zone that is mistyped must not count as a host.
  if (good.ok())
    good =
        tls::ToUri({options_.security->self().cluster_id, request.az(), Role::kControl}).status();
  const std::string host = calls::HostOfPeer(address);
  const TokenUse use{
      absl::StrCat(host, " ", absl::BytesToHexString(request.host_id().substr(0, kMaxHostIdBytes))),
      request.az(), static_cast<uint32_t>(std::min(request.roles_size(), kMaxHostRoles))};
  if (good.ok()) good = UseJoinToken(records, request.token_id(), use, now_ms);
  if (!absl::IsPermissionDenied(good)) return good;
  wrong_tokens_.Count(host);
  Log(LogLevel::kWarning, "control.wrong_token", {{"peer", address}});
  return good;
}

absl::StatusOr<std::string> EnrolmentService::Enrol(const std::string& address,
                                                    const pb::EnrolRequest& request) {
  if (wrong_tokens_.Refuses(calls::HostOfPeer(address))) {
    return absl::ResourceExhaustedError("too many wrong tokens from this host; wait a minute");
  }
  const absl::StatusOr<pb::ClusterState> state = GetClusterState(Client(), stop_);
  if (!state.ok()) return state.status();
  const auto now_ms = static_cast<int64_t>(state->time_ms());
  if (absl::Status good = CheckToken(address, request, now_ms); !good.ok()) return good;
  const absl::StatusOr<std::vector<RoleRequest>> wanted = ReadRoles(request);
  if (!wanted.ok()) return wanted.status();
  const absl::StatusOr<tls::Credential> authority = Authority();
  if (!authority.ok()) return authority.status();
  MetadataNodes metadata_nodes(options_.metadata_nodes, options_.security);
  const absl::StatusOr<Members> members = AskMembers(metadata_nodes, stop_);
  if (!members.ok()) return members.status();

  pb::EnrolReply reply;
  reply.set_cluster_id(options_.security->self().cluster_id);
  reply.set_authority(authority->certificate);
  reply.set_time_ms(now_ms);
  Fill(*members, options_.security->revocations(), &reply);
  if (absl::Status filled = FillRootKey(options_.root_key_file, *wanted, &reply); !filled.ok()) {
    return filled;
  }
  metadata::RecordStore records(&Client(), stop_);
  const absl::StatusOr<std::vector<NodeId>> ids = TakeUnrevokedIds(
      records, HighestOf(*members, state->map()), *wanted, options_.security->revocations());
  if (!ids.ok()) return ids.status();
  const absl::Status certified =
      Certify(*authority, request, *wanted, *ids, EndFrom(*state), &reply);
  if (!certified.ok()) return certified;
  Log(LogLevel::kInfo, "control.enrolled",
      {{"peer", address}, {"token", request.token_id()}, {"roles", ids->size()}});
  return reply.SerializeAsString();
}

absl::StatusOr<std::string> EnrolmentService::Renew(const tls::Identity& caller,
                                                    const pb::RenewCertificateRequest& request) {
  const absl::StatusOr<tls::Credential> authority = Authority();
  if (!authority.ok()) return authority.status();
  const absl::StatusOr<pb::ClusterState> state = GetClusterState(Client(), stop_);
  if (!state.ok()) return state.status();
  MetadataNodes metadata_nodes(options_.metadata_nodes, options_.security);
  const absl::StatusOr<Members> members =
      caller.role == Role::kMetadata ? AskMembers(metadata_nodes, stop_) : Members();
  if (!members.ok()) return members.status();
  // This node's own list may lag behind the record.
  metadata::RecordStore records(&Client(), stop_);
  const absl::StatusOr<calls::NodeNames> revoked = ReadRevokedNodes(records);
  if (!revoked.ok()) return revoked.status();
  if (revoked->contains({caller.role, caller.node_id})) {
    return calls::RevokedCallerError();
  }
  if (IsGone(state->map(), *members, caller)) {
    return absl::PermissionDeniedError(tls::Describe(caller) + " was removed from the cluster");
  }
  const absl::StatusOr<std::string> certificate =
      tls::IssueRoleCertificate(*authority, caller, request.certificate_request(), EndFrom(*state));
  if (!certificate.ok()) return certificate.status();
  pb::RenewCertificateReply reply;
  reply.set_certificate(*certificate);
  return reply.SerializeAsString();
}

}  // namespace openefs::control
