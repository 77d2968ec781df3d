#include "control/file_systems/replication/peers.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "control/core/records/typed_records.h"
#include "control/file_systems/replication/configuration.h"
#include "control/web/http/uri.h"
#include "metadata/secrets/access_secret.h"
#include "proto/efs_keys.h"

namespace openefs::control {
namespace {

bool IsAlphanumericOr(std::string_view others, std::string_view text, size_t max_bytes) {
  return !text.empty() && text.size() <= max_bytes && std::ranges::all_of(text, [&](char c) {
    return absl::ascii_isalnum(c) || others.find(c) != std::string_view::npos;
  });
}

absl::Status CheckPeerName(const std::string& account, const std::string& region) {
  if (!IsAccountNumber(account)) return absl::InvalidArgumentError("an account has 12 digits");
  if (IsAlphanumericOr("-", region, 64)) return absl::OkStatus();
  return absl::InvalidArgumentError("a region has up to 64 letters, digits and hyphens");
}

absl::Status CheckNewPeer(const Network& network, const pb::EfsPeer& peer,
                          const Credentials& credentials) {
  constexpr std::string_view kScheme = "https://";
  OPENEFS_RETURN_IF_ERROR(CheckPeerName(peer.account(), peer.region()));
  if (peer.region() == network.region) {
    return absl::InvalidArgumentError(peer.region() +
                                      " is this cluster's region: give the peer another name");
  }
  if (!peer.endpoint().starts_with(kScheme) ||
      !IsAlphanumericOr("-.:[]", peer.endpoint().substr(kScheme.size()), 255)) {
    return absl::InvalidArgumentError("the endpoint must have the form https://HOST:PORT");
  }
  if (!HasUsablePort(peer.endpoint()))
    return absl::InvalidArgumentError("the endpoint's port must be from 1 to 65535");
  if (IsAlphanumericOr("", credentials.access_key, 128) && !credentials.secret.empty())
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the credentials need AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, as `openefs access "
      "create` prints them");
}

}  // namespace

absl::Status AddPeerCluster(metadata::RecordStore& records, const SealingKey* root_key,
                            const Network& network, pb::EfsPeer peer,
                            const Credentials& credentials) {
  if (peer.endpoint().ends_with('/')) peer.mutable_endpoint()->pop_back();
  OPENEFS_RETURN_IF_ERROR(CheckNewPeer(network, peer, credentials));
  const auto identity = PeerClient(peer, credentials, std::make_shared<StopSignal>()).Identify();
  if (!identity.ok()) return identity.status();
  if (identity->vpc() == network.vpc && identity->account() == peer.account()) {
    return absl::InvalidArgumentError(peer.endpoint() + " is this cluster");
  }
  const auto known_as = FindPeerRegion(records, peer.account(), *identity);
  if (!known_as.ok()) return known_as.status();
  if (!known_as->empty() && *known_as != peer.region()) {
    return absl::AlreadyExistsError("that cluster is already the peer " + *known_as);
  }
  *peer.mutable_identity() = *identity;
  pb::EfsAccessKey key;
  key.set_id(credentials.access_key);
  metadata::PutSecret(root_key, credentials.secret, &key);
  return DecideOrFail(records, [&](Draft& draft) {
    const auto old = draft.Find<pb::EfsPeer>(efs_keys::Peer(peer.account(), peer.region()));
    if (old && old->identity().SerializeAsString() != identity->SerializeAsString()) {
      return absl::AlreadyExistsError("peer " + peer.region() +
                                      " is another cluster or account: remove it first");
    }
    draft.Put(efs_keys::Peer(peer.account(), peer.region()), peer);
    draft.Put(efs_keys::PeerKey(peer.account(), peer.region()), key);
    return absl::OkStatus();
  });
}

absl::Status RemovePeerCluster(metadata::RecordStore& records, const std::string& account,
                               const std::string& region) {
  OPENEFS_RETURN_IF_ERROR(CheckPeerName(account, region));
  OPENEFS_RETURN_IF_ERROR(
      ReadTyped<pb::EfsPeer>(records, efs_keys::Peer(account, region)).status());
  const auto replications = ListTyped<pb::EfsReplication>(records, efs_keys::AllReplications());
  if (!replications.ok()) return replications.status();
  const auto user = std::ranges::find_if(*replications, [&](const pb::EfsReplication& each) {
    return each.peer() == region && PeerAccountOf(each) == account;
  });
  if (user != replications->end()) {
    return absl::FailedPreconditionError(absl::StrCat("the replication of ", user->file_system(),
                                                      " uses peer ", region, ": delete it first"));
  }
  metadata::RecordChange change;
  change.Remove(efs_keys::Peer(account, region)).Remove(efs_keys::PeerKey(account, region));
  return records.Change(change).status();
}

absl::StatusOr<std::string> FindPeerRegion(metadata::RecordStore& records,
                                           const std::string& account,
                                           const pb::PeerIdentity& identity) {
  const auto peers = ListTyped<pb::EfsPeer>(records, efs_keys::Peer(account, ""));
  if (!peers.ok()) return peers.status();
  for (const pb::EfsPeer& peer : *peers) {
    if (peer.identity().vpc() == identity.vpc() && peer.identity().account() == identity.account())
      return peer.region();
  }
  return std::string();
}

}  // namespace openefs::control
