#include "server/nfs4/export.h"

#include <bit>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"
#include "metadata/contract/mode_classes.h"
#include "server/nfs4/user_groups.h"

namespace openefs::nfs4 {
namespace {

// 128 bits that follow from `what` and that nobody can compute without the cluster's key. `purpose`
// keeps uses of the key apart; file handles are no text.
SipHashKey Derive(const pb::ClusterSecrets& secrets, const std::string& purpose,
                  std::string_view what) {
  const SipHashKey key = MakeSipHashKey(secrets.handle_key());
  return {SipHash24(key, (purpose + " 1 ").append(what)),
          SipHash24(key, (purpose + " 2 ").append(what))};
}

ExportScope MakeScope(const pb::ClusterSecrets& secrets, const ExportIdentity& identity) {
  // Each part says how long it is, so that no two identities make the same text.
  const auto part = [](const std::string& text) { return absl::StrCat(text.size(), ":", text); };
  const std::string text = absl::StrCat(
      part(secrets.server_owner()), absl::Hex(identity.file_system), ",",
      part(identity.access_point), part(identity.principal), identity.secure ? "tls" : "clear");
  auto scope = std::bit_cast<ExportScope>(Derive(secrets, "scope", text));
  scope[0] = static_cast<char>(scope[0] | 0x80);
  return scope;
}

std::string_view BytesOf(const ExportScope& scope) { return {scope.data(), scope.size()}; }

uint32_t NobodyIfRoot(uint32_t id) { return id == 0 ? metadata::kSquashedId : id; }

void SquashRoot(pb::Credentials* who) {
  who->set_uid(NobodyIfRoot(who->uid()));
  who->set_gid(NobodyIfRoot(who->gid()));
  for (uint32_t& gid : *who->mutable_gids()) gid = NobodyIfRoot(gid);
}

// Four rounds of a Feistel network with a keyed function make a permutation of all client ids that
// looks random to whoever lacks the key (Luby and Rackoff, 1988).
constexpr uint32_t kRounds = 4;

uint32_t Mix(const SipHashKey& key, uint32_t round, uint32_t half) {
  const auto message = std::bit_cast<std::array<char, 8>>(std::array<uint32_t, 2>{round, half});
  return static_cast<uint32_t>(SipHash24(key, {message.data(), message.size()}));
}

constexpr uint64_t Join(uint32_t left, uint32_t right) { return uint64_t{left} << 32 | right; }

uint64_t Encipher(const SipHashKey& key, uint64_t id) {
  auto left = static_cast<uint32_t>(id >> 32);
  auto right = static_cast<uint32_t>(id);
  for (uint32_t round = 0; round < kRounds; ++round) {
    left = std::exchange(right, left ^ Mix(key, round, right));
  }
  return Join(left, right);
}

uint64_t Decipher(const SipHashKey& key, uint64_t id) {
  auto left = static_cast<uint32_t>(id >> 32);
  auto right = static_cast<uint32_t>(id);
  for (uint32_t round = kRounds; round-- > 0;) {
    right = std::exchange(left, right ^ Mix(key, round, left));
  }
  return Join(left, right);
}

}  // namespace

Export::Export(const pb::ClusterSecrets& secrets, const ExportIdentity& what)
    : scope(MakeScope(secrets, what)),
      client_id_key_(Derive(secrets, "client ids", BytesOf(scope))),
      state_id_key_(Derive(secrets, "state ids", BytesOf(scope))) {
  if (!what.access_point.empty()) {
    handle_realm = Derive(secrets, "handles", what.access_point).front() | 1;
  }
  flow.fs_id = what.file_system;
  flow.access_point = what.access_point;
  root.set_fs_id(what.file_system);
  root.set_inode(kRootInode);
}

uint64_t Export::HostNumber() const { return absl::HashOf(client); }

pb::Credentials Export::CredentialsFor(pb::Credentials claimed) const {
  if (identity.has_value()) {
    claimed = *identity;
  } else if (groups != nullptr) {
    groups->AddTo(claimed);
  }
  if (!may_be_root) SquashRoot(&claimed);
  if (!root_path.empty()) claimed.set_root_path(root_path);
  return claimed;
}

ReadRights Export::read_rights() const {
  const bool uses_groups = groups != nullptr && !identity.has_value();
  return {may_mount, may_be_root, uses_groups ? groups->Digest() : 0};
}

uint64_t Export::ChangeOffset(uint32_t deciding_gid) const {
  // Far more than a file's own changes add, which could otherwise cancel it out.
  constexpr uint64_t kSquashed = uint64_t{1} << 62;
  const bool uses_groups = groups != nullptr && !identity.has_value() && deciding_gid != 0;
  return (may_be_root ? 0 : kSquashed) + (uses_groups ? groups->DigestOf(deciding_gid) : 0);
}

std::string Export::OwnerOf(std::string_view client) const {
  return std::string(BytesOf(scope)).append(client);
}

// The scope with its last byte inverted is no other export's, as little as two exports have the
// same.
std::string Export::OwnerOfMinorZero(std::string_view client) const {
  std::string owner = OwnerOf(client);
  owner[scope.size() - 1] = static_cast<char>(~owner[scope.size() - 1]);
  return owner;
}

bool Export::Owns(std::string_view owner) const {
  if (owner.starts_with(BytesOf(scope))) return true;
  // Its client came before there were exports, or a metadata node of that time does not tell. Then
  // there were no mount targets, and everything is served as it was.
  const bool has_scope = !owner.empty() && (owner[0] & 0x80) != 0;
  return !has_scope && mount_target.empty();
}

uint64_t Export::ClientIdToWire(uint64_t client_id) const {
  return Encipher(client_id_key_, client_id);
}
uint64_t Export::ClientIdFromWire(uint64_t wire_id) const {
  return Decipher(client_id_key_, wire_id);
}
uint64_t Export::ClientIdToOthers(uint64_t client_id) const {
  const auto bytes = std::bit_cast<std::array<char, sizeof(client_id)>>(client_id);
  return SipHash24(client_id_key_, {bytes.data(), bytes.size()});
}
uint64_t Export::StateIdToWire(uint64_t state_id) const {
  return Encipher(state_id_key_, state_id);
}
uint64_t Export::StateIdFromWire(uint64_t wire_id) const {
  return Decipher(state_id_key_, wire_id);
}

std::string Export::ReplayAddressOf(std::string_view peer) const {
  std::string address;
  for (const char part : {'1', '2'}) {
    const uint64_t half = SipHash24(state_id_key_, std::string(1, part).append(peer));
    address.append(reinterpret_cast<const char*>(&half), sizeof(half));
  }
  return address;
}

}  // namespace openefs::nfs4
