// A backup store opened with its key. It holds the recovery points of all accounts and vaults of
// one cluster (docs/internals/backup-format.md), and knows nothing of access rights.
#pragma once

#include <compare>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/crypto/sealing_key.h"
#include "control/web/object_store/object_store.h"
#include "proto/repository.pb.h"

namespace openefs::control {

struct PointName {
  std::string file_system;  // "fs-..." of the source
  std::string id;           // 1 to 64 letters, digits and hyphens; never reused
  friend auto operator<=>(const PointName&, const PointName&) = default;
};

// Whether it can be a part of a PointName.
bool IsObjectNamePart(const std::string& part);

// Cheap to copy. Calls block; any thread. Errors are those of ObjectStore, and DATA_LOSS, which
// names a damaged object.
class Repository {
 public:
  Repository(std::shared_ptr<ObjectStore> store, SealingKey key)
      : store_(std::move(store)), key_(std::move(key)) {}

  // Sorted. Of all file systems if `file_system` is empty.
  absl::StatusOr<std::vector<PointName>> ListPoints(const std::string& file_system = "") const;

  // NOT_FOUND: there is no such point.
  absl::StatusOr<pb::BackupManifest> ReadManifest(const PointName& point) const;

  // ALREADY_EXISTS: the point has a manifest, which stays as it is.
  absl::Status WriteManifest(const pb::BackupManifest& manifest) const;

  // Idempotent. Pruning frees the space.
  absl::Status DeletePoint(const PointName& point) const;

  ObjectStore& store() const { return *store_; }
  const SealingKey& key() const { return key_; }

 private:
  std::shared_ptr<ObjectStore> store_;
  SealingKey key_;
};

}  // namespace openefs::control
