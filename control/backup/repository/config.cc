#include "control/backup/repository/config.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "common/random.h"
#include "common/return_if_error.h"
#include "control/backup/repository/encoding.h"

namespace openefs::control {
namespace {

constexpr size_t kRepositoryIdBytes = 8;
constexpr size_t kMaxConfigObjectBytes = 64 << 10;

// Authenticates the fields that are stored in plaintext.
std::string ConfigContext(const pb::RepositoryConfig& config) {
  return "config/" + config.id() + config.cluster_id();
}

}  // namespace

pb::RepositoryConfig NewRepositoryConfig(const std::string& cluster_id,
                                         const SealingKey& recovery_key) {
  pb::RepositoryConfig config;
  config.set_id(absl::BytesToHexString(SystemRandom::Get()->Bytes(kRepositoryIdBytes)));
  config.set_cluster_id(cluster_id);
  config.set_sealed_key(
      recovery_key.Seal(SystemRandom::Get()->Bytes(SealingKey::kBytes), ConfigContext(config)));
  return config;
}

absl::Status WriteRepositoryConfig(ObjectStore& store, const pb::RepositoryConfig& config) {
  for (const char* name : kConfigObjects) {
    OPENEFS_RETURN_IF_ERROR(store.Put(name, EncodeObjectFrame(config.SerializeAsString())));
  }
  return absl::OkStatus();
}

absl::StatusOr<pb::RepositoryConfig> ReadConfigCopy(ObjectStore& store, const std::string& name) {
  const absl::StatusOr<std::string> bytes = store.Get(name, 0, kMaxConfigObjectBytes);
  if (!bytes.ok()) return bytes.status();
  const absl::StatusOr<std::string_view> body = DecodeObjectFrame(*bytes);
  if (!body.ok()) return InObject(name, body.status());
  pb::RepositoryConfig config;
  if (!config.ParseFromString(std::string(*body)) || config.id().size() != 2 * kRepositoryIdBytes ||
      !std::ranges::all_of(config.id(), absl::ascii_isxdigit)) {
    return InObject(name, absl::DataLossError("malformed"));
  }
  return config;
}

absl::StatusOr<pb::RepositoryConfig> ReadRepositoryConfig(ObjectStore& store) {
  const auto first = ReadConfigCopy(store, kConfigObjects[0]);
  if (!absl::IsNotFound(first.status()) && !absl::IsDataLoss(first.status())) return first;
  const auto second = ReadConfigCopy(store, kConfigObjects[1]);
  return absl::IsNotFound(second.status()) ? first : second;
}

absl::StatusOr<std::string> UnlockRepository(const pb::RepositoryConfig& config,
                                             const SealingKey& recovery_key) {
  absl::StatusOr<std::string> key = recovery_key.Open(config.sealed_key(), ConfigContext(config));
  if (key.ok() && key->size() == SealingKey::kBytes) return key;
  return absl::PermissionDeniedError("wrong recovery key for backup store " + config.id());
}

absl::Status RotateRecoveryKey(ObjectStore& store, pb::RepositoryConfig config,
                               const std::string& repository_key, const SealingKey& new_key) {
  config.set_sealed_key(new_key.Seal(repository_key, ConfigContext(config)));
  // Readers prefer the first copy. It changes last, so once they refuse the old key, no copy has
  // it.
  for (const char* name : {kConfigObjects[1], kConfigObjects[0]}) {
    OPENEFS_RETURN_IF_ERROR(store.Put(name, EncodeObjectFrame(config.SerializeAsString())));
  }
  for (const char* name : kConfigObjects) {
    const absl::StatusOr<pb::RepositoryConfig> stored = ReadConfigCopy(store, name);
    if (!stored.ok()) return stored.status();
    if (stored->sealed_key() != config.sealed_key())
      return absl::AbortedError("another command changed the store: keep both keys and try again");
  }
  return absl::OkStatus();
}

}  // namespace openefs::control
