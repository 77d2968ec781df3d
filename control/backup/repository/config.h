// The object that identifies a repository and holds its key.
#pragma once

#include <array>
#include <string>

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "control/web/object_store/object_store.h"
#include "proto/repository.pb.h"

namespace openefs::control {

// Two identical copies, because nothing can be read without one.
inline constexpr std::array<const char*, 2> kConfigObjects = {"config", "config-copy"};

// With a random id and repository key.
pb::RepositoryConfig NewRepositoryConfig(const std::string& cluster_id,
                                         const SealingKey& recovery_key);

absl::Status WriteRepositoryConfig(ObjectStore& store, const pb::RepositoryConfig& config);

// Returns the first intact copy. NOT_FOUND: neither exists.
absl::StatusOr<pb::RepositoryConfig> ReadRepositoryConfig(ObjectStore& store);
absl::StatusOr<pb::RepositoryConfig> ReadConfigCopy(ObjectStore& store, const std::string& name);

// Returns the bytes of the repository key. PERMISSION_DENIED: the recovery key is wrong.
absl::StatusOr<std::string> UnlockRepository(const pb::RepositoryConfig& config,
                                             const SealingKey& recovery_key);

// Seals the same repository key with a new recovery key. After a failure, the old or the new key
// opens the store, and the call can be repeated. ABORTED: somebody else wrote the configuration.
absl::Status RotateRecoveryKey(ObjectStore& store, pb::RepositoryConfig config,
                               const std::string& repository_key, const SealingKey& new_key);

}  // namespace openefs::control
