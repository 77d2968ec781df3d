// A set of random ids, stored as empty objects under one prefix. Writers coordinate through these.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "control/backup/repository/repository.h"

namespace openefs::control {

// Calls block; any thread.
class MarkerSet {
 public:
  MarkerSet(const Repository& repository, std::string prefix)
      : store_(repository.store()), prefix_(std::move(prefix)) {}

  absl::Status Add(const std::string& id) const;
  absl::Status Remove(const std::set<std::string>& ids) const;
  absl::StatusOr<bool> Contains(const std::string& id) const;
  absl::StatusOr<std::set<std::string>> List() const;
  // By ObjectStore::ListProven.
  absl::StatusOr<std::set<std::string>> ListProven() const;

 private:
  ObjectStore& store_;
  const std::string prefix_;
};

// A backup adds a marker before its first pack, and a prune removes the markers before any pack.
// So no prune has touched a backup whose marker exists.
inline MarkerSet BackupMarkers(const Repository& repository, const std::string& file_system) {
  return {repository, "running/" + file_system + "/"};
}

// A prune that spares a suspended backup leaves this marker. It names the root, because the other
// checkpoints of the same backup are not spared.
inline const std::string& SparedMarker(const pb::BackupCheckpoint& checkpoint) {
  return checkpoint.root().chunk().pack();
}

}  // namespace openefs::control
