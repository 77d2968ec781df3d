#include "control/cluster/enrolment/join_tokens.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/clock.h"
#include "common/random.h"
#include "common/tls/authority.h"
#include "control/core/records/counter_mark.h"
#include "control/core/records/system_client.h"
#include "metadata/client/each_record.h"
#include "metadata/secrets/cluster_authority.h"
#include "proto/enrolment_keys.h"

namespace openefs::control {
namespace {

constexpr size_t kIdBytes = 4;
constexpr size_t kZoneHashBytes = 4;
// So long its last host can repeat a join. Others may have the same address, behind NAT.
constexpr int64_t kRepeatMs = 10 * 60 * 1'000;
// A host may ask again, but not for the identities of any number of nodes.
constexpr uint32_t kCertificatesOfHost = 2 * kMaxHostRoles;
constexpr int64_t kWrongClockSeconds = 24 * 3600;
constexpr uint32_t kPage = 64;  // as many as one change may remove

std::string HashOf(const std::string& secret) {
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(secret.data()), secret.size(),
         reinterpret_cast<unsigned char*>(hash.data()));
  return hash;
}

absl::StatusOr<int64_t> TimeOf(metadata::MetadataClient& client) {
  const absl::StatusOr<pb::ClusterState> state = GetClusterState(client);
  if (!state.ok()) return state.status();
  return static_cast<int64_t>(state->time_ms());
}

absl::Status NotValid() {
  return absl::PermissionDeniedError(
      "the token is not valid, or not any more: make a new one with `openefs cluster token "
      "create`");
}

std::optional<uint32_t> HostsLeft(const pb::JoinTokenRecord& token) {
  if (token.most_hosts() == 0) return std::nullopt;
  return token.most_hosts() - static_cast<uint32_t>(token.hosts_size());
}

pb::JoinTokenRecord RecordOf(const std::string& secret, const TokenLimits& limits, int64_t now_ms) {
  pb::JoinTokenRecord token;
  token.mutable_roles()->Add(limits.roles.begin(), limits.roles.end());
  *(limits.roles.empty() ? token.mutable_secret_hash() : token.mutable_limited_secret_hash()) =
      HashOf(secret);
  token.set_most_hosts(std::min(limits.hosts, kMaxTokenHosts));
  token.set_made_ms(now_ms);
  token.set_end_ms(now_ms + limits.lasts_ms);
  return token;
}

// The token ends by the cluster's time, but each metadata node judges the certificate by its clock.
absl::Status Sign(const tls::Credential& authority, int64_t now_ms, const TokenLimits& limits,
                  JoinToken* token) {
  const int64_t latest_ms = std::max(now_ms, SystemClock::Get()->WallMs());
  token->certificate_end_s = (latest_ms + limits.lasts_ms) / 1'000 + kWrongClockSeconds;
  const absl::StatusOr<std::string> signature = tls::SignToken(authority, token->certificate());
  if (signature.ok()) token->signature = *signature;
  return signature.status();
}

bool HasSecret(const pb::JoinTokenRecord& token, const std::string& secret) {
  const std::string& kept =
      token.roles().empty() ? token.secret_hash() : token.limited_secret_hash();
  const std::string hash = HashOf(secret);
  return kept.size() == hash.size() && CRYPTO_memcmp(kept.data(), hash.data(), hash.size()) == 0;
}

absl::Status CheckRoles(const pb::JoinTokenRecord& token, const pb::EnrolRequest& request) {
  const auto is_admitted = [&](const pb::EnrolRequest::Role& asked) {
    return std::count(token.roles().begin(), token.roles().end(), asked.role()) > 0;
  };
  if (token.roles().empty() ||
      std::all_of(request.roles().begin(), request.roles().end(), is_admitted)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("the token is only for --roles ", absl::StrJoin(token.roles(), ","),
                   ": ask for these, or make another with `openefs cluster token create`"));
}

// A zone stands there by its hash, because a record has room for a thousand short names only.
absl::Status AddHost(const TokenUse& use, pb::JoinTokenRecord* token) {
  const std::string prefix = use.host + " ";
  const std::string entry =
      absl::StrCat(prefix, absl::BytesToHexString(HashOf(use.az).substr(0, kZoneHashBytes)));
  for (const std::string& known : token->hosts()) {
    if (known == entry) return absl::OkStatus();
    if (!known.starts_with(prefix)) continue;
    return absl::InvalidArgumentError(
        "this host has used the token for another zone: make a new one with `openefs cluster token "
        "create`");
  }
  token->add_hosts(entry);
  return absl::OkStatus();
}

// Up to a page of them: they end again and again.
absl::Status RemoveEnded(metadata::RecordStore& records, int64_t now_ms) {
  const auto page = records.List(enrolment_keys::JoinTokens(), "", kPage);
  if (!page.ok()) return page.status();
  metadata::RecordChange change;
  bool any = false;
  for (const metadata::Record& record : page->records) {
    pb::JoinTokenRecord token;
    if (!token.ParseFromString(record.value) || token.end_ms() > now_ms) continue;
    change.Remove(record.key);
    any = true;
  }
  return any ? records.Change(change).status() : absl::OkStatus();
}

}  // namespace

