#include "metadata/service/relay_service.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/calls/methods.h"
#include "common/calls/parse.h"
#include "common/calls/peer_rights.h"
#include "common/calls/pending_calls.h"
#include "common/log.h"
#include "metadata/service/operation_rights.h"
#include "proto/relay.pb.h"

namespace openefs::metadata {
namespace {

// After a restart of the target, the relay may reconnect a few seconds before the caller.
constexpr int64_t kLinkBrokenAfterMs = 5'000;
// A caller that lacks a link probes at least every two seconds.
constexpr int64_t kLinkHealedAfterMs = 5'000;
// Enough to show the pattern. Further links are relayed but not listed.
constexpr size_t kMaxListedLinks = 256;

bool CarriesOperations(calls::Method method) {
  return method == calls::Method::kMetadataExecute || method == calls::Method::kMetadataRun;
}

absl::Status CheckRelayedCall(const pb::RelayRequest& request, const calls::PeerRights& caller) {
  const auto method = static_cast<calls::Method>(request.method());
  if (!calls::MayRelay(method, calls::DecodeTarget(request.target()).first)) {
    return absl::InvalidArgumentError(
        absl::StrCat(calls::MethodName(method), " is not relayed to such a node"));
  }
  if (absl::Status allowed = caller.Check(method); !allowed.ok()) return allowed;
  if (!CarriesOperations(method) || caller.identity() == nullptr) return absl::OkStatus();
  pb::SegmentRequest operations;
  if (!calls::Parse(request.header(), &operations))
    return absl::InvalidArgumentError("the operation batch is malformed");
  if (MayRun(*caller.identity(), operations)) return absl::OkStatus();
  return caller.Refuse(method,
                       absl::StrCat(tls::Describe(*caller.identity()), " may not run that"));
}

absl::StatusOr<calls::Message> RedactFor(Role caller, calls::Message reply) {
  pb::SegmentResponse response;
  if (!response.ParseFromString(reply.header))
    return absl::UnknownError("the metadata node's answer is malformed");
  HideSecrets(caller, &response);
  reply.header = response.SerializeAsString();
  return reply;
}

}  // namespace

void RelayService::Serve(calls::Server* server) {
  server->RegisterWithOrigin(
      calls::Method::kRelay,
      [this](calls::Message message, calls::ReplyCallback reply, calls::Origin& origin) {
        Forward(std::move(message), std::move(reply), origin.rights());
      });
  server->RegisterWithOrigin(
      calls::Method::kRelayProbe,
      [this](const calls::Message& message, calls::ReplyCallback reply, calls::Origin& origin) {
        reply(AnswerProbe(message, origin.rights()));
      });
}

void RelayService::Stop() {
  std::map<calls::Target, Connection> closed;  // after the lock
  MutexLock lock(mu_);
  stopped_ = true;
  closed.swap(connections_);
}

RelayService::Connection RelayService::ConnectTo(calls::Target target) {
  Connection replaced;  // closed after the lock
  MutexLock lock(mu_);
  if (stopped_) return {};
  auto known = connections_.find(target);
  // A node that does not answer may have a new address.
  if (known == connections_.end() || !known->second.link->channel().IsUp()) {
    const std::optional<Location> location = locate_(target);
    if (!location.has_value() || location->address.empty()) {
      if (known != connections_.end()) replaced = std::move(connections_.extract(known).mapped());
      return {};
    }
    known = connections_.try_emplace(target).first;
    if (known->second.location.address != location->address) {
      calls::ExpectedPeer peer{security_, target.first, target.second};
      if (peer.role == Role::kDataNode) peer.stream_of = calls::Method::kPutFragment;
      auto link = std::make_shared<calls::ProbedLink>(
          [address = location->address, peer] {
            return calls::MakeChannel(address, nullptr, peer);
          },
          clock_);
      replaced = std::exchange(
          known->second,
          {*location, std::move(link), std::make_shared<calls::TcpCheck>(location->address)});
    }
  }
  known->second.used_ms = clock_->MonotonicMs();
  return known->second;
}

// The target's channel bounds the calls and bytes in flight. It is direct, so there are no loops.
void RelayService::Forward(calls::Message message, calls::ReplyCallback reply,
                           const calls::PeerRights& caller) {
  pb::RelayRequest request;
  if (!calls::Parse(message.header, &request))
    return reply(absl::InvalidArgumentError("the request is malformed"));
  if (absl::Status allowed = CheckRelayedCall(request, caller); !allowed.ok())
    return reply(allowed);
  const Connection connection = ConnectTo(calls::DecodeTarget(request.target()));
  if (connection.link == nullptr) {
    return reply(calls::WrapOutcome(
        calls::NotSent(absl::UnavailableError("the relay has no route to that node"))));
  }
  const auto method = static_cast<calls::Method>(request.method());
  const Role role = caller.identity() != nullptr ? caller.identity()->role : Role::kControl;
  message.header = std::move(*request.mutable_header());
  connection.link->channel().Call(
      method, std::move(message),
      std::clamp<int64_t>(request.timeout_ms(), 1, calls::kMaxRelayedCallMs),
      [method, role, reply = std::move(reply)](absl::StatusOr<calls::Message> outcome) mutable {
        if (outcome.ok() && CarriesOperations(method))
          outcome = RedactFor(role, std::move(*outcome));
        reply(calls::WrapOutcome(std::move(outcome)));
      });
}

absl::StatusOr<calls::Message> RelayService::AnswerProbe(const calls::Message& message,
                                                         const calls::PeerRights& caller) {
  pb::RelayProbe asked;
  if (!calls::Parse(message.header, &asked) || asked.targets_size() > calls::kMaxProbedTargets) {
    return absl::InvalidArgumentError("the probe is malformed, or names too many nodes");
  }
  const std::string from = caller.identity() != nullptr ? tls::Describe(*caller.identity())
                                                        : "a node without a certificate";
  pb::RelayProbe reached;
  for (const pb::RelayTarget& each : asked.targets()) {
    const calls::Target target = calls::DecodeTarget(each);
    const Connection connection = ConnectTo(target);
    if (connection.link == nullptr) continue;
    NoteAsked(target);
    connection.link->Refresh();
    if (!connection.link->IsFresh()) continue;
    *reached.add_targets() = each;
    NoteOutage(
        {from, tls::Describe(
                   {.az = connection.location.az, .role = target.first, .node_id = target.second})},
        each.drops_large_packets());
  }
  return calls::Message{reached.SerializeAsString(), {}};
}

void RelayService::NoteAsked(calls::Target target) {
  MutexLock lock(mu_);
  if (asked_ms_.insert_or_assign(target, clock_->MonotonicMs()).second) new_trouble_ = true;
}

bool RelayService::TakeNewTrouble() {
  MutexLock lock(mu_);
  return std::exchange(new_trouble_, false);
}

void RelayService::Watch(calls::Target target) {
  if (const Connection connection = ConnectTo(target); connection.link != nullptr) {
    connection.link->Refresh();
  }
}

LinkFaults RelayService::TendLinks() {
  const int64_t now_ms = clock_->MonotonicMs();
  std::map<calls::Target, Connection> all;  // idle ones are closed after the lock
  {
    MutexLock lock(mu_);
    all = connections_;
    std::erase_if(connections_, [now_ms](const auto& each) {
      return now_ms - each.second.used_ms > 2 * calls::kMaxRelayedCallMs;
    });
    std::erase_if(asked_ms_,
                  [now_ms](const auto& each) { return now_ms - each.second > kLinkHealedAfterMs; });
  }
  LinkFaults faults;
  for (const auto& [target, connection] : all) {
    connection.link->Tend();
    const std::optional<calls::LinkFault> fault = connection.link->Fault();
    // Callers stop asking for a node that is DOWN, so a failing link counts as used. It ends when
    // its node moves or is removed.
    if (!fault.has_value() || ConnectTo(target).link != connection.link) continue;
    const bool handshake_stalls =
        *fault == calls::LinkFault::kNoConnection && connection.tcp->Accepts(now_ms);
    faults[target] = handshake_stalls ? calls::LinkFault::kDropsLargePackets : *fault;
  }
  return faults;
}

void RelayService::NoteOutage(const Link& link, bool drops_large_packets) {
  const int64_t now_ms = clock_->MonotonicMs();
  MutexLock lock(mu_);
  if (outages_.size() >= kMaxListedLinks && !outages_.contains(link)) return;
  Outage& outage = outages_.try_emplace(link, Outage{now_ms, now_ms}).first->second;
  if (now_ms - outage.last_ms > kLinkHealedAfterMs) outage = {.first_ms = now_ms};
  outage.last_ms = now_ms;
  outage.drops_large_packets = drops_large_packets;
  if (outage.confirmed || now_ms - outage.first_ms < kLinkBrokenAfterMs) return;
  outage.confirmed = true;
  Log(LogLevel::kWarning, "metadata.link_broken", {{"from", link.first}, {"to", link.second}});
}

std::map<RelayService::Link, bool> RelayService::BrokenLinks() {
  const int64_t now_ms = clock_->MonotonicMs();
  MutexLock lock(mu_);
  std::erase_if(outages_, [now_ms](const auto& each) {
    return now_ms - each.second.last_ms > kLinkHealedAfterMs;
  });
  std::map<Link, bool> links;
  for (const auto& [link, outage] : outages_) {
    if (outage.confirmed) links[link] = outage.drops_large_packets;
  }
  return links;
}

}  // namespace openefs::metadata
