// Which packs of a file system the store has, and which of them were found damaged.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "control/backup/repository/repository.h"

namespace openefs::control {

struct PackListing {
  absl::flat_hash_map<std::string, uint64_t> bytes;  // by id
  std::set<std::string> damaged;
  std::set<std::string> may_be_archived;  // by their storage class

  // False if the pack is missing, recorded as damaged, or too short for chunks of `chunk_bytes`.
  bool IsHealthy(const std::string& id, uint64_t chunk_bytes = 0) const;
  uint32_t NextGeneration() const;
};

// Ignores objects with other names. `is_proven`: by ObjectStore::ListProven, with a new mark.
absl::StatusOr<PackListing> ListPacks(const Repository& repository, const std::string& file_system,
                                      bool is_proven = false);

// No later backup will refer to these packs. A missing pack needs no record, and gets none.
absl::Status RecordDamagedPacks(const Repository& repository, const std::string& file_system,
                                const std::set<std::string>& ids);

std::string DamageRecordName(const std::string& file_system, const std::string& id);

}  // namespace openefs::control