absl::StatusOr<JoinToken> CreateJoinToken(metadata::MetadataClient& client,
                                          const SealingKey& root_key, const std::string& authority,
                                          std::vector<std::string> members,
                                          const TokenLimits& limits) {
  if (members.empty() || limits.lasts_ms <= 0 || limits.lasts_ms > kMaxTokenMs) {
    return absl::InvalidArgumentError("a token lasts up to 30 days, and names a metadata node");
  }
  const absl::StatusOr<std::string> fingerprint = tls::FingerprintOf(authority);
  if (!fingerprint.ok()) return fingerprint.status();
  const absl::StatusOr<int64_t> now_ms = TimeOf(client);
  if (!now_ms.ok()) return now_ms.status();
  metadata::RecordStore records(&client);
  if (absl::Status removed = RemoveEnded(records, *now_ms); !removed.ok()) return removed;
  JoinToken token{std::move(members), *fingerprint,
                  absl::BytesToHexString(SystemRandom::Get()->Bytes(kIdBytes)),
                  SystemRandom::Get()->Bytes(JoinToken::kSecretBytes), limits.roles};
  const absl::StatusOr<tls::Credential> signer =
      metadata::RoleAuthority(records, root_key, authority);
  if (!signer.ok()) return signer.status();
  if (absl::Status done = Sign(*signer, *now_ms, limits, &token); !done.ok()) return done;
  const pb::JoinTokenRecord record = RecordOf(token.secret, limits, *now_ms);
  const std::string key = enrolment_keys::JoinToken(token.id);
  const absl::StatusOr<bool> made =
      records.Change(metadata::RecordChange().If(key, 0).Put(key, record.SerializeAsString()));
  if (!made.ok()) return made.status();
  if (!*made) return absl::UnavailableError("another token has the same id by chance; try again");
  return token;
}

absl::StatusOr<std::vector<TokenInfo>> ListJoinTokens(metadata::MetadataClient& client) {
  const absl::StatusOr<int64_t> now_ms = TimeOf(client);
  if (!now_ms.ok()) return now_ms.status();
  metadata::RecordStore records(&client);
  std::vector<TokenInfo> tokens;
  const std::string prefix = enrolment_keys::JoinTokens();
  const absl::Status read =
      metadata::ForEachRecord(records, prefix, [&](const metadata::Record& record) {
        pb::JoinTokenRecord token;
        if (token.ParseFromString(record.value)) {
          tokens.push_back({record.key.substr(prefix.size()),
                            token.made_ms(),
                            token.end_ms() - *now_ms,
                            HostsLeft(token),
                            {token.roles().begin(), token.roles().end()}});
        }
        return absl::OkStatus();
      });
  if (!read.ok()) return read;
  return tokens;
}

absl::Status RevokeJoinToken(metadata::MetadataClient& client, const std::string& id) {
  metadata::RecordStore records(&client);
  const absl::StatusOr<metadata::Record> record = records.Read(enrolment_keys::JoinToken(id));
  if (!record.ok()) return record.status();
  if (record->revision == 0) return absl::NotFoundError("there is no token " + id);
  return records.Change(metadata::RecordChange().Remove(record->key)).status();
}

absl::Status CheckJoinToken(metadata::RecordStore& records, const pb::EnrolRequest& request,
                            int64_t now_ms) {
  const absl::StatusOr<metadata::Record> record =
      records.Read(enrolment_keys::JoinToken(request.token_id()));
  if (!record.ok()) return record.status();
  pb::JoinTokenRecord token;
  const bool good = record->revision != 0 && token.ParseFromString(record->value) &&
                    HasSecret(token, request.secret()) && now_ms < token.end_ms();
  return good ? CheckRoles(token, request) : NotValid();
}

absl::Status UseJoinToken(metadata::RecordStore& records, const std::string& id,
                          const TokenUse& use, int64_t now_ms) {
  while (true) {  // again where another host was faster
    const absl::StatusOr<metadata::Record> record = records.Read(enrolment_keys::JoinToken(id));
    if (!record.ok()) return record.status();
    pb::JoinTokenRecord token;
    if (record->revision == 0 || !token.ParseFromString(record->value)) return NotValid();
    if (token.most_hosts() == 0) return absl::OkStatus();
    if (absl::Status added = AddHost(use, &token); !added.ok()) return added;
    token.set_certificates(token.certificates() + use.certificates);
    const auto hosts = static_cast<uint32_t>(token.hosts_size());
    if (hosts > token.most_hosts() || token.certificates() > hosts * kCertificatesOfHost)
      return NotValid();
    if (HostsLeft(token) == 0u) token.set_end_ms(std::min(token.end_ms(), now_ms + kRepeatMs));
    const absl::StatusOr<bool> changed = records.Change(WithCounterMark(
        metadata::RecordChange().Replace(*record, token.SerializeAsString()), "token-use"));
    if (!changed.ok() || *changed) return changed.status();
  }
}

}  // namespace openefs::control
